#include "frontend/session/session.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "common/base/detached.h"
#include "common/base/host_port.h"
#include "common/base/status_macros.h"
#include "common/base/trail.h"
#include "frontend/session/caller.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/own_script.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "libxce/client/crowding.h"
#include "libxce/client/settings.h"
#include "model/codes/code.h"
#include "model/codes/coded_status.h"
#include "model/codes/oversized.h"
#include "model/text/words.h"
#include "model/tunnel/login.h"

namespace xce::cli {
namespace {

constexpr int kNoticeAfterMs = 1000;
constexpr int kUnconfiguredMs = 800;  // ends before the notice
constexpr size_t kIdsPerPage = 500;
constexpr std::chrono::milliseconds kNamesMs(300);

bool worth_waiting(int rc) {
  return xce_is_retriable(rc) || code_of(rc) == absl::StatusCode::kUnavailable;
}

// Whether this thread's last call failed because nothing listens at the controllers' address.
bool was_refused() {
  xce_error_t last{};
  xcecli_last_error(&last);
  bool refused = false;
  for (const TrailEntry& attempt : parse_trail(last.trail)) {
    if (absl::StartsWith(attempt.outcome, "E_XCE_")) return false;  // a controller has answered
    refused = refused || attempt.outcome == xce_errname(ECONNREFUSED);
  }
  return refused;
}

const char* next_step(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kUnavailable:
      return "see 'xce cluster status', or specify the controllers with --masters";
    case absl::StatusCode::kUnknown:
      return "check whether the request took effect before you retry";
    case absl::StatusCode::kResourceExhausted: return "try again later";
    default: return "";
  }
}

// A controller's name, when all of them are unknown for sure and at once. Name servers that are
// silent or in trouble may tell later: then the connection waits for them.
std::string unknown_name(const xce_client_config_t& config) {
  if (tunnel::is_outside()) return "";  // the API server resolves them
  for (int i = 0; i < config.nmasters; ++i) {
    if (in_addr numeric; inet_pton(AF_INET, config.masters[i], &numeric) == 1) return "";
    const auto answer = call_within(kNamesMs, [host = std::string(config.masters[i])] {
      addrinfo* found = nullptr;
      const int rc = getaddrinfo(host.c_str(), nullptr, nullptr, &found);
      if (rc == 0) freeaddrinfo(found);
      return rc;
    });
    if (answer != EAI_NONAME) return "";
  }
  return config.masters[0];
}

// A redirect costs a second TLS handshake, so each command notes the primary for the next one. The
// note is the target of a symbolic link in the user's runtime directory, which is never on a file
// server. It only changes the order of the configured controllers. Empty: there is no directory.
std::string primary_note_path() {
  const char* const dir = std::getenv("XDG_RUNTIME_DIR");
  return dir != nullptr && dir[0] == '/' ? absl::StrCat(dir, "/xce-primary") : "";
}

std::string noted_primary() {
  char address[XCE_MAXHOSTNAME_LEN + 16];
  const ssize_t size = readlink(primary_note_path().c_str(), address, sizeof address);
  return size > 0 ? std::string(address, size) : "";
}

void note_primary(xcecli_ctx_t ctx) {
  const std::string path = primary_note_path();
  char address[XCE_MAXHOSTNAME_LEN + 16] = "";
  xcecli_current_master(ctx, address, sizeof address);
  if (path.empty() || noted_primary() == address) return;
  unlink(path.c_str());
  std::ignore = symlink(address, path.c_str());  // a failure only costs the next command time
}

void try_first(const std::string& address, xce_client_config_t* config) {
  for (int i = 1; i < config->nmasters; ++i) {
    if (address_text(config->masters[i], config->master_ports[i]) != address) continue;
    std::swap(config->masters[0], config->masters[i]);
    std::swap(config->master_ports[0], config->master_ports[i]);
  }
}

}  // namespace

absl::Status no_cluster_error() {
  return absl::UnavailableError(
      "no cluster is configured or running on this machine; start one with 'xce up', or select one "
      "with --masters");
}

absl::StatusOr<std::unique_ptr<Session>> Session::open(const Connection& connection) {
  std::unique_ptr<Session> session(new Session(connection));
  if (connection.masters.origin == "the default" && !connection.any_controller) {
    // No cluster is configured. A user at a terminal, or one who has used `xce up`, waits only if a
    // controller listens on this machine. A script may have just started one, and always waits.
    const bool quick = !connection.deadline_given &&
                       (connection.interactive || access(up_file().c_str(), F_OK) == 0);
    const absl::Status status = session->start(quick ? kUnconfiguredMs : 0);
    if (status.ok()) return session;
    if (absl::IsUnavailable(status) && was_refused()) return no_cluster_error();
    if (!absl::IsUnavailable(status) || !quick) return status;
    session.reset(new Session(connection));
  }
  RETURN_IF_ERROR(session->start());
  return session;
}

std::unique_ptr<Session> Session::borrow(xcecli_ctx_t ctx) {
  std::unique_ptr<Session> session(new Session(Connection()));
  session->ctx_ = ctx;
  session->borrowed_ = true;
  return session;
}

absl::Status Session::start(int deadline_ms) {
  const Tls& tls = connection_.tls;
  auto config = client::config_of({connection_.masters.text, Role::kUser, "", tls.ca, tls.cert,
                                   tls.key, connection_.deadline_ms});
  if (!config.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("invalid controller list from ", connection_.masters.origin, ": ",
                     std::string(config.status().message()), "; expected host:port,host:port"));
  if (const std::string name = unknown_name(*config); !name.empty() && !connection_.any_controller)
    return absl::UnavailableError(absl::StrCat("cannot resolve the host name ", name, " (from ",
                                               connection_.masters.origin,
                                               "); check the spelling, /etc/hosts and DNS"));
  try_first(noted_primary(), &*config);
  const int made = xcecli_ctx_init(&ctx_, &*config);
  if (made < 0) return error("cannot set up the connection", made);
  if (connection_.notice) watcher_ = std::thread([this] { watch(); });
  xcecli_set_deadline(ctx_, deadline_ms);
  const int rc = watched([](xcecli_ctx_t ctx) { return xcecli_start(ctx); });
  xcecli_set_deadline(ctx_, 0);
  if (rc >= 0 && config->nmasters > 1) note_primary(ctx_);
  if (rc < 0 && !connection_.any_controller) {
    return error(absl::StrCat(code_of(rc) == absl::StatusCode::kUnavailable ? "no primary at "
                                                                            : "cannot use ",
                              connection_.masters.text, " (from ", connection_.masters.origin, ")"),
                 rc);
  }
  return absl::OkStatus();
}

Session::~Session() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (watcher_.joinable()) watcher_.join();
  if (ctx_ != nullptr && !borrowed_) {
    xcecli_stop(ctx_);
    xcecli_ctx_free(ctx_);
  }
}

void Session::watch() {
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stopping_) {
    if (call_since_ == 0 || noticed_) {
      changed_.wait(lock);
      continue;
    }
    const long long left = call_since_ + kNoticeAfterMs - steady_ms();
    if (left > 0) {
      changed_.wait_for(lock, std::chrono::milliseconds(left));
      continue;
    }
    noticed_ = true;
    complain("no primary controller yet, still trying (Ctrl-C to stop)");
  }
}

int Session::watched(const std::function<int(xcecli_ctx_t)>& op) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    call_since_ = steady_ms();
  }
  changed_.notify_all();
  const int rc = op(ctx_);
  std::lock_guard<std::mutex> lock(mutex_);
  call_since_ = 0;
  if (rc >= 0) noticed_ = false;
  return rc;
}

absl::Status Session::error(const std::string& what, int rc) const {
  xce_error_t last{};
  xcecli_last_error(&last);
  // rc is about the last attempt only: an earlier one may have been applied.
  const bool unknown = last.status == rc && last.outcome == XCE_OUTCOME_MAYBE;
  const absl::StatusCode code = unknown ? absl::StatusCode::kUnknown : code_of(rc);
  std::string text = what;
  const std::string detail =
      last.status == rc && last.message[0] != '\0' ? last.message : xce_strerror(rc);
  const CodedText failure = client::last_failure(rc);
  absl::StrAppend(&text, what.empty() ? "" : ": ",
                  printable(readable_text(failure.with_text(detail))));
  const bool waiting_is_useless = code == absl::StatusCode::kResourceExhausted &&
                                  retry_class_of(failure, Retry::kLater) == Retry::kNever;
  const std::string step = waiting_is_useless ? "" : next_step(code);
  if (!absl::StrContains(detail, step)) absl::StrAppend(&text, "; ", step);
  if (connection_.verbose && last.trail[0] != '\0')
    absl::StrAppend(&text, " [attempts: ", printable(last.trail), "]");
  return coded_status(code, failure.with_text(text));
}

absl::StatusOr<int> Session::call(const std::string& what,
                                  const std::function<int(xcecli_ctx_t)>& op) {
  const int rc = watched(op);
  if (rc < 0) return error(what, rc);
  return rc;
}

absl::StatusOr<int> Session::follow(const std::string& what, long long until_steady_ms,
                                    const std::function<int(xcecli_ctx_t)>& op) {
  while (true) {
    if (until_steady_ms != 0) {
      const long long left = until_steady_ms - steady_ms();
      if (left <= 0) return absl::DeadlineExceededError(absl::StrCat(what, ": timed out"));
      xcecli_set_deadline(ctx_,
                          static_cast<int>(std::min<long long>(left, connection_.deadline_ms)));
    }
    const int rc = watched(op);
    if (until_steady_ms != 0) xcecli_set_deadline(ctx_, 0);
    if (rc >= 0) return rc;
    if (!worth_waiting(rc)) return error(what, rc);
    const bool out_of_time = until_steady_ms != 0 && steady_ms() >= until_steady_ms;
    if (!out_of_time && connection_.deadline_given) return error(what, rc);
    if (interrupted() != 0) return absl::CancelledError("interrupted");
    if (!out_of_time) sleep_ms(100);
  }
}

absl::StatusOr<int> Session::write(const std::string& what, const Op& op, Result* result) {
  auto done = call(what, [&](xcecli_ctx_t ctx) { return client::write(ctx, op, result); });
  if (done.ok() && result != nullptr && !result->message.empty())
    for (const absl::string_view line : absl::StrSplit(result->message.text(), '\n'))
      complain(printable(std::string(line)));
  return done;
}

absl::Status Session::all_jobs(JobFilter filter, const std::function<bool(const Job&)>& each) {
  return pages(client::jobs, std::move(filter), each);
}

absl::Status Session::ended_jobs(JobFilter filter, const std::function<bool(const Job&)>& each) {
  return pages(client::history, std::move(filter), each);
}

absl::Status Session::follow_all_jobs(JobFilter filter, long long until_steady_ms,
                                      const std::function<bool(const Job&)>& each) {
  return pages(client::jobs, std::move(filter), each, until_steady_ms);
}

void Session::warn_of_deletions(const client::JobPage& page) {
  if (page.deleted_until_ms == 0 || borrowed_ || std::exchange(warned_of_deletions_, true)) return;
  complain(absl::StrCat(
      "the list may be incomplete: the history has deleted jobs that ended up to ",
      absl::FormatTime("%Y-%m-%d %H:%M:%S", absl::FromUnixMillis(page.deleted_until_ms),
                       absl::LocalTimeZone())));
}

absl::Status Session::pages(ReadPage read_page, JobFilter filter,
                            const std::function<bool(const Job&)>& each,
                            std::optional<long long> until_steady_ms) {
  do {
    client::JobPage page;
    const auto read = [&](xcecli_ctx_t ctx) { return read_page(ctx, filter, &page, false); };
    RETURN_IF_ERROR((until_steady_ms
                         ? follow("cannot watch the job's state", *until_steady_ms, read)
                         : call("cannot list jobs", read))
                        .status());
    warn_of_deletions(page);
    for (Job& job : page.jobs) {
      add_own_stop(&job);
      if (!each(job)) return absl::OkStatus();
    }
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<JobId>> Session::changed_jobs(const std::vector<JobId>& ids,
                                                         long long until_steady_ms, int wait_ms) {
  if (watch_ == nullptr) watch_ = std::make_unique<JobWatch>(ctx_);
  const bool polls = client::is_crowded(ctx_);
  if (!polls && !watch_->covers(ids)) {
    RETURN_IF_ERROR(follow("cannot watch the job's state", until_steady_ms, [&](xcecli_ctx_t) {
                      return watch_->subscribe(ids);
                    }).status());
    return ids;
  }
  const long long left = until_steady_ms == 0 ? wait_ms : until_steady_ms - steady_ms();
  const long long timeout_ms = std::min<long long>(left, wait_ms);
  const std::vector<JobId> changed =
      polls ? watch_->await_poll(ids, timeout_ms) : watch_->wait(timeout_ms);
  if (interrupted() != 0) return absl::CancelledError("interrupted");
  if (until_steady_ms != 0 && steady_ms() >= until_steady_ms)
    return absl::DeadlineExceededError("timed out");
  return changed.empty() && wait_ms == kLookAnywayMs && !polls ? ids : changed;
}

void Session::pause(int ms) {
  if (client::is_crowded(ctx_)) client::hang_up(ctx_);
  sleep_ms(ms);
}

absl::StatusOr<int64_t> Session::now_ms() {
  if (!clock_known_) {
    xce_hello_t hello{};
    RETURN_IF_ERROR(call("cannot get the current time from the controller", [&](xcecli_ctx_t ctx) {
                      return xcecli_hello(ctx, &hello);
                    }).status());
    clock_offset_ms_ = hello.server_ms - steady_ms();
    clock_known_ = true;
  }
  return clock_offset_ms_ + steady_ms();
}

namespace {

// `id` is the job's or its array's.
Resolved resolved(const Job& job, JobId id) {
  const bool array = job.array_id == id;
  const std::string text = array ? absl::StrCat(id) : id_of(job);
  return {text, id, array, job.state, job.array_id, !job.spec.options->calendar.empty()};
}

// The IDs of an array's first task, and of its last one that is remembered; 0: there is none.
struct TaskIds {
  JobId first = 0, last = 0;
};
absl::StatusOr<TaskIds> task_ids(Session& session, JobId array) {
  JobFilter filter;
  filter.array_id = array;
  filter.limit = 1;
  filter.descending = true;
  TaskIds ids;
  const absl::Status status = session.all_jobs(filter, [&](const Job& row) {
    ids = {row.first_task_id(), row.id + row.tasks - 1};
    return false;
  });
  if (!status.ok()) return status;
  return ids;
}

// Where the task of an index must be, if there is one: among these ids, of which `at` is asked for
// next.
struct Search {
  uint32_t index;
  JobId low, high, at;
};

// Tasks of an array, by index. Indices rise with the ids, mostly by one, so that few questions find
// any of them.
absl::StatusOr<std::map<uint32_t, Resolved>> find_tasks(Session& session, JobId array,
                                                        const std::vector<uint32_t>& indices) {
  ASSIGN_OR_RETURN(const TaskIds ids, task_ids(session, array));
  std::map<uint32_t, Resolved> found;
  std::vector<Search> open;
  for (const uint32_t index : indices) {
    const JobId high = std::min(ids.last, ids.first + index);
    if (ids.last != 0) open.push_back({index, ids.first, high, high});
  }
  for (bool first = true; !open.empty(); first = false) {
    JobFilter filter;
    const size_t n = std::min(open.size(), kIdsPerPage);
    for (size_t i = 0; i < n; ++i) filter.ids.push_back(open[i].at);
    std::map<JobId, Job> tasks;
    const absl::Status status = session.all_jobs(filter, [&](const Job& task) {
      if (task.array_id == array) tasks[task.id] = task;
      return true;
    });
    if (!status.ok()) return status;
    std::vector<Search> next(open.begin() + static_cast<std::ptrdiff_t>(n), open.end());
    for (size_t i = 0; i < n; ++i) {
      Search search = open[i];
      const auto task = tasks.find(search.at);
      if (task != tasks.end() && task->second.array_index == search.index) {
        found[search.index] = resolved(task->second, search.at);
        found[search.index].array = false;
        found[search.index].text = format_job_id(search.at, array, search.index);
        continue;
      }
      if (task == tasks.end() ||
          task->second.array_index < search.index) {  // the oldest are forgotten first
        search.low = search.at + 1;
      } else {
        const JobId ahead = task->second.array_index - search.index;
        search.high = search.at - 1;
        if (search.at - search.low > ahead) search.low = search.at - ahead;
      }
      if (search.low > search.high) continue;
      search.at = first ? search.low : search.low + (search.high - search.low) / 2;
      next.push_back(search);
    }
    open = std::move(next);
  }
  return found;
}

}  // namespace

void keep_failure(absl::Status failure, absl::Status* kept) {
  if (!absl::IsUnknown(*kept) || absl::IsUnknown(failure)) std::swap(failure, *kept);
  if (!failure.ok()) complain(std::string(failure.message()));
}

absl::Status no_such_job(const std::string& names) {
  return absl::NotFoundError(absl::StrCat("there is no job ", names, "; see 'xce jobs --all'"));
}

absl::StatusOr<std::vector<Resolved>> resolve(Session& session, const std::vector<JobRef>& refs,
                                              std::vector<std::string>* missing) {
  std::vector<JobId> ids;
  std::map<JobId, std::vector<uint32_t>> indices;  // by array
  for (const JobRef& ref : refs) {
    if (ref.indices.has_value())
      indices[ref.id].insert(indices[ref.id].end(), ref.indices->begin(), ref.indices->end());
    else
      ids.push_back(ref.id);
  }
  std::map<JobId, std::map<uint32_t, Resolved>> tasks_by_array;
  for (const auto& [array, wanted] : indices) {
    ASSIGN_OR_RETURN(tasks_by_array[array], find_tasks(session, array, wanted));
  }
  std::map<JobId, Resolved> known;
  for (size_t at = 0; at < ids.size(); at += kIdsPerPage) {
    JobFilter filter;
    filter.ids.assign(
        ids.begin() + static_cast<std::ptrdiff_t>(at),
        ids.begin() + static_cast<std::ptrdiff_t>(std::min(at + kIdsPerPage, ids.size())));
    const absl::Status status = session.all_jobs(filter, [&](const Job& job) {
      known[job.id] = resolved(job, job.id);
      if (job.own_array_id && job.answers_for(job.array_id))
        known[job.array_id] = resolved(job, job.array_id);
      return true;
    });
    if (!status.ok()) return status;
  }
  std::vector<Resolved> out;
  for (const JobRef& ref : refs) {
    if (ref.indices.has_value()) {
      const auto& tasks = tasks_by_array.at(ref.id);
      for (const uint32_t index : *ref.indices) {
        const auto task = tasks.find(index);
        if (task == tasks.end())
          missing->push_back(format_job_id(ref.id, ref.id, index));
        else
          out.push_back(task->second);
      }
      continue;
    }
    if (known.count(ref.id) == 0) {  // perhaps an array whose first task is no longer remembered
      ASSIGN_OR_RETURN(const TaskIds tasks, task_ids(session, ref.id));
      if (tasks.last != 0) known[ref.id] = {absl::StrCat(ref.id), ref.id, true, JobState::kPending};
    }
    const auto it = known.find(ref.id);
    if (it == known.end())
      missing->push_back(absl::StrCat(ref.id));
    else
      out.push_back(it->second);
  }
  return out;
}

absl::StatusOr<std::vector<Resolved>> resolve_all(Session& session,
                                                  const std::vector<JobRef>& refs) {
  std::vector<std::string> missing;
  auto found = resolve(session, refs, &missing);
  if (found.ok() && !missing.empty()) return no_visible_job(session, missing[0]);
  return found;
}

absl::StatusOr<Resolved> resolve_one(Session& session, const JobRef& ref) {
  ASSIGN_OR_RETURN(const auto found, resolve_all(session, {ref}));
  if (found.size() > 1)
    return absl::InvalidArgumentError("specify only one job or array task, such as 17[3]");
  const Resolved& one = (found)[0];
  if (one.array) {
    JobFilter filter;
    filter.array_id = one.id;
    filter.limit = 1;
    uint32_t first = 0;
    const absl::Status status = session.all_jobs(filter, [&first](const Job& task) {
      first = task.array_index;
      return false;
    });
    if (!status.ok()) return status;
    return absl::InvalidArgumentError(absl::StrCat(
        one.text, " is an array; specify one of its tasks, such as ", one.text, "[", first, "]"));
  }
  return one;
}

}  // namespace xce::cli
