#include "cli/commands/import/worker_import.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/commands/import/node_shape.h"
#include "cli/commands/import/slurm_syntax.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

bool names_cpus(const std::vector<Setting>& settings) {
  constexpr const char* kKeys[] = {"CPUs", "Procs", "Sockets", "SocketsPerBoard", "CoresPerSocket"};
  return std::any_of(std::begin(kKeys), std::end(kKeys),
                     [&](const char* key) { return !value_of(settings, key).empty(); });
}

// A node without GPUs in Slurm must not offer those that its worker finds.
std::string gres_of_worker(const std::vector<Setting>& settings) {
  std::vector<std::string> gres = split_commas(value_of(settings, "Gres"));
  const auto is_gpu = [](const std::string& one) {
    return one == "gpu" || absl::StartsWith(one, "gpu:");
  };
  if (std::none_of(gres.begin(), gres.end(), is_gpu)) gres.emplace_back("gpu:0");
  return absl::StrJoin(gres, ",");
}

// In "NAME:root:leaf", the name is that of a topology.
std::string location_of_worker(const std::vector<Setting>& settings) {
  std::string place = value_of(settings, "Topology");
  place = place.substr(0, place.find(','));
  return absl::StrReplaceAll(place.substr(place.find(':') + 1), {{":", "/"}});
}

std::string worker_table_line(const std::string& key, const std::string& value) {
  if (key == "cpus" || key == "memory_mb") return absl::StrCat(key, " = ", value, "\n");
  return absl::StrCat(key, " = \"", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}}),
                      "\"\n");
}

}  // namespace

void WorkerImport::take_nodes(const std::string& nodes, const std::string& line,
                              const std::vector<Setting>& settings) {
  ImportReport about_pools;
  const absl::StatusOr<Pool> shape = node_shape(settings, &about_pools);
  if (!shape.ok())
    return report_->add(ImportReport::kMissing, line, std::string(shape.status().message()));
  Nodes& taken = nodes_.emplace_back(Nodes{nodes, {}});
  std::string flags;
  const auto add = [&](const std::string& key, const std::string& value) {
    if (value.empty()) return;
    taken.settings.push_back({key, value});
    absl::StrAppend(&flags, " --", absl::StrReplaceAll(key, {{"_", "-"}}), " ", value);
  };
  if (names_cpus(settings) && shape->cpus != 0) add("cpus", absl::StrCat(shape->cpus));
  if (shape->memory_mb != 0) add("memory_mb", absl::StrCat(shape->memory_mb));
  add("features", value_of(settings, "Feature"));
  add("location", location_of_worker(settings));
  add("gres", gres_of_worker(settings));
  report_->add(ImportReport::kByHand, line,
               absl::StrCat("on each host, run: xcecd", flags, "; or use --worker-settings"));
}

void WorkerImport::take_gres(const std::string& line, const std::vector<Setting>& settings) {
  const std::string files = value_of(settings, "File");
  const bool is_gpu = same_word(value_of(settings, "Name"), "gpu");
  if (is_gpu && !files.empty()) {
    gpu_files_.push_back({value_of(settings, "NodeName"), files});
    report_->add(ImportReport::kByHand, line,
                 absl::StrCat("add to the worker's list: xcecd --gpu-devices '", files,
                              "'; or use --worker-settings"));
  } else if (!files.empty() || !value_of(settings, "MultipleFiles").empty()) {
    report_->add(ImportReport::kMissing, line,
                 "XCE offers the node's Gres, but does not tie it to these files");
  } else {
    report_->add(ImportReport::kNoEffect, line, "the worker offers the Gres of its NodeName line");
  }
}

absl::StatusOr<std::map<std::string, std::string>> WorkerImport::tables() const {
  std::vector<HostNames> owners;  // of gpu_files_
  for (const GpuFiles& gpus : gpu_files_) {
    ASSIGN_OR_RETURN(owners.emplace_back(), HostNames::parse(gpus.nodes));
  }
  std::map<std::string, std::string> tables;
  for (const Nodes& nodes : nodes_) {
    ASSIGN_OR_RETURN(const HostNames names, HostNames::parse(nodes.names));
    for (const std::string& host : names.expand(kMaxImportedWorkers + 1)) {
      if (tables.size() == kMaxImportedWorkers)
        return absl::InvalidArgumentError(
            absl::StrCat("there are more than ", kMaxImportedWorkers, " nodes"));
      if (absl::StrContains(host, '/'))
        return absl::InvalidArgumentError("invalid node name " + host);
      std::string table = "[worker]\n" + worker_table_line("name", host);
      for (const Setting& one : nodes.settings) table += worker_table_line(one.key, one.value);
      std::vector<std::string> files;
      for (size_t i = 0; i < owners.size(); ++i)
        if (owners[i].empty() || owners[i].contains(host)) files.push_back(gpu_files_[i].files);
      if (!files.empty()) table += worker_table_line("gpu_devices", absl::StrJoin(files, ","));
      tables[host] = std::move(table);
    }
  }
  return tables;
}

}  // namespace xce::cli
