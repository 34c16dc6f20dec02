// xce import: the queues, licences and accounts of a Slurm cluster.

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/import/acceptance.h"
#include "cli/commands/import/installed_slurm.h"
#include "cli/commands/import/slurm_import.h"
#include "cli/commands/topology/full_names.h"
#include "cli/commands/topology/topology_file.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "libxce/client/operations.h"
#include "model/configuration/scheduling.h"
#include "model/text/plain_text.h"
#include "model/text/words.h"
#include "model/types/cluster_name.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxConfigBytes = size_t{64} << 20;

struct ImportOptions {
  SlurmImport::Files files;
  std::string worker_settings, slurm_release;
  std::vector<std::string> accepted;
  bool apply = false, accept_wider = false;
};

absl::StatusOr<std::string> read_file(const std::string& path) {
  absl::StatusOr<std::string> text = read_whole_file(path, kMaxConfigBytes);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  if (text->find('\0') != std::string::npos)
    return absl::InvalidArgumentError(path + " is not UTF-8 or ASCII text; save it as UTF-8");
  return plain_text(path, *text);
}

const char* word_of(ImportReport::Fate fate) {
  constexpr const char* kWords[] = {"made", "by hand", "missing", "no effect"};  // by Fate
  return kWords[fate];
}

void show(const Context& context, const SlurmImport& import) {
  if (context.json) {
    Json rows = Json::array();
    for (const ImportReport::Row& row : import.report().rows)
      rows.push_back(Json{{"fate", word_of(row.fate)},
                          {"where", row.where},
                          {"slurm", row.slurm},
                          {"xce", row.xce},
                          {"harmful", row.harmful}});
    return print_json(Json{{"import", rows}});
  }
  constexpr struct {
    ImportReport::Fate fate;
    const char* title;
  } kParts[] = {{ImportReport::kMade, "IMPORTED AS"},
                {ImportReport::kByHand, "MANUAL STEP"},
                {ImportReport::kMissing, "NOT SUPPORTED"},
                {ImportReport::kNoEffect, "NO EFFECT"}};
  const auto print_table = [&import](const char* title, const auto& has_row) {
    Table table({{"WHERE"}, {"SLURM", Align::kLeft, 60}, {title}});
    for (const ImportReport::Row& row : import.report().rows)
      if (has_row(row)) table.add_row({row.where, row.slurm, row.xce});
    if (table.rows() != 0) print(table.render(terminal_width(), use_colour()) + "\n");
  };
  print_table("CAN END, REFUSE OR CHANGE JOBS",
              [](const ImportReport::Row& row) { return row.harmful; });
  for (const auto& part : kParts)
    print_table(part.title, [&part](const ImportReport::Row& row) {
      return !row.harmful && row.fate == part.fate;
    });
}

// A repeated import keeps the settings that slurm.conf cannot have.
void keep_own_pool_settings(const std::vector<Policy>& stored, Policy* imported) {
  if (imported->kind != PolicyKind::kPool) return;
  Pool pool = imported->pool;
  for (const Policy& old : stored) {
    if (old.pool->name != pool.name) continue;
    pool.price_micros = old.pool->price_micros;
    pool.min_hosts = std::min(old.pool->min_hosts, pool.max_hosts);
    pool.list_delay_s = old.pool->list_delay_s;
    if (pool.memory_mb == 0) pool.memory_mb = old.pool->memory_mb;
  }
  imported->pool = std::move(pool);
}

// An account that exists gets the imported coordinators in addition to its own.
void add_to_own_coordinators(const std::vector<Policy>& stored, PolicyControl* control) {
  Association& of = control->policy.association;
  if (of.coordinators.empty()) return;
  control->with_resource_limits = true;
  std::set<std::string> names(of.coordinators.begin(), of.coordinators.end());
  for (const Policy& policy : stored) {
    const Association& old = policy.association;
    if (old.account != of.account || !old.user.empty()) continue;
    of.max_gres = old.max_gres;
    of.guaranteed_gres = old.guaranteed_gres;
    names.insert(old.coordinators.begin(), old.coordinators.end());
  }
  of.coordinators.assign(names.begin(), names.end());
}

// Weights name their hosts as racks do.
void use_full_names(const std::vector<Host>& hosts, ConfigChange* change) {
  Topology lists;
  for (const HostWeight& weight : change->put.host_weights)
    lists.racks.emplace_back().hosts = weight.hosts;
  lists = with_full_host_names(std::move(lists), hosts);
  std::vector<HostWeight> weights = change->put.host_weights;
  for (size_t i = 0; i < weights.size(); ++i) weights[i].hosts = lists.racks[i].hosts;
  change->put.host_weights = std::move(weights);
}

absl::StatusOr<int> apply(const Context& context, SlurmImport& import) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  std::set<std::string> queues, policies;
  ASSIGN_OR_RETURN(const auto all_queues,
                   session->read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : all_queues) queues.insert(queue.name);
  ASSIGN_OR_RETURN(const auto all_policies,
                   session->read<std::vector<Policy>>("cannot list accounts", client::policies));
  for (const Policy& policy : all_policies) policies.insert(key_of(policy));
  ASSIGN_OR_RETURN(const auto hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  import.keep_default_tier(all_queues);
  std::vector<SlurmImport::Change> changes = import.changes(queues, policies);
  const slurm::Release current = slurm::release_of_setting(session->slurm_release());
  if (!import.release().empty() && import.release() != slurm::release_name(current)) {
    ConfigChange change;
    change.put.slurm_release = import.release();
    changes.push_back({"the Slurm release", change});
  }
  if (const std::string& name = import.cluster_name();
      is_cluster_name(name) && name != cluster_name_of(client::cluster_name(session->ctx()))) {
    ConfigChange change;
    change.put.cluster_name = name;
    changes.push_back({"the cluster's name", change});
  }
  if (const Scheduling stored = scheduling_in(all_policies),
      imported = import.priorities().applied_to(stored);
      !are_same(stored, imported)) {
    ConfigChange change;
    change.put.scheduling = imported;
    changes.push_back({"the scheduling settings", change});
  }
  const SettingsReview review(*session, /*quiet=*/false);
  absl::Status last;
  size_t done = 0;
  for (SlurmImport::Change& change : changes) {
    if (change.needs_earlier && !last.ok()) {
      complain(absl::StrCat(change.name, " is unchanged, because an earlier change has failed"));
      continue;
    }
    if (auto* const control = std::get_if<PolicyControl>(&change.op)) {
      Policy& policy = control->policy;
      keep_own_pool_settings(all_policies, &policy);
      add_to_own_coordinators(all_policies, control);
      if (policy.kind == PolicyKind::kTopology)
        policy.topology = with_full_host_names(policy.topology.get(), hosts);
    }
    if (auto* const config = std::get_if<ConfigChange>(&change.op)) use_full_names(hosts, config);
    const absl::Status status = session->write("cannot import " + change.name, change.op).status();
    if (status.ok()) {
      ++done;
      continue;
    }
    keep_failure(status, &last);
    if (absl::IsUnavailable(status) || absl::IsUnknown(status)) break;
  }
  if (!context.json) print(absl::StrCat("Imported ", count_words(done, "item", "items"), "\n"));
  if (!last.ok()) return last;
  review.report();
  return kOk;
}

// Slurm looks for its topology beside slurm.conf, and prefers topology.yaml.
void read_topology(const std::string& conf, SlurmImport* import) {
  const std::string directory = conf.substr(0, conf.rfind('/') + 1);
  std::error_code ignored;
  const bool has_yaml = std::filesystem::exists(directory + "topology.yaml", ignored);
  if (!has_yaml && !import->has_topology_plugin()) return;
  const std::string path = directory + (has_yaml ? "topology.yaml" : "topology.conf");
  const absl::StatusOr<std::string> text = read_file(path);
  import->take_topology(path, text.ok() ? read_topology_file(*text) : text.status());
}

absl::Status find_site_release(const std::string& given, SlurmImport* import) {
  if (!given.empty()) {
    RETURN_IF_ERROR(slurm::release_named(given).status());
    import->take_release("--slurm-release", given, given);
  } else if (const std::optional<SiteRelease> found = find_installed_slurm()) {
    import->take_release(found->source, found->version, slurm::release_name(found->release));
  } else {
    import->take_release("this machine", "", "");
  }
  return absl::OkStatus();
}

absl::Status write_worker_settings(const std::string& directory, const WorkerImport& workers) {
  ASSIGN_OR_RETURN(const auto tables, workers.tables());
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error)
    return absl::InvalidArgumentError(
        absl::StrCat("cannot create ", directory, ": ", error.message()));
  for (const auto& [host, table] : tables)
    RETURN_IF_ERROR(write_new_file(absl::StrCat(directory, "/", host, ".toml"), table, 0644));
  complain(absl::StrCat("wrote ", count_words(tables.size(), "file", "files"), " to ", directory,
                        "; add each host's settings to the [worker] table of its xce.toml"));
  return absl::OkStatus();
}

absl::StatusOr<int> run_import(const Context& context, const ImportOptions& options) {
  SlurmImport import(options.accept_wider);
  RETURN_IF_ERROR(find_site_release(options.slurm_release, &import));
  RETURN_IF_ERROR(import.read(options.files, read_file));
  read_topology(options.files.conf, &import);
  show(context, import);
  for (const std::string& warning : import.report().warnings)
    complain("warning: " + printable(warning));
  if (!options.files.accounts.empty())
    complain("slurmdbd.conf is not read; if it has PrivateData, use 'xce cluster privacy'");
  if (import.report().any_closed)
    complain(
        "some queues, accounts or QOS will refuse all jobs, because XCE cannot enforce their "
        "restrictions; to drop those restrictions instead, use --accept-wider");
  if (options.apply) RETURN_IF_ERROR(check_accepted(import.report(), options.accepted));
  if (!options.worker_settings.empty())
    RETURN_IF_ERROR(write_worker_settings(options.worker_settings, import.workers()));
  if (options.apply) return apply(context, import);
  if (!context.json)
    print(
        "Nothing has been changed; run again with --apply to import the items under IMPORTED "
        "AS.\n");
  return kOk;
}

}  // namespace

void register_import(Registry* registry) {
  auto [command, options] = registry->add_with<ImportOptions>(
      "import", "preview or import a Slurm cluster's configuration; for only its racks, see 'xce topology import'",
      "  xce import /etc/slurm/slurm.conf            changes nothing\n"
      "  sacctmgr dump CLUSTER file=accounts\n"
      "  sacctmgr -P show qos > qos\n"
      "  xce import slurm.conf --accounts accounts --qos qos --apply\n"
      "See docs/slurm/migration.md for details.",
      run_import);
  CLI::App* const app = command.app;
  app->add_option("FILE", options.files.conf, "slurm.conf")->required();
  app->add_option("--gres", options.files.gres, "gres.conf")->type_name("FILE");
  app->add_option("--accounts", options.files.accounts, "file written by 'sacctmgr dump'")
      ->type_name("FILE");
  app->add_option("--qos", options.files.qos, "output of 'sacctmgr -P show qos'")
      ->type_name("FILE");
  app->add_option(
         "--worker-settings", options.worker_settings,
         "write each node's CPUs, memory, GPUs and features to DIR/NODE.toml, also without --apply")
      ->type_name("DIR");
  app->add_option("--slurm-release", options.slurm_release,
                  "release for the Slurm commands to imitate, such as 24.11 (default: that of the "
                  "Slurm on this machine)")
      ->type_name("RELEASE");
  app->add_option("--accept", options.accepted,
                  "import although these settings, from the first table, change what jobs get")
      ->type_name("KEY,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  app->add_flag("--accept-wider", options.accept_wider,
                "drop restrictions that XCE cannot enforce (by default, the affected queue, "
                "account or QOS refuses all jobs)");
  app->add_flag("--apply", options.apply,
                "create the queues, licenses, accounts, roles and pools (administrators only)");
}

}  // namespace xce::cli
