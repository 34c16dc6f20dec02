#include "scheduler/trace_sim/json_traces.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/base/json_depth.h"
#include "common/base/json_parse.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

using nlohmann::json;

constexpr int kMaxJsonDepth = 32;
constexpr double kMaxAmount = 1e6;

// A missing or null key gives the type's default.
template <typename T>
T member(const json& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return T();
  try {
    return found->get<T>();
  } catch (const json::type_error&) {
    const char* const wanted = std::is_same_v<T, bool>          ? "true or false"
                               : std::is_arithmetic_v<T>        ? "a number, without quotes"
                               : std::is_same_v<T, std::string> ? "a string"
                                                                : "a list of strings";
    throw std::range_error(absl::StrCat(key, " must be ", wanted));
  }
}

std::string required_text(const json& object, const char* key) {
  if (!object.contains(key)) throw std::range_error(absl::StrCat(key, " is missing"));
  return member<std::string>(object, key);
}

double number_in(const json& object, const char* key, double most) {
  const auto value = member<double>(object, key);
  if (value < 0 || value > most) throw std::range_error(absl::StrCat(key, " is out of range"));
  return value;
}

uint32_t amount_in(const json& object, const char* key, double most = kMaxAmount) {
  return static_cast<uint32_t>(number_in(object, key, most));
}

// 0 if it is null.
int64_t time_s_in(const json& object, const char* key) {
  const auto text = member<std::string>(object, key);
  absl::Time time = absl::UnixEpoch();
  if (!text.empty() && !absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    throw std::range_error(absl::StrCat(key, " is not a time"));
  }
  return std::clamp<int64_t>(absl::ToUnixSeconds(time), 0, kLargestTraceNumber);
}

std::vector<Gres> gres_in(const json& object, const char* key) {
  std::vector<Gres> gres;
  const auto all = member<json>(object, key);
  for (const auto& item : all.items()) {
    gres.push_back({item.key(), amount_in(all, item.key().c_str())});
  }
  return gres;
}

// Calls take(item) for each item of the list, which is the document or its member `key`.
template <typename Take>
absl::Status each_item(std::string_view text, const std::string& file, const char* key,
                       const Take& take) {
  size_t position = 0;
  try {
    if (is_json_deeper_than(text, kMaxJsonDepth))
      throw std::range_error("the JSON is nested too deeply");
    const json all = parse_json<json>(text);
    const json& list = all.contains(key) ? all[key] : all;
    if (!list.is_array()) throw std::range_error(absl::StrCat("expected a list of ", key));
    for (const json& item : list) {
      ++position;
      if (!item.is_object()) throw std::range_error("expected an object");
      take(item);
    }
  } catch (const json::parse_error& error) {
    const std::string_view before = text.substr(0, error.byte - 1);
    return absl::InvalidArgumentError(absl::StrCat(
        file, ":", 1 + std::count(before.begin(), before.end(), '\n'), ": invalid JSON"));
  } catch (const json::out_of_range&) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": a number is too large"));
  } catch (const std::exception& error) {
    return absl::InvalidArgumentError(absl::StrCat(
        file, position == 0 ? "" : absl::StrCat(" item ", position), ": ", error.what()));
  }
  return absl::OkStatus();
}

JobSpec request_of(const json& job) {
  JobSpec spec;
  spec.cpus = std::max(amount_in(job, "cpus"), 1U);
  spec.nodes = std::max(amount_in(job, "nodes"), 1U);
  spec.memory_mb = static_cast<uint64_t>(number_in(job, "memory_mb", kLargestTraceNumber));
  spec.exclusive = member<bool>(job, "exclusive");
  std::vector<Gres> gres = gres_in(job, "gres");
  for (Gres& each : gres) {
    if (!is_gpu(each.name) || each.count != 1) continue;
    each.fraction_ppm = to_ppm(number_in(job, "gpu_fraction", 1));
  }
  spec.gres = std::move(gres);
  JobOptions options;
  options.tasks = amount_in(job, "ntasks");
  options.tasks_per_host = amount_in(job, "tasks_per_host");
  options.max_nodes = amount_in(job, "max_nodes");
  options.memory_per_cpu_mb = amount_in(job, "memory_per_cpu_mb", UINT32_MAX);
  options.all_memory = member<bool>(job, "all_memory");
  options.whole_hosts = member<bool>(job, "whole_hosts");
  options.spread = member<bool>(job, "spread");
  options.task_gres = gres_in(job, "task_gres");
  options.total_gpus = gres_in(job, "total_gpus");
  if (options.total_gpus.size() > 1) throw std::range_error("total_gpus must have one entry");
  options.cpus_per_gpu = amount_in(job, "cpus_per_gpu");
  options.memory_per_gpu_mb = amount_in(job, "memory_per_gpu_mb", UINT32_MAX);
  options.features = member<std::string>(job, "features");
  options.segment = amount_in(job, "segment");
  options.spread_segments = member<bool>(job, "spread_segments");
  options.consolidate_segments = member<bool>(job, "consolidate_segments");
  options.exclusive_racks = member<bool>(job, "exclusive_racks");
  options.max_racks = amount_in(job, "max_racks");
  options.max_racks_wait_s = amount_in(job, "max_racks_wait_s", UINT32_MAX);
  spec.options = std::move(options);
  return spec;
}

int64_t number_of(const std::string& name, std::map<std::string, int64_t>* known) {
  return name.empty() ? -1 : known->emplace(name, known->size()).first->second;
}

}  // namespace

absl::StatusOr<Trace> parse_history(std::string_view text, const std::string& file) {
  Trace trace;
  std::map<std::string, int64_t> users, accounts;
  absl::Status status = each_item(text, file, "jobs", [&](const json& item) {
    if (member<double>(item, "step_of") != 0) return;
    const int64_t start_s = time_s_in(item, "start_time"), end_s = time_s_in(item, "end_time");
    if (start_s == 0 || end_s < start_s) {
      ++trace.no_run_time;
      return;
    }
    TraceJob& job = trace.jobs.emplace_back();
    job.number = static_cast<int64_t>(number_in(item, "id", kLargestTraceNumber));
    job.submit_s = std::max(time_s_in(item, "submit_time"), time_s_in(item, "eligible_time"));
    job.run_s = end_s - start_s;
    const int64_t limit_s = amount_in(item, "time_limit_s", UINT32_MAX);
    trace.raised += limit_s != 0 && limit_s < job.run_s ? 1 : 0;
    job.estimate_s = limit_s == 0 ? 0 : std::max(limit_s, job.run_s);
    job.user = number_of(member<std::string>(item, "user"), &users);
    job.group = number_of(member<std::string>(item, "account"), &accounts);
    job.request = std::make_shared<const JobSpec>(request_of(item));
  });
  if (!status.ok()) return status;
  std::stable_sort(trace.jobs.begin(), trace.jobs.end(),
                   [](const TraceJob& a, const TraceJob& b) { return a.number < b.number; });
  return trace;
}

absl::StatusOr<std::vector<TraceHost>> parse_json_hosts(std::string_view text,
                                                        const std::string& file) {
  std::vector<TraceHost> hosts;
  absl::Status status = each_item(text, file, "hosts", [&hosts](const json& item) {
    hosts.push_back({required_text(item, "name"), member<std::string>(item, "location"),
                     amount_in(item, "cpus"),
                     static_cast<uint64_t>(number_in(item, "memory_mb", kLargestTraceNumber)),
                     gres_in(item, "gres"), member<std::vector<std::string>>(item, "features"),
                     amount_in(item, "weight", UINT32_MAX)});
  });
  if (!status.ok()) return status;
  return hosts;
}

absl::StatusOr<std::vector<TraceFault>> parse_faults(std::string_view text,
                                                     const std::string& file) {
  std::vector<TraceFault> faults;
  absl::Status status = each_item(text, file, "faults", [&faults](const json& item) {
    const auto type = required_text(item, "event_type");
    if (type != "fault_start" && type != "fault_end") {
      throw std::range_error("event_type must be fault_start or fault_end");
    }
    faults.push_back({std::llround(number_in(item, "event_time", kMaxAmount) * 86'400),
                      required_text(item, "node_id"), type == "fault_end"});
  });
  if (!status.ok()) return status;
  std::stable_sort(faults.begin(), faults.end(),
                   [](const TraceFault& a, const TraceFault& b) { return a.time_s < b.time_s; });
  return faults;
}

}  // namespace xce::sched
