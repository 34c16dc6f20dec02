// Tags, dry runs with their preconditions, and requeues of jobs with those that depend on them.
#include "controller/state/tables/tables.h"
#include "controller/state/testing/state_testutil.h"
#include "model/codes/requeues.h"
#include "submission/inheritance/named_variables.h"

namespace xce::state {
namespace {

class UnitRequeue : public testing::Test {
 protected:
  static JobSpec tagged(std::vector<std::string> tags) {
    return Cluster::with([&tags](JobOptions& options) { options.tags = tags; });
  }
  static JobSpec after(JobId input) {
    JobSpec spec = a_job();
    spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, input}};
    return spec;
  }

  std::vector<JobId> ids_with(std::vector<std::string> tags) const {
    JobFilter filter;
    filter.tags = std::move(tags);
    std::vector<JobId> ids;
    for (const Job* const job : c.state.jobs(filter, 100).jobs) ids.push_back(job->id);
    return ids;
  }

  // Also sets the control's precondition.
  ChangePreview dry_run(JobControl* control, const Identity& who = alice()) const {
    control->precondition = 1;
    Command command;
    command.who = who;
    command.op = *control;
    ChangePreview preview;
    const auto on_progress = [] {};
    EXPECT_EQ(c.state.preview(command, c.time_ms, on_progress, &preview).status, 0);
    control->precondition = preview.digest;
    return preview;
  }

  // Ends enough later jobs for job 1 to leave the state, and returns a requeue with its record.
  JobControl archive_first_job() {
    c.lift_limits();
    Command submission;
    submission.who = alice();
    submission.op = a_job();
    c.apply(std::vector<Command>(kMaxEndedJobs, submission));
    JobControl kill;
    for (const Result& result : c.applied.results) kill.ids.push_back(result.job);
    c.time_ms += 1000;
    c.run(alice(), kill);
    JobControl requeue{{1}, JobAction::kRequeue};
    requeue.archived = c.applied.departed;
    requeue.archived_index = c.index;
    EXPECT_EQ(c.state.job(1), nullptr);
    return requeue;
  }

  Cluster c{since(kVersion08)};
};

TEST_F(UnitRequeue, AJobInheritsTagsAndIsFoundByThem) {
  const JobId parent = c.running(tagged({"stage=a", "run=7"}));
  Command inside;
  inside.who = alice();
  inside.op = tagged({"stage=b"});
  inside.origin_job = parent;
  inside.origin_attempt = 1;
  const JobId child = c.apply({inside}).results[0].job;
  c.run(alice(), tagged({"run=70"}));
  EXPECT_EQ(c.job(child).spec.options->tags,
            (std::vector<std::string>{"run=7", "stage=b", "submitted-by=1"}));
  const JobId copy = c.run(alice(), tagged({"submitted-by=1"})).job;
  EXPECT_TRUE(c.job(copy).spec.options->tags.empty());
  EXPECT_EQ(ids_with({"run=7"}), (std::vector<JobId>{parent, child}));
  EXPECT_EQ(ids_with({"run", "stage=b"}), std::vector<JobId>{child});
  EXPECT_EQ(ids_with({"run"}).size(), 3U);
  EXPECT_EQ(c.says(alice(), tagged({"run=" + std::string(257, 'x')})), "INVALID: ");
}

TEST_F(UnitRequeue, ADryRunChangesNothingAndAnOutdatedOneStopsTheChange) {
  const JobId id = c.running();
  JobControl requeue{{id}, JobAction::kRequeue};
  EXPECT_EQ(dry_run(&requeue).effects.at(0).effect, Effect::kRestarted);
  EXPECT_EQ(c.job(id).desired, Desired::kRun);
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, id)});
  EXPECT_EQ(c.says(alice(), requeue), "STALE: ");
  EXPECT_EQ(dry_run(&requeue).effects.at(0).effect, Effect::kRepeated);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
}

TEST_F(UnitRequeue, RefusesAChangeThatNoHostCanMeet) {
  const JobId id = c.running();
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, id)});
  JobControl requeue{{id}, JobAction::kRequeue};
  requeue.modify_mask = bit_of(JobChange::cpus);
  requeue.modify.cpus = 1000;
  EXPECT_EQ(dry_run(&requeue).effects.at(0).effect, Effect::kRefused);
  requeue.precondition = 0;
  EXPECT_NE(c.run(alice(), requeue).status, 0);
  requeue.modify.cpus = 2;
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
}

TEST_F(UnitRequeue, APreconditionHoldsOnceEvenIfTheJobNeverStarts) {
  const JobId id = c.run(alice(), a_job()).job;
  c.control(alice(), JobAction::kKill, {id});
  JobControl requeue{{id}, JobAction::kRequeue};
  dry_run(&requeue);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
  c.time_ms += 1;
  c.control(alice(), JobAction::kKill, {id});
  EXPECT_EQ(c.says(alice(), requeue), "STALE: ");
}

TEST_F(UnitRequeue, ADryRunShowsNoNameOfAJobThatTheCallerCannotControl) {
  JobSpec spec = a_job();
  spec.name = "private";
  JobControl kill{{c.run(alice(), spec).job}, JobAction::kKill};
  const JobEffect effect = dry_run(&kill, bob()).effects.at(0);
  EXPECT_EQ(effect.effect, Effect::kRefused);
  EXPECT_EQ(effect.name, "");
}

TEST_F(UnitRequeue, OnlySelectedJobsChangeAndDownstreamOnesKeepTheirDependencies) {
  c.run(alice(), a_job());
  c.run(alice(), after(1));
  c.control(alice(), JobAction::kKill, {1, 2});
  JobControl requeue{{1}, JobAction::kRequeue};
  requeue.downstream = {2};
  requeue.replaces_args = true;
  requeue.args = {"/bin/other"};
  requeue.modify_mask = bit_of(JobChange::cpus);
  requeue.modify.cpus = 2;
  EXPECT_EQ(c.says(alice(), requeue), "INVALID: ");
  dry_run(&requeue);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING, job 2 PENDING");
  EXPECT_EQ(c.job(1).spec.cpus, 2U);
  EXPECT_EQ(c.job(1).spec.body->args, requeue.args);
  EXPECT_EQ(c.job(2).spec.cpus, 1U);
  EXPECT_EQ(c.job(2).spec.body->args, a_job().body->args);
  EXPECT_EQ(c.job(2).spec.dependencies.size(), 1U);
}

TEST_F(UnitRequeue, AnArchivedJobReturnsUnderItsOwnIdAndOnlyOnce) {
  c.running(tagged({"run=7"}));
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, 1)});
  JobControl requeue = archive_first_job();
  EXPECT_EQ(dry_run(&requeue, bob()).effects.at(0).effect, Effect::kRefused);
  dry_run(&requeue);
  EXPECT_EQ(c.state.job(1), nullptr);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
  EXPECT_EQ(ids_with({"run=7"}), std::vector<JobId>{1});
  EXPECT_EQ(c.plan(1, {"n1"}).attempt, 2U);
  EXPECT_EQ(c.says(alice(), requeue), "STALE: ");
}

TEST_F(UnitRequeue, OnlyTheOwnerReplacesADeletedEnvironment) {
  c.run(alice(), a_job());
  c.control(alice(), JobAction::kKill, {1});
  JobControl requeue = archive_first_job();
  requeue.archived.at(0).deleted = DeletedPart::kEnvironment;
  requeue.environment = {"HOME=/now"};
  EXPECT_TRUE(dry_run(&requeue, root()).effects.at(0).message.is(code::kRequeueEnvironmentDeleted));
  dry_run(&requeue);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
  EXPECT_EQ(c.job(1).spec.body->env.list(), requeue.environment);
}

TEST_F(UnitRequeue, AnArchivedJobDoesNotRunWithAnotherValueOfAVariableThatItNames) {
  c.run(alice(), a_job());
  c.control(alice(), JobAction::kKill, {1});
  JobControl requeue = archive_first_job();
  const std::string script = "#!/bin/sh\ncat $SAMPLE.fq";
  const std::vector<std::string> kept = {named_variables_entry(script, {}, {"SAMPLE=liver"})};
  requeue.archived.at(0).deleted = DeletedPart::kEnvironment;
  requeue.archived.at(0).spec.body = std::make_shared<const JobBody>(JobBody{script, {}, kept});
  for (const char* const entry : {"OTHER=liver", "SAMPLE=brain"}) {
    requeue.environment = {entry};
    EXPECT_TRUE(dry_run(&requeue).effects.at(0).message.is(code::kRequeueVariableDeleted)) << entry;
  }
  requeue.variables = {"SAMPLE=lung"};
  EXPECT_EQ(dry_run(&requeue).effects.at(0).effect, Effect::kRepeated);
  requeue.variables.clear();
  requeue.environment = {"SAMPLE=liver"};
  dry_run(&requeue);
  EXPECT_EQ(c.says(alice(), requeue), "ok: job 1 PENDING");
  EXPECT_EQ(c.job(1).spec.body->env.list(), requeue.environment);
}

}  // namespace
}  // namespace xce::state
