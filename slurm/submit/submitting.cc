#include "slurm/submit/submitting.h"

#include <signal.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <map>
#include <random>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "common/base/user_database.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "libxce/client/access.h"
#include "libxce/client/why_json.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/racks.h"
#include "model/codes/scheduler.h"
#include "model/fit/parts.h"
#include "model/json/json.h"
#include "model/text/plain_text.h"
#include "model/types/cluster_name.h"
#include "model/types/host_names.h"
#include "model/types/job_queues.h"
#include "model/tunnel/login.h"
#include "slurm/cluster_name.h"
#include "slurm/command.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "submission/inheritance/inheritance.h"
#include "submission/slurm/environment.h"
#include "submission/slurm/limit_words.h"
#include "submission/slurm/sizes.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

constexpr int kBusyMs = 60000;  // so long a busy cluster is asked again
constexpr int kPauseMs = 200;

// The names in a host file, separated by commas. "n1*3" repeats a name, and # begins a comment.
std::string host_list(const std::string& file) {
  std::string list;
  for (const absl::string_view line : absl::StrSplit(file, absl::ByAnyChar("\r\n"))) {
    for (const absl::string_view word : absl::StrSplit(
             line.substr(0, line.find('#')), absl::ByAnyChar(", \t\r"), absl::SkipEmpty())) {
      const size_t star = word.find('*');
      uint32_t times = 1;
      const bool repeats = star != word.npos && absl::SimpleAtoi(word.substr(star + 1), &times);
      for (uint32_t i = 0; i < (repeats ? times : 1) && list.size() <= XCE_MAX_SCRIPT_BYTES; ++i)
        absl::StrAppend(&list, list.empty() ? "" : ",", repeats ? word.substr(0, star) : word);
    }
  }
  return list;
}

// Slurm has one message for all of these, which does not name the cause.
bool is_about_racks(const absl::Status& status) {
  return coded_text_of(status).is(code::kHostsNotMultipleOfSegment, code::kSegmentsExceedRackLimit,
                                  code::kSegmentExceedsBlock, code::kNoRacksToReserve,
                                  code::kRacksTooSmall);
}

std::string words_for_refused(const absl::Status& status, Why why) {
  const std::string words = specific_refusal_words(status);
  return words.empty() ? refusal_words(status, why) : words;
}

// The reason with which a submission would fail, from the refusal of its dry run.
Why why_of_dry_run(const absl::Status& status) {
  const CodedText refusal = coded_text_of(status);
  if (refusal.is(code::kTrialQueueUnknown)) return Why::kBadQueue;
  const CodeRow* const row = find_code(refusal.code());
  return row == nullptr || refusal.is(code::kTrialJobCannotRun) ? Why::kNoHost : row->why;
}

// "sbatch: error: Batch job submission failed: Invalid partition name specified", after a line that
// says more.
int say_refused(const std::string& call, const absl::Status& status, Why why) {
  if (const CodedText refusal = coded_text_of(status); refusal.is(code::kNoSuchQueue))
    complain("invalid partition specified: " + std::string(argument_of(refusal, "queue")));
  else if (why != Why::kNone || absl::IsPermissionDenied(status) || is_about_racks(status))
    complain(std::string(status.message()));
  if (const std::string limit = refusing_limit_word(status); !limit.empty()) complain(limit);
  return complain(absl::StrCat(call, ": ", words_for_refused(status, why)));
}

// With -vv, prints the request that the options have become, without the script and variables.
void print_request(const Given& given, JobSpec job) {
  if (given.texts("verbose").size() < 2) return;
  job.body = nullptr;
  cli::complain("debug:  request " + json_text(json_of(job)));
}

}  // namespace

absl::StatusOr<std::string> read_file(const std::string& path) {
  constexpr size_t kMaxFileBytes = size_t{16} << 20;  // scripts have a lower limit of their own
  absl::StatusOr<std::string> text = read_whole_file(path, kMaxFileBytes);
  if (text.ok() || absl::IsOutOfRange(text.status())) return text;
  return absl::NotFoundError("Unable to open file " + path);
}

absl::StatusOr<std::string> read_text_file(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string bytes, read_file(path));
  return cli::plain_text(path, bytes);
}

absl::StatusOr<Given> with_files(const Given& given) {
  Given out = given;
  const char* const hostfile = std::getenv("SLURM_HOSTFILE");
  if (hostfile != nullptr && !given.has("nodelist") && !given.has("nodefile")) {
    out.add("nodefile", hostfile);
    if (!given.typed("distribution")) out.add("distribution", "arbitrary");
  }
  for (size_t i = 0; i < out.options().size(); ++i) {
    const auto [option, text] = out.options()[i];
    const bool hosts = option == "nodefile" || ((option == "nodelist" || option == "exclude") &&
                                                text.find('/') != text.npos);
    const char* const plane = std::getenv("SLURM_DIST_PLANESIZE");
    if (option == "distribution" && text == "plane" && plane != nullptr)
      out.replace(i, option, absl::StrCat("plane=", plane));
    if (!hosts && option != "export-file") continue;
    const bool number = text.find_first_not_of("0123456789") == text.npos;  // of a descriptor
    const std::string path = number ? "/dev/fd/" + text : text;
    // The values of variables may be any bytes.
    ASSIGN_OR_RETURN(const std::string content, hosts ? read_text_file(path) : read_file(path));
    out.replace(i, option == "nodefile" ? "nodelist" : option,
                hosts ? host_list(content) : std::string(absl::StripPrefix(content, cli::kUtf8Mark)));
  }
  return out;
}

absl::StatusOr<Surroundings> surroundings() {
  ASSIGN_OR_RETURN(Inheritance own, own_inheritance());
  Surroundings around;
  around.dir = std::move(own.directory);
  around.environment = std::move(own.environment);
  around.umask = own.umask;
  around.limits = std::move(own.limits);
  char text[PATH_MAX] = "";
  if (::gethostname(text, sizeof text - 1) == 0) around.host = text;
  if (const auto account = tunnel::cluster_account()) {
    around.user = account->name;
    around.login = {"HOME=" + account->home};
  } else if (const auto me = unix_user_with_id(::getuid()).entry) {
    around.user = me->name;
    around.login = {"HOME=" + me->home, "USER=" + me->name, "LOGNAME=" + me->name,
                    "SHELL=" + me->shell};
  }
  // A job that gets no environment from here finds these commands nevertheless.
  const ssize_t size = ::readlink("/proc/self/exe", text, sizeof text);
  const std::string program(text, size < 0 ? 0 : static_cast<size_t>(size));
  around.login.push_back(absl::StrCat("PATH=", program.substr(0, program.rfind('/')),
                                      ":/usr/local/bin:/usr/bin:/bin"));
  around.now_ms = absl::ToUnixMillis(absl::Now());
  return around;
}

bool needs_cluster(const Given& given) { return needs_hosts(given) || given.has(kNextPart); }

absl::Status add_cluster(cli::Session& session, Surroundings* around) {
  ASSIGN_OR_RETURN(around->hosts, cli::read_possible_hosts(session));
  ASSIGN_OR_RETURN(around->queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  return absl::OkStatus();
}

absl::Status find_awaited(cli::Session& session, const std::vector<Awaited>& awaited,
                          JobSpec* job) {
  std::vector<cli::JobRef> refs;
  for (const Awaited& one : awaited)
    if (one.job.indices) refs.push_back(one.job);
  std::map<std::string, JobId> tasks;  // by "17[3]"
  if (!refs.empty()) {
    std::vector<std::string> missing;
    ASSIGN_OR_RETURN(const auto resolved, cli::resolve(session, refs, &missing));
    for (const cli::Resolved& task : resolved) tasks[task.text] = task.id;
  }
  std::vector<Dependency> found;
  for (const Awaited& one : awaited) {
    if (!one.job.indices) found.push_back({one.kind, one.job.id, one.delay_s});
    for (const uint32_t index : one.job.indices.value_or(std::vector<uint32_t>())) {
      const auto task = tasks.find(cli::format_job_id(one.job.id, one.job.id, index));
      if (task == tasks.end()) {
        return absl::InvalidArgumentError(
            absl::StrCat("Job dependency problem: there is no such task in array ", one.job.id));
      }
      found.push_back({one.kind, task->second, one.delay_s, task->second == one.job.id});
    }
  }
  job->dependencies = std::move(found);
  return absl::OkStatus();
}

absl::Status complete_submission(cli::Session& session, Submission* asked) {
  JobSpec& job = asked->spec;
  set_queues(asked->queues, &job);
  if (const std::string name = cluster_name(); name != kDefaultClusterName) {
    std::vector<std::string> env = job.body->env.list();
    put_variable("SLURM_CLUSTER_NAME=" + name, &env);
    job.body =
        std::make_shared<const JobBody>(JobBody{job.body->script, job.body->args, std::move(env)});
  }
  RETURN_IF_ERROR(find_awaited(session, asked->awaited, &job));
  return use_stored_names(session, &job);
}

void print_options(const Given& given) {
  if (!given.has("verbose")) return;
  std::map<std::string, std::string> last;
  for (const auto& [option, text] : given.options()) last[option] = text.empty() ? "set" : text;
  if (const auto limit = parse_limit(given.text("time")); given.has("time") && limit.ok())
    last["time"] = *limit == kUnlimitedS ? "UNLIMITED" : long_duration(Facts(), *limit);
  if (uint32_t mb = 0; read_memory(given.text("mem"), &mb))
    last["mem"] = size_text(Facts(), mb, 'M');
  last["verbose"] = absl::StrCat(given.texts("verbose").size());
  const std::string rule = std::string(20, '-') + " " + std::string(20, '-');
  cli::complain("defined options");
  cli::complain(rule);
  for (const auto& [option, text] : last) cli::complain(absl::StrFormat("%-20s: %s", option, text));
  cli::complain(rule);
  cli::complain("end of defined options");
}

std::string find_command(const std::string& name) {
  if (name.find('/') != name.npos) return ::access(name.c_str(), X_OK) == 0 ? name : "";
  const char* const path = std::getenv("PATH");
  for (const absl::string_view dir :
       absl::StrSplit(path == nullptr ? "/bin:/usr/bin" : path, ':')) {
    std::string file = absl::StrCat(dir.empty() ? "." : dir, "/", name);
    struct stat about {};
    if (::stat(file.c_str(), &about) == 0 && S_ISREG(about.st_mode) &&
        ::access(file.c_str(), X_OK) == 0)
      return file;
  }
  return "";
}

Why last_refusal() {
  xce_error_t last{};
  xcecli_last_error(&last);
  return static_cast<Why>(last.why);
}

int submit_with(const Given& typed, Program program, const std::string& call, const Go& go) {
  const auto given = with_files(typed);
  if (!given.ok()) return complain(std::string(given.status().message()));
  Why why = Why::kNone;
  if (given->has("immediate") && given->text("immediate").empty() && given->has("hold"))
    return complain(call + ": Job is in held state, pending scheduler release");
  absl::StatusOr<Surroundings> around = surroundings();
  if (!around.ok()) return complain(std::string(around.status().message()));
  expect_clusters(given->text("clusters"));  // it may come from the script
  // Wrong options need no cluster, so the connection is made as late as possible.
  absl::StatusOr<std::unique_ptr<cli::Session>> session = absl::UnavailableError("");
  if (needs_cluster(*given)) {
    session = connect(kPatientMs);
    const absl::Status read = session.ok() ? add_cluster(**session, &*around) : session.status();
    if (!read.ok()) return say_refused(call, read, why);
  }
  auto asked = submission_of(*given, *around, std::move(program), &why);
  if (!asked.ok() && why == Why::kNone)
    return complain(std::string(asked.status().message())), kUsage;
  if (!asked.ok()) return say_refused(call, asked.status(), why);
  if (!session.ok()) session = connect(kPatientMs);
  for (const std::string& warning : asked->warnings) cli::complain("Warning: " + warning);
  if (!session.ok()) return say_refused(call, session.status(), why);
  if (const absl::Status found = complete_submission(**session, &*asked); !found.ok())
    return say_refused(call, found, absl::IsInvalidArgument(found) ? Why::kBadDependency : why);
  print_request(*given, asked->spec);
  const absl::StatusOr<int> code = go(**session, std::move(asked->spec));
  if (code.ok()) return *code;
  const absl::Status& status = code.status();
  const bool refused =
      !absl::IsCancelled(status) && !absl::IsAborted(status) && !absl::IsUnknown(status);
  return say_refused(call, status, refused ? last_refusal() : Why::kNone);
}

absl::StatusOr<JobId> submit(cli::Session& session, JobSpec job) {
  std::random_device random;
  job.submit_key = "slurm";
  for (int i = 0; i < 4; ++i) absl::StrAppend(&job.submit_key, "-", random());
  const int64_t busy_until = cli::steady_ms() + kBusyMs;
  cli::set_interrupt_note(
      "\ninterrupted: the job may have been submitted anyway; check with squeue --me\n");
  bool in_doubt = false;  // an earlier attempt may have created the job
  while (true) {
    Result result;
    const absl::Status status = session.write("cannot submit", job, &result).status();
    if (status.ok()) {
      cli::set_interrupt_note("");
      return result.job;
    }
    xce_error_t last{};
    xcecli_last_error(&last);
    if (absl::IsAlreadyExists(status) && last.same_body) return last.job;
    const bool busy = absl::IsResourceExhausted(status) && last.why == XCE_WHY_NONE &&
                      !is_final_refusal(status) && cli::steady_ms() < busy_until;
    in_doubt = in_doubt || absl::IsUnknown(status);
    if (!busy && !absl::IsUnavailable(status) && !absl::IsUnknown(status)) {
      if (!in_doubt) return status;
      return absl::UnknownError(absl::StrCat(
          status.message(), "; the job may have been submitted anyway, so check with squeue --me"));
    }
    cli::sleep_ms(kPauseMs);
  }
}

absl::StatusOr<std::unique_ptr<cli::Allocation>> allocate(
    cli::Session& session, JobSpec job, const Given& given,
    const std::function<void(JobId)>& queued) {
  // For --immediate, a timer's signal ends the wait, and with it the job. Only a job that lacks
  // resources is given up on time: one that the cluster is slow to start gets this much longer.
  constexpr int64_t kStartMs = 10000;
  const bool limited = given.has("immediate"), quiet = given.has("quiet");
  uint32_t seconds = 1;
  if (!absl::SimpleAtoi(given.text("immediate"), &seconds) || seconds == 0) seconds = 1;
  const int64_t give_up_ms = cli::steady_ms() + int64_t{seconds} * 1000;
  timer_t timer = nullptr;
  const auto set_timer = [&timer](int64_t at_ms) {
    const int64_t ms = std::max<int64_t>(at_ms - cli::steady_ms(), 1);
    const itimerspec once{{}, {ms / 1000, ms % 1000 * 1000000}};
    ::timer_settime(timer, 0, &once, nullptr);
  };
  if (limited) {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = SIGTERM;
    ::timer_create(CLOCK_MONOTONIC, &event, &timer);
    set_timer(give_up_ms + kStartMs);
  }
  JobId id = 0;  // once it has had to wait
  const bool has_parts = fit::is_heterogeneous(job);  // in Slurm, such a job always has to
  auto allocation = cli::Allocation::get(session, std::move(job), [&](const Job& waiting) {
    // Without a reason the scheduler has not looked at it yet.
    if (waiting.why == Why::kNone || std::exchange(id, waiting.id) != 0) return;
    if (limited) set_timer(give_up_ms);
    if (quiet) return;
    if (queued) queued(id);
    cli::complain(absl::StrCat("job ", id, " queued and waiting for resources"));
  });
  if (limited) ::timer_delete(timer);
  if (absl::IsCancelled(allocation.status())) {
    if (limited && cli::steady_ms() >= give_up_ms) {
      use_immediate_exit_code();
      return absl::CancelledError("Requested nodes are busy");
    }
    if (id != 0) cli::complain(absl::StrCat("Job allocation ", id, " has been revoked."));
  }
  if (allocation.ok() && has_parts) id = (*allocation)->job().id;
  if (allocation.ok() && id != 0 && !quiet)
    cli::complain(absl::StrCat("job ", id, " has been allocated resources"));
  return allocation;
}

absl::StatusOr<int> tell_start(cli::Session& session, JobSpec job) {
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(session));
  job.user = client::caller_name(access);
  const absl::StatusOr<Json> answer =
      ask_scheduler(session, "try " + client::trial_job_text(job), "");
  if (absl::IsInvalidArgument(answer.status()) || absl::IsFailedPrecondition(answer.status())) {
    const absl::Status& refusal = answer.status();
    const std::string words = words_for_refused(refusal, why_of_dry_run(refusal));
    cli::write_all(2, absl::StrCat("allocation failure: ", words,
                                   words == refusal.message()
                                       ? "\n"
                                       : absl::StrCat(" (", refusal.message(), ")\n")));
    return 1;
  }
  ASSIGN_OR_RETURN(const Json start, answer);
  const int64_t ms = start.value("start_ms", int64_t{0});
  cli::complain(absl::StrCat(
      "Job 0 to start at ",
      ms == 0
          ? "an unknown time"
          : absl::FormatTime("%Y-%m-%dT%H:%M:%S", absl::FromUnixMillis(ms), absl::LocalTimeZone()),
      " using ", start.value("cpus", 0), " processors on nodes ",
      fold(start.value("hosts", std::vector<std::string>())), " in partition ",
      start.value("queue", "")));
  return 0;
}

}  // namespace xce::slurm
