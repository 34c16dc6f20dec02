#include "cli/commands/setup/cmd_pki_replace.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/setup/record_exchange.h"
#include "model/tls/replacement.h"

namespace xce::cli {
namespace {

struct ReplaceOptions {
  std::string dir, step;
  bool force = false;
};

struct StageWords {
  const char *name, *next_step, *state;
};

// By net::Stage.
constexpr StageWords kStageWords[] = {
    {"none", "begin", "No replacement is in progress."},
    {"begun", "switch", "Both authorities are trusted, and the old one signs."},
    {"switched", "finish", "Both authorities are trusted, and the new one signs."}};

// A pool's host keeps the ca.crt and the certificate of the scheduler that has started it, unless
// it has a certificate of its own.
absl::Status add_older_pool_hosts(const Context& context, net::Progress* progress) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  for (const Host& host : hosts) {
    const Instance& instance = host.instance_of_pool.get();
    if (!instance.key.empty() && !instance.stopping() &&
        instance.requested_ms / 1000 <= progress->schedulers_followed_s &&
        progress->followed.count(net::to_string({Role::kWorker, host.attrs.name})) == 0)
      progress->lagging.insert("pool host " + host.attrs.name);
  }
  return absl::OkStatus();
}

// Pool hosts are looked for last, because the schedulers start such hosts until they have followed.
absl::StatusOr<net::Progress> progress_of(const Context& context, const ReplaceOptions& options) {
  ASSIGN_OR_RETURN(net::Progress progress, net::pki_progress(options.dir));
  if (!progress.lagging.empty() || progress.schedulers_followed_s == 0 || options.force)
    return progress;
  const absl::Status status = add_older_pool_hosts(context, &progress);
  if (status.ok()) return progress;
  return absl::Status(
      status.code(),
      absl::StrCat("cannot check the hosts of pools, which --force skips: ", status.message()));
}

std::string waiting_text(const net::Progress& progress) {
  return absl::StrCat(
      "These have not followed the last step: ", absl::StrJoin(progress.lagging, ", "),
      ". Machines follow within an hour, or when you run 'xce pki renew' on them. Issue a user's "
      "certificate again, revoke one that is unused, and stop a pool host with 'xce pool stop'.");
}

// An old copy of the directory would not wait for the holders of later certificates.
absl::Status learn_holders(const Context& context, const ReplaceOptions& options) {
  if (!is_cluster_authority(context.connection, options.dir)) return absl::OkStatus();
  const absl::Status status = exchange_records(context.connection, options.dir);
  const bool can_lock_out = options.step == "switch" || options.step == "finish";
  if (status.ok() || options.force || !can_lock_out) return absl::OkStatus();
  return absl::Status(
      status.code(),
      absl::StrCat("cannot check the controllers' records of certificates, which --force skips: ",
                   status.message()));
}

absl::Status take_replacement_step(const Context& context, const ReplaceOptions& options) {
  if (options.step == "begin") return net::pki_begin_replacement(options.dir);
  const char* const next_step =
      kStageWords[static_cast<int>(net::pki_stage(options.dir))].next_step;
  if (options.step == next_step && !options.force) {
    ASSIGN_OR_RETURN(const net::Progress progress, progress_of(context, options));
    if (!progress.lagging.empty())
      return absl::FailedPreconditionError(
          absl::StrCat("nothing was changed. ", waiting_text(progress),
                       " With --force, they lose access to the cluster."));
  }
  return options.step == "switch" ? net::pki_switch_authority(options.dir)
                                  : net::pki_finish_replacement(options.dir);
}

absl::StatusOr<int> run_pki_replace(const Context& context, const ReplaceOptions& options) {
  if (options.force && options.step != "switch" && options.step != "finish")
    return absl::InvalidArgumentError("--force applies only to the steps 'switch' and 'finish'");
  RETURN_IF_ERROR(learn_holders(context, options));
  if (!options.step.empty()) RETURN_IF_ERROR(take_replacement_step(context, options));
  if (options.step == "finish" && is_cluster_authority(context.connection, options.dir))
    exchange_records(context.connection, options.dir).IgnoreError();  // so does xce-certificates
  ASSIGN_OR_RETURN(const net::Progress progress, progress_of(context, options));
  const StageWords& words = kStageWords[static_cast<int>(progress.stage)];
  if (context.json)
    print_json(Json{{"stage", words.name}, {"waiting_for", progress.lagging}});
  else if (options.step == "finish")
    print(
        absl::StrCat("The old authority is revoked. To apply that now, run 'xce pki renew' on "
                     "each controller. Give the new ca.crt to users and machines that do not renew "
                     "their own. Back up ",
                     options.dir, " again.\n"));
  else
    print(absl::StrCat(words.state, "\n",
                       progress.lagging.empty() ? "" : waiting_text(progress) + "\n",
                       "Next step: xce pki replace ", options.dir, " ", words.next_step, "\n"));
  return kOk;
}

}  // namespace

void register_pki_replace(Registry* registry, CLI::App* pki) {
  auto [replace, options] = registry->add_with<ReplaceOptions>(
      "replace", "replace the certificate authority while the cluster runs",
      "  xce pki replace /etc/xce/authority begin     trust a new authority as well\n"
      "  xce pki replace /etc/xce/authority switch    renew all certificates with the new one\n"
      "  xce pki replace /etc/xce/authority finish    revoke the old one\n"
      "  xce pki replace /etc/xce/authority           show who has not followed the last step",
      run_pki_replace, pki);
  replace.app->add_option("DIR", options.dir, "directory of the certificate authority")->required();
  const auto check_step = [](const std::string& step) -> std::string {
    for (const StageWords& words : kStageWords)
      if (step == words.next_step) return "";
    return "must be begin, switch or finish";
  };
  replace.app->add_option("STEP", options.step, "begin, switch or finish")->check(check_step);
  replace.app->add_flag("--force", options.force,
                        "take the step although some holders of certificates have not followed");
}

}  // namespace xce::cli
