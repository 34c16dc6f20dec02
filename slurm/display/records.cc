// What `scontrol show` prints of one thing.
#include "slurm/display/records.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "model/accounting/budget.h"
#include "model/types/host_names.h"
#include "slurm/display/completing.h"
#include "slurm/display/job_times.h"
#include "slurm/display/json.h"
#include "slurm/display/reservation_words.h"

namespace xce::slurm {
namespace {

// Names in braces are of the functions below, or of the columns of squeue and sinfo.
constexpr char kJob[] =
    "JobId={JobID}{Array}{Part} JobName={Name}\n"
    "?   HetJobIdSet={PartIds}\n"
    "   UserId={UserName}({UserID}) GroupId={GroupName}({GroupID}) MCS_label=N/A\n"
    "   Priority={PriorityLong} Nice={Nice} Account={Account} QOS={QOS}\n"
    "   JobState={State} Reason={Why} Dependency={Dependency}\n"
    "   Requeue={Requeue} Restarts={RestartCnt} BatchFlag={BatchFlag} Reboot=0 ExitCode={Code}\n"
    "   RunTime={RunTime} TimeLimit={Limit} TimeMin={MinTime}\n"
    "   SubmitTime={SubmitTime} EligibleTime={Eligible}\n"
    "   AccrueTime={Accruing}\n"
    "   StartTime={Start} EndTime={End} Deadline={Deadline}\n"
    "?   CronJob={Cron}\n"
    "?   PreemptTime={PreemptedAt}\n"
    "   SuspendTime={PausedAt} SecsPreSuspend={RanBefore} LastSchedEval={LastSchedEval} "
    "Scheduler=Main\n"
    "   Partition={Partition} AllocNode:Sid=(null):0\n"
    "   ReqNodeList={Wanted} ExcNodeList={Refused}\n"
    "   NodeList={NodeList}\n"
    "?   BatchHost={FirstHost}\n"
    "   NumNodes={Nodes} NumCPUs={NumCPUs} NumTasks={NumTasks} CPUs/Task={cpus-per-task} "
    "ReqB:S:C:T=0:{MinSockets}:{Cores}:{Threads}\n"
    "   ReqTRES={AskedTres}\n"
    "   AllocTRES={HeldTres}\n"
    "   Socks/Node={Sockets} NtasksPerN:B:S:C={NTPerNode}:0:{PerSocket}:* CoreSpec=*\n"
    "   MinCPUsNode={MinCpus} {MemoryKey}={MinMemory} MinTmpDiskNode={MinTmpDisk}\n"
    "   Features={Feature} DelayBoot=00:00:00\n"
    "?   Reservation={InReservation}\n"
    "   OverSubscribe={OverSubscribe} Contiguous={Contiguous} Licenses={Licenses} Network=(null)\n"
    "   Command={Command}\n"
    "   WorkDir={WorkDir}\n"
    "?   AdminComment={AdminNote}\n"
    "?   Comment={Note}\n"
    "   StdErr={ErrorFile}\n"
    "   StdIn={InputFile}\n"
    "   StdOut={OutputFile}\n"
    "?   Switches={SwitchLimit}\n"
    "?   SegmentSize={SegmentSize}\n"
    "?   SpreadSegments={SpreadSegments}\n"
    "?   ConsolidateSegments={ConsolidateSegments}\n"
    "?   Exclusive={ExclusiveRacks}\n"
    "?   TresPerJob={PerJob}\n"
    "?   TresPerNode={PerNode}\n"
    "?   TresPerTask={PerTask}";

constexpr char kStep[] =
    "StepId={StepID} UserId={UserID} StartTime={StartTime} TimeLimit={TimeLimit}\n"
    "   State={StepState} Partition={Partition} NodeList={Nodes}\n"
    "   Nodes={HostCount} CPUs={NumCPUs} Tasks={NumTasks} Name={StepName} Network=(null)\n"
    "   TRES={Tres}\n"
    "   ResvPorts=(null)\n"
    "   CPUFreqReq=Default{Distribution}\n"
    "   SrunHost:Pid=(null):0\n"
    "?   TresPerNode={PerNode}\n"
    "?   TresPerTask={PerTask}";

constexpr char kHost[] =
    "NodeName={NodeList} Arch={Arch} CoresPerSocket={Cores}\n"
    "   CPUAlloc={UsedCpus} CPUEfctv={CPUs} CPUTot={CPUs} CPULoad={CPUsLoad}\n"
    "   AvailableFeatures={Features}\n"
    "   ActiveFeatures={Features}\n"
    "   Gres={Gres}\n"
    "?   GresDrain={DrainedGres}\n"
    "?   GresUsed={UsedGres}\n"
    "   NodeAddr={NodeAddr} NodeHostName={NodeHost} Port=0 Version={Version}\n"
    "   OS=Linux\n"
    "   RealMemory={Memory} AllocMem={AllocMem} FreeMem={FreeMem} Sockets={Sockets} Boards=1\n"
    "   State={State} ThreadsPerCore={Threads} TmpDisk={Disk} Weight={Weight} Owner=N/A "
    "MCS_label=N/A\n"
    "?   NextState={NextState}\n"
    "   Partitions={Queues}\n"
    "   BootTime={Booted} SlurmdStartTime={Joined}\n"
    "   LastBusyTime=Unknown ResumeAfterTime=None\n"
    "   CfgTRES={AllTres}\n"
    "   AllocTRES={UsedTres}\n"
    "   CurrentWatts=0 AveWatts=0\n"
    "?   Reason={Why}\n"
    "?   ReservationName={Reservation}";

constexpr char kPartition[] =
    "PartitionName={PartitionName}\n"
    "   AllowGroups={Groups} {Accounts} {Qos}\n"
    "   AllocNodes=ALL Default={Default} QoS={LimitsQos}\n"
    "   DefaultTime={DefaultLimit} DisableRootJobs=NO ExclusiveUser=NO ExclusiveTopo=NO "
    "GraceTime={Grace} Hidden=NO\n"
    "   MaxNodes={MaxNodes} MaxTime={Limit} MinNodes=0 LLN=NO MaxCPUsPerNode=UNLIMITED "
    "MaxCPUsPerSocket=UNLIMITED\n"
    "   Nodes={Nodes}\n"
    "   PriorityJobFactor={PriorityJobFactor} PriorityTier={PriorityTier} RootOnly={RootOnly} "
    "ReqResv=NO OverSubscribe={OverSubscribe}\n"
    "   OverTimeLimit=NONE PreemptMode={PreemptMode}\n"
    "   State={State} TotalCPUs={Cpus} TotalNodes={Count} SelectTypeParameters=NONE\n"
    "   JobDefaults=(null)\n"
    "   {MemoryKey}={DefaultMemory} {MaxMemory}\n"
    "   TRES={AllTres}\n"
    "?   TRESBillingWeights={Weights}\n"
    "?   PreemptExemptTime={MinRun}\n"
    "?   IdleGpuWarnTime={IdleWarn}\n"
    "?   IdleGpuEndTime={IdleEnd}\n"
    "?   KillOnBadExit={KillOnBadExit}\n"
    "?   WaitTime={WaitTime}";

constexpr char kReservation[] =
    "ReservationName={Name} StartTime={StartTime} EndTime={EndTime} Duration={Duration}\n"
    "   Nodes={Nodes} NodeCnt={NodeCnt} CoreCnt={Cores} Features=(null) "
    "PartitionName={PartitionName} Flags={Flags}\n"
    "   TRES=cpu={Cores}\n"
    "   Users={Users} Groups=(null) Accounts={Accounts} Licenses=(null) State={State} "
    "BurstBuffer=(null)\n"
    "   MaxStartDelay=(null)";

constexpr char kLicense[] =
    "LicenseName={Name}\n"
    "    Total={Total} Used={Used} Free={Free} Reserved=0 Remote=no";

template <typename Row>
std::string column(Fields<Row> fields, std::string_view name, const Row& row) {
  const Field<Row>* const field = find_name(fields, name);
  return field == nullptr ? "" : field->text(row);
}

template <typename Value>
std::string record(const char* text, const Value& value, bool one_line) {
  return fill(text, value, one_line) + (one_line ? "" : "\n");
}

// For a line that is left out unless the column has a value.
std::string unless_none(const std::string& text) {
  return text == "N/A" || text == "(null)" ? "" : text;
}

std::string job_value(const JobRow& row, std::string_view name) {
  const Job& job = row.job;
  const Facts& facts = *row.facts;
  const uint32_t nodes = nodes_of(job);
  const auto unknown = [&](int64_t ms) { return time_text(facts, ms, "Unknown"); };
  if (name == "Array") {
    if (job.array_id == 0) return "";
    return absl::StrCat(
        " ArrayJobId=", job.array_id, " ArrayTaskId=", indices_text(row),
        job.spec.array_limit == 0 ? "" : absl::StrCat(" ArrayTaskThrottle=", job.spec.array_limit));
  }
  if (name == "Part") {
    if (row.het_job_id == 0) return "";
    return absl::StrCat(" HetJobId=", row.het_job_id, " HetJobOffset=", row.het_offset);
  }
  if (name == "PartIds") return het_ids_text(row);
  if (name == "Code") return exit_text(job);
  if (name == "WorstStep") return column(account_fields(), "DerivedExitCode", row);
  if (name == "RunTime") return long_duration(facts, elapsed_s(job, facts.now_ms));
  if (name == "PausedAt") return time_text(facts, suspend_time_ms(job), "None");
  if (name == "PreemptedAt") return time_text(facts, preempt_time_ms(job), "");
  if (name == "RanBefore") return absl::StrCat(ran_before_suspension_s(job));
  if (name == "Limit") return limit_s(job) == 0 ? "UNLIMITED" : long_duration(facts, limit_s(job));
  if (name == "Why") {  // no value has a blank
    std::string why = reason_text(job);
    std::replace(why.begin(), why.end(), ' ', '_');
    return why;
  }
  if (name == "Eligible") return unknown(eligible_time_ms(job));
  if (name == "Accruing") return unknown(accrue_time_ms(job));
  if (const std::string& calendar = job.spec.options->calendar; name == "Cron")
    return calendar.empty() ? "" : absl::StrCat("Yes CrontabSpec=\"", calendar, "\"");
  if (name == "InReservation") return job.spec.options->reservation;
  if (name == "HeldTres") return job.allocs.empty() ? "(null)" : job_tres_text(facts, job);
  if (name == "AskedTres") return job_tres_text(facts, without_allocation(job));
  if (name == "PerJob") return unless_none(column(queue_fields(), "tres-per-job", row));
  if (name == "PerNode") return unless_none(column(queue_fields(), "tres-per-node", row));
  if (name == "PerTask") return unless_none(column(queue_fields(), "tres-per-task", row));
  if (name == "Start") return unknown(start_or_end_time_ms(job));
  if (name == "End") return unknown(planned_end_time_ms(job));
  const JobOptions& options = job.spec.options;
  if (name == "MinTime")
    return options.min_time_s == 0 ? "N/A" : long_duration(facts, options.min_time_s);
  if (name == "MinSockets") return absl::StrCat(options.min_sockets);
  if (name == "PerSocket")
    return options.tasks_per_socket == 0 ? "*" : absl::StrCat(options.tasks_per_socket);
  if (name == "Wanted") return or_null(job.spec.options->wanted_hosts);
  if (name == "Refused") return or_null(job.spec.options->refused_hosts);
  if (name == "FirstHost") return job.allocs.empty() ? "" : job.allocs[0].host;
  if (name == "Nodes") {
    const uint32_t most = std::max(nodes, job.spec.options->max_nodes);
    return job.allocs.empty() && most > 1 ? absl::StrCat(nodes, "-", most) : absl::StrCat(nodes);
  }
  if (name == "MemoryKey")
    return options.memory_per_cpu_mb != 0 && options.memory_per_cpu_mb == least_memory_mb(job)
               ? "MinMemoryCPU"
               : "MinMemoryNode";
  if (name == "SwitchLimit") {
    if (options.max_racks == 0) return "";
    return absl::StrCat(
        options.max_racks, "@",
        options.max_racks_wait_s == 0 ? "UNLIMITED" : long_duration(facts, options.max_racks_wait_s));
  }
  if (name == "SegmentSize") return options.segment == 0 ? "" : absl::StrCat(options.segment);
  if (name == "SpreadSegments") return options.spread_segments ? "Yes" : "";
  if (name == "ConsolidateSegments") return options.consolidate_segments ? "Yes" : "";
  if (name == "ExclusiveRacks") return options.exclusive_racks ? "TOPO" : "";
  if (name == "AdminNote") return job.spec.options->admin_comment;
  if (name == "InputFile") return file_text(job, kStdin);
  if (name == "OutputFile") return expanded_file(job, kStdout);
  if (name == "ErrorFile") return expanded_file(job, kStderr);
  if (name == "Note") return job.spec.comment;
  return column(queue_fields(), name, row);
}

std::string queue_value(const HostRow& row, std::string_view name) {
  const Queue& queue = *row.queue;
  const Facts& facts = *row.facts;
  const auto all_or = [](const std::vector<std::string>& names) {
    return names.empty() ? "ALL" : absl::StrJoin(names, ",");
  };
  if (name == "Groups") return all_or(queue.allowed_groups);
  const auto lists = [&](const char* of, const auto& allowed, const auto& denied) {
    const std::string allow = absl::StrCat("Allow", of, "=", all_or(allowed));
    const std::string deny = absl::StrCat("Deny", of, "=", absl::StrJoin(denied, ","));
    return denied.empty() ? allow : allowed.empty() ? deny : allow + " " + deny;
  };
  if (name == "Accounts") return lists("Accounts", queue.allowed_accounts, queue.denied_accounts);
  if (name == "Qos") return lists("Qos", queue.allowed_qos, queue.denied_qos);
  if (name == "LimitsQos") return queue.limits_qos.empty() ? "N/A" : queue.limits_qos;
  if (name == "Grace") return absl::StrCat(queue.preempt_notice_s);
  if (name == "Weights") return queue.billing_weights;
  const auto if_set = [&facts](uint32_t s) { return s == 0 ? "" : long_duration(facts, s); };
  if (name == "MinRun") return if_set(queue.min_run_s);
  if (name == "IdleWarn") return if_set(queue.idle_gpu_warn_s);
  if (name == "IdleEnd") return if_set(queue.idle_gpu_end_s);
  if (name == "KillOnBadExit") return queue.kill_on_bad_exit ? "1" : "";
  if (name == "WaitTime") return queue.wait_time_s == 0 ? "" : absl::StrCat(queue.wait_time_s);
  if (name == "RootOnly")
    return queue.allowed_groups.empty() && all_or(queue.allowed_users) == "root" ? "YES" : "NO";
  if (name == "Default") return queue.is_default ? "YES" : "NO";
  if (name == "DefaultLimit")
    return queue.default_time_s == 0 ? "NONE" : long_duration(facts, queue.default_time_s);
  if (name == "Limit")
    return queue.max_time_s == 0 ? "UNLIMITED" : long_duration(facts, queue.max_time_s);
  if (name == "MaxNodes") return queue.max_nodes == 0 ? "UNLIMITED" : absl::StrCat(queue.max_nodes);
  if (name == "MemoryKey")
    return queue.default_memory_per_cpu_mb == 0 ? "DefMemPerNode" : "DefMemPerCPU";
  if (name == "DefaultMemory") {
    if (queue.default_memory_per_cpu_mb != 0) return absl::StrCat(queue.default_memory_per_cpu_mb);
    return queue.default_memory_mb == 0 ? "UNLIMITED" : absl::StrCat(queue.default_memory_mb);
  }
  if (name == "MaxMemory")
    return queue.max_memory_per_cpu_mb == 0
               ? "MaxMemPerNode=UNLIMITED"
               : absl::StrCat("MaxMemPerCPU=", queue.max_memory_per_cpu_mb);
  if (name == "Count") return absl::StrCat(row.hosts.size());
  if (name == "Nodes") return or_null(column(host_fields(), "NodeList", row));
  if (name == "State") {
    const std::string state = absl::AsciiStrToUpper(column(host_fields(), "Available", row));
    return state == "INACT" ? "INACTIVE" : state;  // only sinfo abbreviates it
  }
  if (name != "Cpus" && name != "AllTres") return column(host_fields(), name, row);
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<Gres> gres;
  for (const Host* host : row.hosts) {
    cpus += host->attrs.cpus;
    memory_mb += host->attrs.memory_mb;
    gres.insert(gres.end(), host->attrs.gres.begin(), host->attrs.gres.end());
  }
  if (name == "Cpus") return absl::StrCat(cpus);
  const BillingWeights weights = BillingWeights::parse(queue.billing_weights).value_or(BillingWeights());
  const uint64_t billing = weights.of(cpus, memory_mb, row.hosts.size(), gres)[Resources::kBilling];
  return absl::StrReplaceAll(tres_text(facts, cpus, memory_mb, row.hosts.size(), gres),
                             {{absl::StrCat(",billing=", cpus), absl::StrCat(",billing=", billing)}});
}

// "gpu:2(IDX:0-1)"
void append_held_gres(std::string* out, const Gres& gres) {
  absl::StrAppend(out, gres.name, ":", gres.count);
  const std::vector<uint32_t>& all = gres.indices;
  for (size_t first = 0, last = 0; first < all.size(); first = ++last) {
    while (last + 1 < all.size() && all[last + 1] == all[last] + 1) ++last;
    absl::StrAppend(out, first == 0 ? "(IDX:" : ",", all[first]);
    if (last != first) absl::StrAppend(out, "-", all[last]);
  }
  if (!all.empty()) out->push_back(')');
}

// Only a host's worker knows which CPUs a job has, so they are numbered from 0 within the job.
std::string held_on_host(const Alloc& alloc) {
  return absl::StrCat("CPU_IDs=0", alloc.cpus > 1 ? absl::StrCat("-", alloc.cpus - 1) : "",
                      " Mem=", alloc.memory_mb, " GRES=", held_gres_text(alloc));
}

// Consecutive hosts on which the job holds the same share have one line.
std::string allocation_lines(const Job& job) {
  if (job.allocs.empty()) return "";
  std::string lines = absl::StrCat("   JOB_GRES=", or_null(gres_text(gres_of(job))), "\n");
  for (size_t next = 0; next < job.allocs.size();) {
    const std::string held = held_on_host(job.allocs[next]);
    std::vector<std::string> hosts;
    for (; next < job.allocs.size() && held_on_host(job.allocs[next]) == held; ++next)
      hosts.push_back(job.allocs[next].host);
    absl::StrAppend(&lines, "     Nodes=", fold(hosts), " ", held, "\n");
  }
  return lines;
}

}  // namespace

std::string job_record(const JobRow& row, bool one_line, bool details) {
  std::string text = kJob;
  if (details) {
    text.insert(text.find("   RunTime="), "   DerivedExitCode={WorstStep}\n");
    text.insert(text.find("   MinCPUsNode="), allocation_lines(row.job));
  }
  const auto value = [&](std::string_view name) { return job_value(row, name); };
  return record(text.c_str(), value, one_line);
}

std::string step_record(const JobRow& row, bool one_line) {
  const Job& job = row.job;
  const Fields<JobRow> fields = step_fields();
  const auto value = [&](std::string_view name) -> std::string {
    if (name == "HostCount") return absl::StrCat(nodes_of(job));
    if (name == "TimeLimit" && limit_s(job) != 0) return long_duration(*row.facts, limit_s(job));
    if (name == "PerNode") return unless_none(column(fields, "tres-per-node", row));
    if (name == "PerTask") return unless_none(column(fields, "tres-per-task", row));
    if (name == "Distribution" && row.step == "batch") return "";
    if (name == "Distribution") return " Dist=" + column(account_fields(), "Layout", row);
    if (name != "Tres") return column(fields, name, row);
    return row.step == "batch" ? "(null)" : column(account_fields(), "AllocTRES", row);
  };
  return record(kStep, value, one_line);
}

std::string host_record(const Host& host, const std::vector<std::string>& queues,
                        const Facts& facts, bool one_line, bool details) {
  const Queue none;
  const HostRow row{&none, {&host}, &facts};
  const HostAttrs& attrs = host.attrs;
  const std::string& architecture = attrs.hardware.get().architecture;
  const auto value = [&](std::string_view name) -> std::string {
    // A host of a pool has reported none before its first start.
    if (name == "Arch") return architecture.empty() ? "x86_64" : architecture;
    if (name == "UsedCpus") return absl::StrCat(busy_cpus(host));
    if (name == "State")
      return absl::AsciiStrToUpper(full_host_state(host) + reserved_flags(host, facts));
    if (name == "Reservation")
      return facts.reserved.count(attrs.name) == 0 ? "" : facts.reserved.at(attrs.name).reservation;
    if (name == "Queues") return absl::StrJoin(queues, ",");
    if (name == "DrainedGres") return details ? "N/A" : "";
    if (name == "UsedGres")
      return details && !attrs.gres.empty() ? used_gres_text(host, facts) : "";
    if (name == "Booted") return time_text(facts, host.load->boot_ms, "None");
    if (name == "Joined") return time_text(facts, host.joined_ms, "None");
    if (name == "AllTres") return tres_text(facts, attrs.cpus, attrs.memory_mb, 0, attrs.gres);
    if (name == "UsedTres" && busy_cpus(host) == 0) return "";
    if (name == "UsedTres")
      return tres_text(facts, busy_cpus(host), host.used_memory_mb, 0, host.used_gres, false);
    if (name == "NextState" && host.reboot->after == AfterReboot::kKeep) return "";
    if (name == "NextState") return host.reboot->after == AfterReboot::kDrain ? "DOWN" : "RESUME";
    if (name != "Why") return column(host_fields(), name, row);
    const std::string text = column(host_fields(), "Reason", row);
    if (reason_time_ms(host) == 0) return text == "none" ? "" : text;
    return absl::StrCat(text, " [", reason_user(host), "@",
                        time_text(facts, reason_time_ms(host), ""), "]");
  };
  return record(kHost, value, one_line);
}

std::string queue_record(const HostRow& row, bool one_line) {
  return record(
      kPartition, [&](std::string_view name) { return queue_value(row, name); }, one_line);
}

std::string reservation_record(const ReservationRow& row, const std::vector<Host>& hosts,
                               bool one_line) {
  const Reservation& one = *row.reservation;
  uint64_t cpus = 0;
  for (const Host& host : hosts)
    if (std::count(one.hosts.begin(), one.hosts.end(), host.attrs.name) > 0)
      cpus += one.cpus == 0 ? host.attrs.cpus : one.cpus;
  const auto value = [&](std::string_view name) -> std::string {
    return name == "Cores" ? absl::StrCat(cpus) : column(reservation_fields(), name, row);
  };
  return record(kReservation, value, one_line);
}

std::string license_record(const License& license, bool one_line) {
  const uint32_t used = license.used + license.elsewhere;
  const auto value = [&](std::string_view name) {
    if (name == "Name") return license.name;
    return absl::StrCat(name == "Total"  ? license.total
                        : name == "Used" ? used
                                         : license.total - std::min(license.total, used));
  };
  return fill(kLicense, value, one_line);  // no blank line follows
}

std::string expanded_file(const Job& job, File file) {
  constexpr uint32_t kNoTask = 4294967294;
  const std::string name = file_text(job, file);
  if (job.start_ms != 0) return name;
  return absl::StrReplaceAll(
      name, {{"%%", "%"},
             {"%j", absl::StrCat(job.id)},
             {"%A", absl::StrCat(job.array_id != 0 ? job.array_id : job.id)},
             {"%a", absl::StrCat(job.array_id != 0 && job.tasks == 1 ? job.array_index : kNoTask)},
             {"%u", job.spec.user},
             {"%x", job.spec.name}});
}

std::string file_pattern_text(const JobRow& row, File file) {
  if (file == kStderr && row.job.spec.stderr_path.empty()) return "";
  if (row.facts->expands_patterns) return expanded_file(row.job, file);
  Job unopened;
  unopened.spec = row.job.spec;
  return file_text(unopened, file);
}

std::string held_gres_text(const Alloc& alloc) {
  return absl::StrJoin(alloc.gres, ",", append_held_gres);
}

}  // namespace xce::slurm
