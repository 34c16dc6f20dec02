#include "submission/slurm/sizes.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "model/text/list_limits.h"
#include "model/text/parse.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "submission/layout/binding.h"
#include "submission/layout/node_sizes.h"

namespace xce::slurm {
namespace {

using layout::Request;

// "2"; "1k" is 1024.
bool read_count(std::string text, uint32_t* to, uint32_t least) {
  const bool k = !text.empty() && absl::ascii_tolower(text.back()) == 'k';
  if (k) text.pop_back();
  if (!read_number(text, to, least) || (k && *to > 1U << 20)) return false;
  *to *= k ? 1024 : 1;
  return true;
}

bool read_node_range(const std::string& text, Request* request) {
  if (text.find_first_of(",:") != std::string::npos) return layout::read_node_sizes(text, request);
  request->drops_node_sizes = false;
  const size_t dash = text.find('-');
  if (!read_count(text.substr(0, dash), &request->min_nodes, 1)) return false;
  request->max_nodes = request->min_nodes;
  return dash == std::string::npos ||
         read_count(text.substr(dash + 1), &request->max_nodes, request->min_nodes);
}

// Keeps repetitions, which --distribution=arbitrary needs.
bool read_nodelist(const std::string& text, Request* request) {
  constexpr size_t kMostNames = layout::kMaxTasks / 10;
  request->nodelist.clear();
  uint64_t work = 0;
  int depth = 0;
  for (size_t begin = 0, end = 0; end <= text.size(); ++end) {
    if (end < text.size()) depth += text[end] == '[' ? 1 : text[end] == ']' ? -1 : 0;
    if (end < text.size() && (depth != 0 || (text[end] != ',' && text[end] != ' '))) continue;
    const auto names = HostNames::parse(text.substr(begin, end - begin));
    if (!names.ok() || (work += names->expansion_work(kMostNames + 1)) > 3 * kMostNames) {
      return false;
    }
    for (std::string& name : names->expand(kMostNames + 1)) {
      request->nodelist.push_back(std::move(name));
    }
    if (request->nodelist.size() > kMostNames) return false;
    begin = end + 1;
  }
  return true;
}

bool read_gpu_option(const std::string& text, std::optional<std::vector<Gres>>* to) {
  return read_resources(text, "gpu:", &to->emplace());
}

// "gpu:0.5" would otherwise ask for a GPU of the type "0.5".
bool asks_for_gpu_fraction(std::string_view option, const std::string& text) {
  for (const std::string& part : cli::split_commas(text)) {
    const bool is_gpu =
        option.rfind("gpus", 0) == 0 || (option == "gres" && absl::StartsWith(part, "gpu:"));
    const std::string count = part.substr(part.rfind(':') + 1);
    if (double value = 0;
        is_gpu && absl::StrContains(count, '.') && absl::SimpleAtod(count, &value))
      return true;
  }
  return false;
}

bool lists_resources(const std::string& option) {
  return option == "gres" || option == "licenses" || option == "tres-per-task" ||
         absl::StartsWith(option, "gpus");
}

// The last count of each resource applies, and 0 removes the resource.
void keep_last_counts(std::vector<Gres>* all) {
  std::set<std::string> seen;
  std::vector<Gres> kept;
  for (auto gres = all->rbegin(); gres != all->rend(); ++gres)
    if (seen.insert(gres->name).second && gres->count > 0) kept.push_back(*gres);
  all->assign(kept.rbegin(), kept.rend());
}

bool read_gres_option(const std::string& text, Request* request) {
  std::vector<Gres> all, gpus;
  if (!read_resources(text, "", &all)) return false;
  request->other_gres.clear();
  for (Gres& gres : all)
    (is_kind_of(gres.name, "gpu") ? gpus : request->other_gres).push_back(gres);
  const bool none = absl::EqualsIgnoreCase(text, "none") || absl::StrContains(text, "gpu");
  if (!gpus.empty() || none) request->gpus_per_node = std::move(gpus);
  return true;
}

// "cpu=4,gres/gpu=1"
bool read_tres_per_task(const std::string& text, Request* request) {
  for (const std::string& part : cli::split_commas(text)) {
    if (absl::StartsWith(part, "cpu=") || absl::StartsWith(part, "cpu:")) {
      if (!read_number(part.substr(4), &request->cpus_per_task)) return false;
      continue;
    }
    std::vector<Gres>& gpus = request->gpus_per_task.emplace();
    if (!absl::StartsWith(part, "gres/gpu") || !read_resources(part, "", &gpus)) return false;
  }
  return true;
}

bool read_size_option(const std::string& option, const std::string& text, Request* request) {
  static const auto* const numbers = new std::map<std::string, uint32_t Request::*>{
      {"ntasks", &Request::tasks},
      {"ntasks-per-node", &Request::tasks_per_node},
      {"ntasks-per-socket", &Request::tasks_per_socket},
      {"ntasks-per-gpu", &Request::tasks_per_gpu},
      {"cpus-per-task", &Request::cpus_per_task},
      {"cpus-per-gpu", &Request::cpus_per_gpu},
      {"mincpus", &Request::min_cpus}};
  static const auto* const flags = new std::map<std::string, bool Request::*>{
      {"overcommit", &Request::overcommit}, {"contiguous", &Request::contiguous},
      {"spread-job", &Request::spread},     {"use-min-nodes", &Request::use_min_nodes},
      {"exact", &Request::exact},           {"whole", &Request::whole},
      {"overlap", &Request::overlap},       {"pty", &Request::overlap}};
  static const auto* const memories =
      new std::map<std::string, Request::Memory>{{"mem", Request::kPerNode},
                                                 {"mem-per-cpu", Request::kPerCpu},
                                                 {"mem-per-gpu", Request::kPerGpu}};
  if (const auto it = numbers->find(option); it != numbers->end()) {
    return read_number(text, &(request->*it->second));
  }
  if (const auto it = flags->find(option); it != flags->end()) request->*it->second = true;
  if (const auto it = memories->find(option); it != memories->end()) {
    request->memory = it->second;
    return read_memory(text, &request->memory_mb);
  }
  if (option == "nodes") return read_node_range(text, request);
  if (option == "nodelist") return read_nodelist(text, request);
  if (option == "exclude") {
    request->exclude =
        absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(", "), absl::SkipEmpty()), ",");
  }
  if (option == "relative") return read_number(text, &request->relative.emplace(), 0);
  if (option == "gres") return read_gres_option(text, request);
  if (option == "gpus") return read_gpu_option(text, &request->gpus);
  if (option == "gpus-per-node") return read_gpu_option(text, &request->gpus_per_node);
  if (option == "gpus-per-task") return read_gpu_option(text, &request->gpus_per_task);
  if (option == "tres-per-task") return read_tres_per_task(text, request);
  if (option == "oversubscribe") request->exclusive = Request::kShared;
  const std::string word = absl::AsciiStrToLower(text);
  if (option == "exclusive") {
    const bool by_group = word == "user" || word == "mcs";
    request->exclusive = by_group ? Request::kOwnHosts : Request::kWholeHosts;
    request->step_gets_allocation = word == "allocation";
    if (request->step_gets_allocation) return true;
    return by_group || word.empty() || word == "exclusive" || word == "1" || word == "topo";
  }
  if (option != "distribution") return true;
  const auto distribution = layout::Distribution::parse(word);
  if (distribution) request->distribution = *distribution;
  return distribution.has_value();
}

// How many threads of each core the job wants to use; 0: all.
uint32_t threads_to_use(const Given& given) {
  uint32_t threads = 0;
  if (read_number(given.text("threads-per-core"), &threads)) return threads;
  const std::string hint = given.text("hint");
  const bool one = absl::StrContains(hint, "nomultithread") || absl::StrContains(hint, "_bound");
  return one || given.text("ntasks-per-core") == "1" ? 1 : 0;
}

// A binding without the "verbose," or "quiet," around it.
std::string binding_type(const std::string& text) {
  std::string type;
  for (const std::string& part : cli::split_commas(text)) {
    if (part != "v" && part != "verbose" && part != "q" && part != "quiet") {
      absl::StrAppend(&type, type.empty() ? "" : ",", part);
    }
  }
  return type;
}

// What --tres-bind says about GPUs: "closest" of "gres/gpu:closest+gres/nic:none". Text that names
// no resource is returned as it is.
absl::StatusOr<std::string> gpu_part_of_binding(absl::string_view text) {
  if (!absl::StartsWith(text, "gres/")) return std::string(text);
  std::string gpus;
  for (absl::string_view part : absl::StrSplit(text, '+')) {
    if (absl::ConsumePrefix(&part, "gres/gpu:")) {
      gpus = std::string(part);
    } else if (!absl::StartsWith(part, "gres/") || !absl::EndsWith(part, ":none")) {
      return absl::InvalidArgumentError(absl::StrCat(
          "Invalid --tres-bind specification: ", part.substr(0, 200), "; XCE binds only gres/gpu"));
    }
  }
  return gpus;
}

}  // namespace

absl::StatusOr<Request> request_of(const Given& given, const std::vector<Host>& hosts,
                                   bool typed_only) {
  Request request;
  for (size_t i = 0; i < given.options().size(); ++i) {
    const auto& [option, text] = given.options()[i];
    if ((typed_only && !given.typed(option)) || is_replaced_range(given, i)) continue;
    if (lists_resources(option))
      RETURN_IF_ERROR(cli::check_resource_kinds(1 + std::count(text.begin(), text.end(), ',')));
    if (asks_for_gpu_fraction(option, text))
      return absl::InvalidArgumentError(
          absl::StrCat(invalid_option(option, text).message(),
                       "; for a part of a GPU, use --gres=shard:N or 'xce submit --gpus'"));
    if (!read_size_option(option, text, &request)) return invalid_option(option, text);
  }
  // --gres=gpu overrides --gpus-per-node, whichever comes first.
  if (given.typed("gres")) read_gres_option(given.text("gres"), &request);
  if (const uint32_t threads = threads_to_use(given)) {
    for (const Host& host : hosts) {
      request.threads_per_cpu = std::max(request.threads_per_cpu, host.attrs.threads / threads);
    }
  }
  return request;
}

bool needs_hosts(const Given& given) {
  return threads_to_use(given) != 0 ||
         (!given.has("jobid") && (given.has("gpus") || given.has("ntasks-per-gpu")));
}

absl::StatusOr<std::string> gpu_binding_of(const Given& given) {
  const bool overridden = given.typed("gpu-bind") && !given.typed("tres-bind");
  const char* const option = given.has("tres-bind") && !overridden ? "tres-bind" : "gpu-bind";
  const std::string text = given.text(option);
  ASSIGN_OR_RETURN(const std::string gpus, gpu_part_of_binding(text));
  std::string type = absl::AsciiStrToLower(binding_type(gpus));
  if (absl::StartsWith(type, "map:") || absl::StartsWith(type, "mask:"))
    type.insert(type.find(':'), "_gpu");  // as xce_step reads it
  if (type == "closest" || type == "none") return type;
  if (type.empty() || (!absl::StrContains(type, "_cpu") && layout::Binding::parse(type)))
    return type;
  return invalid_option(option, text);
}

absl::StatusOr<std::string> cpu_binding_of(const Given& given) {
  std::string type = binding_type(absl::AsciiStrToLower(given.text("cpu-bind")));
  if (type == "none" || type == "no") return "none";
  // Each task gets its own neighboring CPUs, which lie within one socket where they can.
  for (const char* level : {"", "rank", "threads", "thread", "cores", "core", "sockets", "socket",
                            "ldoms", "ldom", "rank_ldom"}) {
    if (type == level) return "";
  }
  if (absl::StrContains(type, "_cpu") && layout::Binding::parse(type)) return type;
  return invalid_option("cpu-bind", given.text("cpu-bind"));
}

bool read_number(std::string_view text, uint32_t* to, uint32_t least) {
  return absl::SimpleAtoi(std::string(text), to) && *to >= least;
}

bool read_memory(const std::string& text, uint32_t* to) {
  const size_t unit = text.find_first_not_of('0');
  const bool zero =
      !text.empty() && unit != 0 && (unit == std::string::npos || absl::ascii_isalpha(text[unit]));
  const auto mb = cli::parse_memory_mb(zero ? "1" + text : text);
  if (!mb.ok() || (*mb > UINT32_MAX && !zero)) return false;
  *to = zero ? 0 : static_cast<uint32_t>(*mb);
  return true;
}

bool read_resources(const std::string& text, const std::string& kind, std::vector<Gres>* to) {
  if (absl::EqualsIgnoreCase(text, "none")) {
    to->clear();
    return true;
  }
  for (std::string part : cli::split_commas(text)) {
    part = part.substr(0, part.find_first_of("(@"));  // "(S:0-1)", "@server"
    for (const char* beginning : {"gres/", "gres:", "license/"}) {
      part = std::string(absl::StripPrefix(part, beginning));
    }
    std::replace(part.begin(), part.end(), '=', ':');
    part.insert(0, kind);
    uint32_t count = 1;
    const size_t colon = part.rfind(':');
    if (uint32_t given = 0;
        colon != std::string::npos && read_count(part.substr(colon + 1), &given, 0)) {
      count = given;
      part.resize(colon);
    }
    if (part.empty() || part.back() == ':') return false;
    to->push_back({part, count});
  }
  keep_last_counts(to);
  return true;
}

bool is_replaced_range(const Given& given, size_t n) {
  const auto& all = given.options();
  const std::string& option = all[n].first;
  if (option != "array" && option != "dependency" && option != "nodelist") return false;
  return std::any_of(all.begin() + static_cast<ptrdiff_t>(n) + 1, all.end(),
                     [&option](const auto& later) { return later.first == option; });
}

absl::Status invalid_option(std::string_view option, const std::string& text) {
  return absl::InvalidArgumentError(
      absl::StrCat("Invalid --", std::string(option), " specification: ", text.substr(0, 200)));
}

}  // namespace xce::slurm
