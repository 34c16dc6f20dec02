#include "cli/commands/import/node_shape.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/import/slurm_syntax.h"
#include "common/base/status_macros.h"
#include "model/configuration/pool_rules.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

absl::StatusOr<int64_t> node_number(const std::vector<Setting>& settings, const char* key,
                                    int64_t otherwise, int64_t most = 1 << 14) {
  const std::string text = value_of(settings, key);
  if (text.empty()) return otherwise;
  absl::StatusOr<int64_t> number = parse_number(text, 0, most);
  if (number.ok()) return number;
  return absl::InvalidArgumentError(absl::StrCat(key, ": ", number.status().message()));
}

absl::StatusOr<uint32_t> node_cpus(const std::vector<Setting>& settings) {
  ASSIGN_OR_RETURN(const int64_t boards, node_number(settings, "Boards", 1));
  ASSIGN_OR_RETURN(const int64_t per_board, node_number(settings, "SocketsPerBoard", 1));
  ASSIGN_OR_RETURN(const int64_t sockets, node_number(settings, "Sockets", boards * per_board));
  ASSIGN_OR_RETURN(const int64_t cores, node_number(settings, "CoresPerSocket", 1));
  ASSIGN_OR_RETURN(const int64_t threads, node_number(settings, "ThreadsPerCore", 1));
  ASSIGN_OR_RETURN(const int64_t procs, node_number(settings, "Procs", sockets * cores * threads));
  ASSIGN_OR_RETURN(const int64_t cpus, node_number(settings, "CPUs", procs));
  ASSIGN_OR_RETURN(const int64_t reserved_cores, node_number(settings, "CoreSpecCount", 0));
  const int64_t per_core = cpus == sockets * cores ? 1 : threads;
  return std::clamp<int64_t>(cpus - reserved_cores * per_core, 0, UINT32_MAX);
}

// "gpu:a100:8". Slurm also allows counts such as 4G, and resources that jobs do not consume.
bool add_node_gres(const std::string& text, Pool* shape) {
  const auto parsed = parse_gres(text);
  if (!parsed.ok()) return false;
  const auto& [name, count] = parsed->front();
  const size_t colon = name.find(':');
  const std::string type = colon == std::string::npos ? "" : name.substr(colon + 1);
  const bool is_size = name == text && !type.empty() && absl::ascii_isdigit(type[0]);
  if (is_size || type == "no_consume") return false;
  shape->gres.emplace_back().name = name;
  shape->gres.back().count = count;
  return true;
}

bool is_valid_shape(Pool shape) {
  shape.name = shape.provider = "any";
  shape.cpus = 1;
  return check_pool(shape).empty();
}

}  // namespace

bool counts_threads_as_cpus(const std::vector<Setting>& settings) {
  const auto number = [&settings](const char* key, int64_t otherwise) {
    return node_number(settings, key, otherwise).value_or(otherwise);
  };
  const int64_t sockets = number("Sockets", number("Boards", 1) * number("SocketsPerBoard", 1));
  const int64_t cores = sockets * number("CoresPerSocket", 1);
  return number("ThreadsPerCore", 1) > 1 && number("CPUs", number("Procs", 0)) != cores;
}

absl::StatusOr<Pool> node_shape(const std::vector<Setting>& settings, ImportReport* report) {
  Pool shape;
  ASSIGN_OR_RETURN(shape.cpus, node_cpus(settings));
  ASSIGN_OR_RETURN(const int64_t memory_mb, node_number(settings, "RealMemory", 0, UINT32_MAX));
  ASSIGN_OR_RETURN(const int64_t reserved_mb, node_number(settings, "MemSpecLimit", 0, UINT32_MAX));
  shape.memory_mb = std::max<int64_t>(memory_mb - reserved_mb, 0);
  const auto add_each = [&](const char* key, const auto& add) {
    std::vector<std::string> items = split_commas(value_of(settings, key));
    std::sort(items.begin(), items.end());  // so that equal shapes compare equal
    for (const std::string& item : items) {
      if (Pool wider = shape; add(item, &wider) && is_valid_shape(wider))
        shape = std::move(wider);
      else
        report->add(ImportReport::kMissing, absl::StrCat(key, "=", item),
                    "left out of the pool's shape, so no host is started for a job that needs it");
    }
  };
  add_each("Gres", add_node_gres);
  add_each("Feature", [](const std::string& feature, Pool* to) {
    to->features.push_back(feature);
    return true;
  });
  return shape;
}

}  // namespace xce::cli
