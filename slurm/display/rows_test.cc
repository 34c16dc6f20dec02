// Rows in, text out: what squeue, sacct and scontrol show of jobs.
#include "slurm/display/rows.h"

#include <gtest/gtest.h>

#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "slurm/display/records.h"

namespace xce::slurm {
namespace {

constexpr int64_t kNow = 1796131200000;

Facts facts() {
  Facts facts;
  facts.now_ms = kNow;
  facts.time_format = "%s";
  return facts;
}
const Facts kFacts = facts();

Job job(JobId id, const std::string& name, JobState state) {
  Job job;
  job.id = id;
  job.spec.name = name;
  job.spec.user = "ann";
  job.spec.uid = 1000;
  job.spec.queue = "day";
  job.spec.work_dir = "/home/ann";
  job.spec.time_limit_s = 1800;
  job.spec.memory_mb = 200;
  job.state = state;
  job.submit_ms = job.eligible_ms = kNow - 600000;
  if (is_waiting(state)) return job;
  job.start_ms = kNow - 300000;
  job.allocs = {{"n1", 2, 200, {}}};
  if (is_ended(state)) job.end_ms = kNow - 60000;
  return job;
}

JobOptions& change(Job* job, JobOptions* options) {
  *options = job->spec.options;
  return *options;
}

std::string text(Fields<JobRow> fields, Spelling spelling, const std::string& format,
                 const std::vector<JobRow>& rows, Look look = {false}) {
  std::vector<std::string> unknown;
  const auto columns = columns_of(fields, spelling, format, &unknown);
  EXPECT_TRUE(unknown.empty()) << unknown[0];
  return render(columns, rows, look);
}
std::string queue_text(const std::string& format, const Job& job) {
  return text(queue_fields(), Spelling::kLetters, format, {{job, "", &kFacts}});
}
std::string account_text(const std::string& format, const std::vector<JobRow>& rows) {
  std::string out = text(account_fields(), Spelling::kBeginnings, format, rows);
  return out;
}

// An array's tasks 2 to 9, of which two may run at once.
Job waiting_tasks() {
  Job tasks = job(42, "many", JobState::kPending);
  tasks.array_id = 40;
  tasks.array_index = 2;
  tasks.tasks = 8;
  tasks.indices = TaskIndices(std::vector<uint32_t>{2, 3, 4, 5, 6, 7, 8, 9});
  tasks.spec.array_limit = 2;
  tasks.why = Why::kArrayLimit;
  return tasks;
}

TEST(JobRows, TheUsualListOfSqueue) {
  EXPECT_EQ(text(queue_fields(), Spelling::kLetters, "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R",
                 {{job(17, "a-long-name", JobState::kRunning), "", &kFacts}}, {true}),
            "             JOBID PARTITION     NAME     USER ST       TIME  NODES NODELIST(REASON)\n"
            "                17       day a-long-n      ann  R       5:00      1 n1\n");
}

TEST(JobRows, AWaitingJobTellsWhatItAskedFor) {
  Job waits = job(18, "waits", JobState::kPending);
  JobOptions options;
  change(&waits, &options).tasks = 4;
  options.memory_per_cpu_mb = 2048;
  options.wanted_hosts = "n[1-2]";
  waits.spec.options = options;
  waits.spec.cpus = 2;
  waits.spec.nodes = 2;
  waits.spec.gres = std::vector<Gres>{{"gpu:h100", 1}};
  EXPECT_EQ(queue_text("%C %D %c %m %b|%N|%B %S %L", waits),
            "8 2 2 2G gres/gpu:h100:1||n/a N/A 30:00\n");
  EXPECT_EQ(queue_text("%n %x %f %k", waits), "n[1-2]  (null) (null)\n");
}

TEST(JobRows, TasksThatWaitAreOneLineWithTheirIndices) {
  EXPECT_EQ(queue_text("%i %F %K %t", waiting_tasks()), "40_[2-9%2] 40 2-9%2 PD\n");
  Job one = part_of(waiting_tasks(), 45, 1);
  EXPECT_EQ(queue_text("%i %A %F %K", one), "40_5 45 40 5\n");
}

TEST(JobRows, APreemptedJobEndsWithItsNoticeOrItsLimit) {
  Job preempted = job(1, "a", JobState::kRunning);
  AttemptLog log;
  log.stop = StopCause::kPreempted;
  log.stopping_ms = kNow;
  log.notice_s = 40;
  preempted.attempts = log;
  for (const auto& [limit_s, left_s] : {std::pair(1800U, 40), {0U, 40}, {310U, 10}}) {
    preempted.spec.time_limit_s = limit_s;
    EXPECT_EQ(expected_end_ms(preempted), kNow + int64_t{left_s} * 1000) << limit_s;
  }
}

TEST(JobRows, AJobWithoutALimitIsUnlimited) {
  Job endless = job(17, "x", JobState::kRunning);
  endless.spec.time_limit_s = kUnlimitedS;
  EXPECT_EQ(queue_text("%l %L %e", endless), "UNLIMITED UNLIMITED N/A\n");
}

TEST(JobRows, RecordsOfOneArrayBecomeOneLineIfTheyWaitForTheSame) {
  const Job whole = waiting_tasks();
  std::vector<Job> jobs = {part_of(whole, 42, 2), job(30, "other", JobState::kPending),
                           part_of(whole, 46, 4)};
  join_arrays(&jobs);
  ASSERT_EQ(jobs.size(), 2u);
  EXPECT_EQ(queue_text("%i", jobs[0]), "40_[2-3,6-9%2]\n");
}

TEST(JobRows, AJobHasARowForItsScriptAndForEachStep) {
  Job parent = job(17, "work", JobState::kCompleted);
  std::vector<Job> records;
  for (const char* const host : {"n1", "n2"}) {
    Job record = job(100 + records.size(), "solver", JobState::kCompleted);
    Step step;
    step.job = 17;
    record.spec.step = std::make_shared<Step>(step);
    record.allocs = {{host, 2, 200, {}, records.empty() ? 2U : 0U}};  // 0: one task
    record.usage = Usage{2000, 1234, 0};
    records.push_back(std::move(record));
  }
  records[1].state = JobState::kFailed;
  records[1].exit_code = 3;
  const std::vector<JobRow> rows = rows_of({parent}, records, kFacts);
  EXPECT_EQ(account_text("jobid%10,jobname%7,ntasks%2,nnodes%1,state%9,exitcode%3,maxrss%5", rows),
            "        17    work    1 COMPLETED 0:0       \n"
            "  17.batch   batch  1 1 COMPLETED 0:0     0 \n"
            "      17.0  solver  3 2    FAILED 3:0 1234K \n");
  EXPECT_EQ(account_text("derived%3", {rows[0]}), "3:0 \n");
}

TEST(JobRows, MeansAndTotalsOfAStepComeFromAllItsHosts) {
  const auto usage_with = [](uint32_t tasks_per_host) {
    std::vector<Job> records;
    for (const uint64_t share : {1, 3}) {
      Job& record = records.emplace_back(job(100 + share, "solver", JobState::kCompleted));
      record.spec.step = std::make_shared<Step>(Step{17});
      record.allocs = {{"n" + std::to_string(share), 2, 200, {}, tasks_per_host}};
      Usage usage{share * 4000, share * 100, 0};
      if (tasks_per_host == 3) usage.peak_task_memory_kb = share == 1 ? 100 : 90;
      record.usage = usage;
    }
    const JobRow step = rows_of({job(17, "work", JobState::kCompleted)}, records, kFacts).back();
    std::string out;
    for (const char* name :
         {"MaxRSS", "AveRSS", "TRESUsageInAve", "TRESUsageInMax", "TRESUsageInTot"})
      out += find_name(account_fields(), name)->text(step) + "|";
    return out;
  };
  EXPECT_EQ(usage_with(1),
            "300K|200K|cpu=00:00:08,mem=200K|cpu=00:00:12,mem=300K|cpu=00:00:16,mem=400K|");
  EXPECT_EQ(usage_with(2), "300K|100K|cpu=00:00:04,mem=100K|mem=300K|cpu=00:00:16,mem=400K|");
  // Workers since 0.6 report their largest task.
  EXPECT_EQ(usage_with(3), "100K|66K|cpu=00:00:02,mem=66K|mem=100K|cpu=00:00:16,mem=400K|");
}

// The state and exit code of a step whose hosts ended with these codes, and its job's derived code.
std::string step_result(const std::vector<int>& codes) {
  std::vector<Job> records;
  for (const int code : codes) {
    Job record = job(100 + records.size(), "solver", JobState::kFailed);
    Step step;
    step.job = 17;
    record.spec.step = std::make_shared<Step>(step);
    record.exit_code = code;
    record.exit_signal = static_cast<uint8_t>(code > 128 ? code - 128 : 0);
    records.push_back(std::move(record));
  }
  const std::vector<JobRow> rows = rows_of({job(17, "x", JobState::kTimeout)}, records, kFacts);
  return account_text("state%9,exitcode%4", {rows.at(2)}) + account_text("derived%4", {rows[0]});
}

TEST(JobRows, TheFailedTaskOutranksThoseThatWereStopped) {
  EXPECT_EQ(step_result({137, 42, 143}), "   FAILED 42:0 \n42:0 \n");
  EXPECT_EQ(step_result({143, 134, 137}), "CANCELLED  0:6 \n 0:6 \n");
  EXPECT_EQ(step_result({143}), "CANCELLED 0:15 \n0:15 \n");
}

TEST(JobRows, WhatASignalDidIsToldOfTheSteps) {
  Job killed = job(19, "x", JobState::kKilled);
  killed.exit_code = 143;
  killed.exit_signal = 15;
  killed.ended_by = 1001;
  const std::vector<JobRow> rows = rows_of({killed}, {}, kFacts);
  EXPECT_EQ(account_text("state%20,exitcode%4", rows),
            "   CANCELLED by 1000  0:0 \n           CANCELLED 0:15 \n");
  killed.state = JobState::kTimeout;
  EXPECT_EQ(account_text("state%9,exitcode%4", rows_of({killed}, {}, kFacts)),
            "  TIMEOUT  0:0 \nCANCELLED 0:15 \n");
}

TEST(JobRows, ARequeuedAttemptIsRequeuedEvenIfItsScriptExitedFirst) {
  for (const JobState state : {JobState::kCompleted, JobState::kFailed, JobState::kKilled}) {
    Job attempt = job(19, "x", state);
    AttemptLog log;
    log.stop = StopCause::kRequeued;
    attempt.attempts = std::move(log);
    EXPECT_STREQ(state_word(attempt), "REQUEUED");
  }
}

TEST(JobRows, AllColumnsOfSacctAreThere) {
  const std::vector<JobRow> rows = rows_of({job(17, "a", JobState::kRunning)}, {}, kFacts);
  const std::string all = account_text("all", rows);
  EXPECT_EQ(std::count(all.begin(), all.end(), '\n'), 2);
  EXPECT_EQ(account_fields().size(), 121u);
}

TEST(JobRows, EveryColumnOfSqueuesManualIsKnown) {
  std::istringstream names(
      "Account AccrueTime admin_comment AllocNodes AllocSID ArrayJobID ArrayTaskID AssocID "
      "BatchFlag BatchHost BoardsPerNode BurstBuffer BurstBufferState Cluster ClusterFeature "
      "Command Comment Container Contiguous Cores CoreSpec CPUFreq cpus-per-task cpus-per-tres "
      "Deadline DelayBoot Dependency DerivedEC EligibleTime EndTime exit_code Feature GroupID "
      "GroupName HetJobID HetJobIDSet HetJobOffset JobArrayID JobID LastSchedEval Licenses "
      "MaxCPUs MaxNodes MCSLabel mem-per-tres MinCpus MinMemory MinTime MinTmpDisk Name Network "
      "Nice NodeList Nodes NTPerBoard NTPerCore NTPerNode NTPerSocket NumCPUs NumNodes NumTasks "
      "Origin OriginRaw OverSubscribe Partition PendingTime PreemptTime Prefer Priority "
      "PriorityLong Profile QOS Reason ReasonList Reboot ReqNodes ReqSwitch Requeue Reservation "
      "ResizeTime RestartCnt ResvPort SchedNodes SCT SiblingsActive "
      "SiblingsActiveRaw SiblingsViable SiblingsViableRaw Sockets SPerBoard StartTime State "
      "StateCompact STDERR STDIN STDOUT StepID StepName StepState SubmitTime system_comment "
      "Threads TimeLeft TimeLimit TimeUsed tres-alloc tres-bind tres-freq tres-per-job "
      "tres-per-node tres-per-socket tres-per-step tres-per-task UserID UserName Wait4Switch WCKey "
      "WorkDir");
  for (std::string name; names >> name;)
    EXPECT_TRUE(find_name(queue_fields(), name) || find_name(step_fields(), name)) << name;
  for (const char letter : std::string("aAbBcCdDeEfFgGhHiIjJkKlLmMnNoOpPqQrRStTuUvVwWxXyYzZ"))
    EXPECT_TRUE(find_letter(queue_fields(), letter)) << letter;
}

TEST(JobRows, SizesAndTimesAsSlurmHasThem) {
  EXPECT_EQ(size_text(kFacts, 2880, 'K'), "2880K");
  EXPECT_EQ(size_text(kFacts, 2048, 'M'), "2G");
  EXPECT_EQ(size_text(kFacts, 64000, 'M'), "62.50G");
  EXPECT_EQ(size_text(kFacts, 1500, 'M'), "1500M");
  Facts exact = kFacts;
  exact.unit = '-';
  EXPECT_EQ(size_text(exact, 2048, 'M'), "2048M");
  exact.unit = 'G';
  EXPECT_EQ(size_text(exact, 512, 'M'), "0.50G");
  EXPECT_EQ(long_duration(kFacts, 90061), "1-01:01:01");
  EXPECT_EQ(short_duration(kFacts, 59), "0:59");
  EXPECT_EQ(time_text(kFacts, kNow, "N/A"), "1796131200");
  EXPECT_EQ(time_text(kFacts, 0, "N/A"), "N/A");
}

TEST(JobRows, ResourcesOfATypeCountForTheirKind) {
  EXPECT_EQ(tres_text(kFacts, 2, 200, 1, {{"gpu:h100", 2}}),
            "cpu=2,mem=200M,node=1,billing=2,gres/gpu=2,gres/gpu:h100=2");
}

TEST(JobRows, ARecordHasAnEqualsSignInEveryWord) {
  Job failed = job(17, "work", JobState::kFailed);
  failed.exit_code = 3;
  failed.why = Why::kExitCode;
  const std::string record = job_record({failed, "", &kFacts}, true, false);
  EXPECT_EQ(record.rfind("JobId=17 JobName=work UserId=ann(1000) ", 0), 0u) << record;
  EXPECT_NE(record.find(" JobState=FAILED Reason=NonZeroExitCode "), record.npos) << record;
  EXPECT_NE(record.find(" ExitCode=3:0 RunTime=00:04:00 TimeLimit=00:30:00 "), record.npos);
  EXPECT_EQ(record.find('\n'), record.size() - 1);
  for (size_t at = 0, end; at < record.size() - 1; at = end + 1) {
    end = std::min(record.find(' ', at), record.size() - 1);
    EXPECT_NE(record.substr(at, end - at).find('='), record.npos) << record.substr(at, end - at);
  }
}

TEST(RestoredRows, AFinishedJobKeepsItsSteps) {
  Job parent = job(17, "a", JobState::kCompleted), step = job(18, "b", JobState::kCompleted);
  step.spec.step = std::make_shared<const Step>(Step{17, {}, 1});
  step.submit_ms = parent.start_ms = 5000;
  const auto shows_step = [&](uint32_t attempt) {
    parent.attempt = attempt;
    return rows_of({parent}, {step}, kFacts).back().step == "0";
  };
  EXPECT_TRUE(shows_step(1));
  EXPECT_TRUE(shows_step(1001));
  EXPECT_TRUE(shows_step(2001));
  EXPECT_FALSE(shows_step(1002));
  parent.start_ms = 6000;  // it has really run 1,001 times
  EXPECT_FALSE(shows_step(1001));
}

TEST(JobRows, CpuTimeOfAnUnknownKindCountsAsUserTime) {
  Job parent = job(17, "work", JobState::kCompleted);
  parent.usage = Usage{1000, 0, 0};
  Job record = job(100, "solver", JobState::kCompleted);
  record.spec.step = std::make_shared<Step>(Step{17});
  record.usage = Usage{2000, 0, 0, 1500, 500};
  EXPECT_EQ(account_text("totalcpu%9,usercpu%9,systemcpu%9", rows_of({parent}, {record}, kFacts)),
            "00:03.000 00:02.500 00:00.500 \n"
            "00:01.000 00:01.000  00:00:00 \n"
            "00:02.000 00:01.500 00:00.500 \n");
}

TEST(JobRows, ADetailedRecordJoinsHostsWithTheSameShare) {
  JobRow row{job(17, "work", JobState::kRunning), "", &kFacts, /*worst_step=*/5};
  row.job.allocs = {{"n2", 4, 400}, {"n3", 1, 100}, {"n4", 1, 100}};
  const std::string record = job_record(row, false, true);
  for (const char* const part : {"\n   DerivedExitCode=5:0\n   RunTime=",
                                 "\n   JOB_GRES=(null)\n     Nodes=n2 CPU_IDs=0-3 Mem=400 GRES=\n"
                                 "     Nodes=n[3-4] CPU_IDs=0 Mem=100 GRES=\n   MinCPUsNode="})
    EXPECT_NE(record.find(part), std::string::npos) << record;
}

}  // namespace
}  // namespace xce::slurm
