// Situations for the rules that no test of 0.7's state machine reaches at the version before. They
// run in that release, only so that capture.cc writes their entries.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"
#include "e2e/features/formats/recorder/restores.h"

namespace xce::state {
namespace {

void restore_backup(Cluster* c) {
  Entry mark;
  mark.time_ms = c->time_ms;
  mark.cluster_id = formats::kRestoreMark;
  c->state.apply(++c->index, mark);
  formats::restore_in_place(&c->state, c->index);
}

Reservation reservation_until(int64_t end_ms) {
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"n1"};
  reservation.users = {alice().user};
  reservation.end_ms = end_ms;
  return reservation;
}

TEST(Scene, LongName) {
  JobSpec spec = a_job();
  spec.name = std::string(300, 'n');
  Cluster().run(alice(), spec);
}

TEST(Scene, LargeEndedJobs) {
  Cluster c;
  JobSpec spec = a_job();
  spec.body =
      std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n" + std::string(200'000, '#'), {}, {}});
  std::vector<uint32_t> indices(400);
  std::iota(indices.begin(), indices.end(), 0);
  spec.array = indices;
  c.control(alice(), JobAction::kKill, {c.run(alice(), spec).job}, 0, /*whole_array=*/true);
}

TEST(Scene, PendingReasonWithoutText) {
  AttemptCluster c(1);
  const JobId first = c.run(alice(), a_job()).job;
  JobSpec spec = a_job();
  spec.dependencies = {{DependencyKind::kAfterAny, first}};
  std::vector<Command> commands(2);
  commands[0].who = alice();
  commands[0].op = spec;
  commands[1].who = a_daemon(Role::kScheduler, "s");
  PendReasons reasons;
  reasons.epoch = c.state.scheduler().epoch;
  reasons.items.push_back({first + 1, ""});
  commands[1].op = reasons;
  c.apply(commands);
}

TEST(Scene, StepThatRepeatsItsHost) {
  AttemptCluster c(2);
  JobSpec spec = a_job();
  spec.step =
      std::make_shared<const Step>(Step{c.start(a_job()), std::vector<std::string>(1001, "n1")});
  c.run(alice(), spec);
}

TEST(Scene, StepOnManyHosts) {
  AttemptCluster c(4);
  c.start_step(c.start(a_job(), {"n1", "n2", "n3", "n4"}));
}

TEST(Scene, CalendarThat03Refused) {
  Cluster().run(alice(),
                Cluster::with([](JobOptions& options) { options.calendar = "@annually"; }));
}

TEST(Scene, DispatchAfterTheReservationHasEnded) {
  AttemptCluster c(1);
  c.run(root(),
        ReservationControl{ReservationAction::kCreate, reservation_until(c.time_ms + 1000)});
  const JobId id =
      c.run(alice(), Cluster::with([](JobOptions& options) { options.reservation = "r"; })).job;
  c.time_ms += 2000;
  c.dispatch(c.plan(id, {"n1"}));
}

TEST(Scene, ReservationLosesItsHostCount) {
  AttemptCluster c(1);
  const Reservation reservation = reservation_until(c.time_ms + 60'000);
  c.run(root(), ReservationControl{ReservationAction::kCreate, reservation});
  ReservationControl update{ReservationAction::kUpdate, reservation};
  update.mask = bit_of(ReservationChange::host_count);
  c.run(root(), update);
}

TEST(Scene, PreemptedJobThatCannotRestart) {
  AttemptCluster c(1);
  const JobId id =
      c.start(Cluster::with([](JobOptions& options) { options.never_again = true; }), {"n1"});
  c.preempt(id);
  Report report = c.report("n1", NotifyKind::kFinish, id);
  report.outcome = JobState::kKilled;
  report.message = "stopped";
  c.notify("n1", {report});
}

TEST(Scene, QualifiedAccount) { AttemptCluster(0).put_account("abc@gpu"); }

TEST(Scene, OwnerHoldsARestoredJob) {
  AttemptCluster c(1);
  const JobId id = c.run(alice(), a_job()).job;
  restore_backup(&c);
  c.order(alice(), JobAction::kHold, id);
}

}  // namespace
}  // namespace xce::state
