// xce topology show|import|clear: which hosts are in which racks.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/topology/full_names.h"
#include "cli/commands/topology/topology_file.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "model/configuration/topology_check.h"
#include "model/text/plain_text.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

struct RackHosts {
  std::vector<std::string> joined, not_joined;
  size_t up = 0, idle = 0;
};
using Racks = std::map<std::string, RackHosts, NetworkOrder>;

Racks racks_of(std::vector<Host> hosts, const Topology& stored) {
  std::sort(hosts.begin(), hosts.end(), [](const Host& a, const Host& b) {
    return precedes_in_network(a.attrs.name, b.attrs.name);
  });
  Racks racks;
  std::set<std::string> joined;
  for (const Host& host : hosts) {
    RackHosts& rack = racks[host.location];
    (host.instance_of_pool->starting() ? rack.not_joined : rack.joined).push_back(host.attrs.name);
    rack.up += host.state == HostState::kUp ? 1 : 0;
    rack.idle += host.state == HostState::kUp && host.running_jobs == 0 ? 1 : 0;
    joined.insert(host.attrs.name);
  }
  for (const Rack& rack : stored.racks) {
    const HostNames names = HostNames::parse(rack.hosts).value_or(HostNames());
    for (std::string& name : names.expand(kMaxTopologyHosts))
      if (joined.count(name) == 0) racks[rack.location].not_joined.push_back(std::move(name));
  }
  return racks;
}

std::string block_sizes_line(const Topology& topology) {
  if (topology.block_sizes.empty()) return "";
  return absl::StrCat("Block sizes: ", absl::StrJoin(topology.block_sizes, ", "), "\n");
}

Json racks_json(const Racks& racks) {
  Json rows = Json::array();
  for (const auto& [location, rack] : racks)
    rows.push_back({{"location", location},
                    {"hosts", rack.joined},
                    {"up", rack.up},
                    {"idle", rack.idle},
                    {"not_joined", rack.not_joined}});
  return rows;
}

absl::StatusOr<int> run_show(const Context& context) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(auto hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  ASSIGN_OR_RETURN(const auto policies, session->read<std::vector<Policy>>(
                                            "cannot read the topology", client::policies));
  Topology stored;
  for (const Policy& policy : policies)
    if (policy.kind == PolicyKind::kTopology) stored = policy.topology.get();
  const Racks racks = racks_of(std::move(hosts), stored);
  if (context.json) {
    print_json(Json{{"racks", racks_json(racks)}, {"block_sizes", stored.block_sizes}});
    return kOk;
  }
  Table table(
      {{"LOCATION"}, {"UP", Align::kRight}, {"IDLE", Align::kRight}, {"HOSTS"}, {"NOT JOINED"}});
  for (const auto& [location, rack] : racks)
    table.add_row({location.empty() ? "(none)" : location, absl::StrCat(rack.up),
                   absl::StrCat(rack.idle), fold(rack.joined), fold(rack.not_joined)});
  print(table.render(terminal_width(), use_colour()) + block_sizes_line(stored));
  return kOk;
}

// An empty topology removes the stored one.
absl::Status store(Session& session, Topology topology) {
  Policy policy;
  policy.kind = PolicyKind::kTopology;
  policy.topology = std::move(topology);
  const bool remove = policy.topology.empty();
  const char* const what = remove ? "cannot clear the topology" : "cannot import the topology";
  const SettingsReview review(session, /*quiet=*/false);
  RETURN_IF_ERROR(session.write(what, PolicyControl{remove, std::move(policy)}).status());
  review.report();
  return absl::OkStatus();
}

struct TopologyImportOptions {
  std::string path, name;
  bool dry_run = false;
};

void show_import(const Context& context, const ImportedTopology& imported, bool applied) {
  const Topology& topology = imported.topology;
  Json rows = Json::array();
  Table table({{"LOCATION"}, {"HOSTS"}});
  for (const Rack& rack : topology.racks) {
    rows.push_back({{"location", rack.location}, {"hosts", rack.hosts}});
    table.add_row({rack.location, rack.hosts});
  }
  if (context.json) {
    print_json(Json{{"racks", rows},
                    {"block_sizes", topology.block_sizes},
                    {"warnings", imported.warnings},
                    {"applied", applied}});
    return;
  }
  print(absl::StrCat(table.render(terminal_width(), use_colour()), block_sizes_line(topology),
                     applied ? "Imported " : "Would import ",
                     count_words(topology.racks.size(), "rack", "racks"), "\n"));
  for (const std::string& warning : imported.warnings) complain("warning: " + printable(warning));
}

absl::StatusOr<int> run_import(const Context& context, const TopologyImportOptions& options) {
  const bool is_stdin = options.path == "-";
  const auto text = read_whole_file(is_stdin ? "/dev/stdin" : options.path, kMaxTopologyFileBytes);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  const std::string file = is_stdin ? "(standard input)" : options.path;
  ASSIGN_OR_RETURN(const std::string plain, plain_text(file, *text));
  absl::StatusOr<ImportedTopology> imported = read_topology_file(plain, options.name);
  if (!imported.ok())
    return absl::InvalidArgumentError(
        printable(absl::StrCat(file, ": ", imported.status().message())));
  if (!options.dry_run) {
    ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
    ASSIGN_OR_RETURN(const auto hosts,
                     session->read<std::vector<Host>>("cannot list hosts", client::hosts));
    imported->topology = with_full_host_names(std::move(imported->topology), hosts);
    RETURN_IF_ERROR(store(*session, imported->topology));
  }
  show_import(context, *imported, /*applied=*/!options.dry_run);
  return kOk;
}

absl::StatusOr<int> run_clear(const Context& context) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  RETURN_IF_ERROR(store(*session, {}));
  if (context.json)
    print_json(Json{{"cleared", true}});
  else
    print("Cleared the topology\n");
  return kOk;
}

}  // namespace

void register_topology(Registry* registry) {
  Command& topology =
      registry->add("topology", "manage the racks of the hosts: show, import, clear",
                    "  xce topology show\n"
                    "  xce topology import /etc/slurm/topology.conf\n"
                    "See docs/admin/topology.md for details.");
  topology.app->require_subcommand(1);
  registry->add("show", "list the racks and their hosts", "  xce topology show", topology.app).run =
      run_show;
  auto [import, options] = registry->add_with<TopologyImportOptions>(
      "import",
      "replace the topology with the one in a file (administrators only); for slurm.conf, see 'xce "
      "import'",
      "  xce topology import /etc/slurm/topology.yaml\n"
      "  ibnetdiscover | xce topology import - --dry-run",
      run_import, topology.app);
  import.app
      ->add_option("FILE", options.path,
                   "topology.conf, topology.yaml or the output of ibnetdiscover; - for standard "
                   "input")
      ->required();
  import.app->add_option("--name", options.name,
                         "topology to take from topology.yaml (default: the cluster's default)");
  import.app->add_flag("--dry-run", options.dry_run, "show the racks, but change nothing");
  registry
      ->add("clear", "remove the imported topology (administrators only)", "  xce topology clear",
            topology.app)
      .run = run_clear;
}

}  // namespace xce::cli
