#include "cli/repl/repl.h"

#include <unistd.h>
#include <xce/errnox.h>

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "common/base/host_port.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "libxce/client/operations.h"
#include "model/json/json.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "submission/inheritance/inheritance.h"

namespace xce::cli {
namespace {

constexpr size_t kShown = 50;  // items on a line of answer

constexpr char kHelp[] =
    "ok commands:\n"
    "  set masters HOST:PORT,...   the controllers to try\n"
    "  set timeout MS              timeout for each call\n"
    "  hello                       show which controller responds\n"
    "  joblist [STATE,...]         list jobs by ID\n"
    "  jobinfo ID                  show a job\n"
    "  jobsub [NAME] -- COMMAND... submit a command\n"
    "  jobctrl ACTION ID...        kill suspend resume hold release requeue\n"
    "  workerlist, queuelist       hosts, queues\n"
    "  clusterconf, clusterstatus  the controllers\n"
    "  stats                       show the client library's counters\n"
    "  help, quit";

// In the order of JobAction.
constexpr const char* kActions[] = {"kill", "suspend", "resume", "hold", "release", "requeue"};

absl::Status invalid(const std::string& text) {
  return absl::InvalidArgumentError(absl::StrCat("EINVAL: ", text));
}

absl::Status error_of(int rc) {
  xce_error_t last{};
  xcecli_last_error(&last);
  const bool about_this = last.status == rc && last.message[0] != '\0';
  return absl::UnknownError(
      absl::StrCat(xce_errname(rc), ": ", about_this ? last.message : xce_strerror(rc),
                   last.job != 0 ? absl::StrCat(" (job ", last.job, ")") : ""));
}

// What `xce --json` shows of these.
template <typename T>
std::string json_of_all(const std::vector<T>& items) {
  Json out = Json::array();
  for (const T& item : items) out.push_back(json_of(item));
  return json_text(out);
}

}  // namespace

void Repl::disconnect() {
  if (ctx_ == nullptr) return;
  xcecli_stop(ctx_);
  xcecli_ctx_free(ctx_);
  ctx_ = nullptr;
}

template <typename Op>
absl::StatusOr<int> Repl::call(const Op& op) {
  if (ctx_ == nullptr) {
    const auto config = client::config_of(settings_);
    if (!config.ok())
      return invalid(
          absl::StrCat(std::string(config.status().message()), "; set masters host:port,..."));
    int rc = xcecli_ctx_init(&ctx_, &*config);
    if (rc < 0) ctx_ = nullptr;
    if (rc >= 0) rc = xcecli_start(ctx_);  // the context can be used even if this fails
    if (rc < 0) return error_of(rc);
  }
  const int rc = op(ctx_);
  if (rc < 0) return error_of(rc);
  return rc;
}

template <typename T, typename Read>
absl::StatusOr<T> Repl::read(const Read& read) {
  T value;
  RETURN_IF_ERROR(call([&](xcecli_ctx_t ctx) { return read(ctx, &value); }).status());
  return value;
}

Repl::Answer Repl::execute(const std::string& line) {
  const auto words = split_words(line);
  if (words.ok() && words->empty()) return {true, "", false};
  if (words.ok() && (*words)[0] == "help") return {true, kHelp, false};
  if (words.ok() && ((*words)[0] == "quit" || (*words)[0] == "exit")) return {true, "ok", true};
  const Reply reply = words.ok() ? run(*words) : invalid(std::string(words.status().message()));
  if (reply.ok()) return {true, printable("ok " + *reply), false};
  return {false, printable(absl::StrCat("error ", std::string(reply.status().message()))), false};
}

Repl::Reply Repl::run(const Words& words) {
  const std::string& command = words[0];
  if (command == "set") return set(words);
  if (command == "hello") return hello();
  if (command == "joblist") return joblist(words);
  if (command == "jobinfo") return jobinfo(words);
  if (command == "jobsub") return jobsub(words);
  if (command == "jobctrl") return jobctrl(words);
  if (command == "clusterconf") return clusterconf();
  if (command == "clusterstatus") {
    ASSIGN_OR_RETURN(const auto status, read<ClusterStatus>(client::cluster_status));
    return json_text(json_of(status));
  }
  if (command == "workerlist") {
    ASSIGN_OR_RETURN(const auto hosts, read<std::vector<Host>>(client::hosts));
    return json_of_all(hosts);
  }
  if (command == "queuelist") {
    ASSIGN_OR_RETURN(const auto queues, read<std::vector<Queue>>(client::queues));
    return json_of_all(queues);
  }
  if (command == "stats") {
    std::string text(8192, '\0');
    RETURN_IF_ERROR(call([&](xcecli_ctx_t ctx) {
                      return xcecli_stats_json(ctx, text.data(), text.size());
                    }).status());
    text.resize(text.find('\0'));
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
  }
  return invalid(absl::StrCat("unknown command '", command, "'; type 'help' for a list"));
}

Repl::Reply Repl::set(const Words& words) {
  if (words.size() == 3 && words[1] == "masters") {
    client::Settings settings = settings_;
    settings.peers = words[2];
    const auto config = client::config_of(settings);
    if (!config.ok()) return invalid(std::string(config.status().message()));
    disconnect();
    settings_ = std::move(settings);
    return absl::StrCat("masters=", config->nmasters);
  }
  if (words.size() == 3 && words[1] == "timeout") {
    const auto ms = parse_number(words[2], 1, 1000000000);
    if (!ms.ok()) return invalid(std::string(ms.status().message()));
    settings_.call_deadline_ms = static_cast<int>(*ms);
    if (ctx_ != nullptr) xcecli_set_deadline(ctx_, settings_.call_deadline_ms);
    return absl::StrCat("timeout=", *ms);
  }
  return invalid("usage: set masters HOST:PORT,... or set timeout MS");
}

Repl::Reply Repl::hello() {
  ASSIGN_OR_RETURN(const auto reply, read<xce_hello_t>(xcecli_hello));
  char master[XCE_MAXHOSTNAME_LEN + 8] = "";
  xcecli_current_master(ctx_, master, sizeof(master));
  return absl::StrCat("node=", reply.node_id, " master=", master, " term=", reply.term,
                      " applied=", reply.applied,
                      " version=", reply.version == nullptr ? "" : reply.version);
}

Repl::Reply Repl::joblist(const Words& words) {
  JobFilter filter;
  if (words.size() > 1) {
    const auto states = parse_states(words[1]);
    if (!states.ok()) return invalid(std::string(states.status().message()));
    filter.states = *states;
  }
  uint64_t jobs = 0;
  std::string shown;  // the first of them
  do {
    ASSIGN_OR_RETURN(const auto page,
                     read<client::JobPage>([&](xcecli_ctx_t ctx, client::JobPage* out) {
                       return client::jobs(ctx, filter, out);
                     }));
    for (const Job& job : page.jobs)
      if (++jobs <= kShown) absl::StrAppend(&shown, " ", id_of(job), ":", name_of(job.state));
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return absl::StrCat("jobs=", jobs, shown, jobs > kShown ? " ..." : "");
}

Repl::Reply Repl::jobinfo(const Words& words) {
  const auto ref = parse_job_ref(words.size() == 2 ? words[1] : "");
  if (!ref.ok() || ref->indices.has_value()) return invalid("usage: jobinfo ID");
  ASSIGN_OR_RETURN(const auto page,
                   read<client::JobPage>([&](xcecli_ctx_t ctx, client::JobPage* out) {
                     return client::job(ctx, ref->id, out);
                   }));
  if (page.jobs.empty()) return error_of(-E_XCE_NOENT);
  return json_text(json_of(page.jobs[0], true));
}

Repl::Reply Repl::jobsub(const Words& words) {
  const auto dashes = std::find(words.begin(), words.end(), "--");
  if (dashes == words.end() || dashes + 1 == words.end() || dashes - words.begin() > 2)
    return invalid("usage: jobsub [NAME] -- COMMAND...");
  ASSIGN_OR_RETURN(const Inheritance own, own_inheritance());
  JobSpec spec;
  spec.name = dashes - words.begin() == 2 ? words[1] : *(dashes + 1);
  spec.body = std::make_shared<const JobBody>(JobBody{"", Words(dashes + 1, words.end()), {}});
  inherit(own, &spec);
  ASSIGN_OR_RETURN(const auto made, read<Result>([&](xcecli_ctx_t ctx, Result* out) {
                     return client::write(ctx, spec, out);
                   }));
  return absl::StrCat("job=", made.job, " count=", made.count, made.existing ? " existing" : "");
}

Repl::Reply Repl::jobctrl(const Words& words) {
  const auto action = words.size() < 3
                          ? std::end(kActions)
                          : std::find(std::begin(kActions), std::end(kActions), words[1]);
  if (action == std::end(kActions))
    return invalid("usage: jobctrl kill|suspend|resume|hold|release|requeue ID...");
  JobControl control;
  control.action = static_cast<JobAction>(action - std::begin(kActions));
  for (size_t i = 2; i < words.size(); ++i) {
    const auto ref = parse_job_ref(words[i]);
    if (!ref.ok() || ref->indices.has_value())
      return invalid(absl::StrCat("'", words[i], "' is not a job ID"));
    control.ids.push_back(ref->id);
  }
  ASSIGN_OR_RETURN(const auto changed,
                   call([&](xcecli_ctx_t ctx) { return client::write(ctx, control); }));
  return absl::StrCat("changed=", changed);
}

Repl::Reply Repl::clusterconf() {
  ASSIGN_OR_RETURN(const auto conf, read<ClusterConf>(client::cluster_conf));
  std::string out = absl::StrCat("heartbeat_ms=", conf.heartbeat_ms,
                                 " election_timeout_ms=", conf.election_timeout_ms);
  for (const NodeStatus& node : conf.nodes)
    absl::StrAppend(&out, " ", node.id, "=", address_text(node.host, node.port));
  return out;
}

}  // namespace xce::cli
