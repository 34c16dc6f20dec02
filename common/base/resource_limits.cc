#include "common/base/resource_limits.h"

#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <iterator>

namespace xce {
namespace {

struct Resource {
  std::string_view name;
  decltype(RLIMIT_AS) number;
};
constexpr Resource kResources[] = {{"AS", RLIMIT_AS},         {"CORE", RLIMIT_CORE},
                                   {"CPU", RLIMIT_CPU},       {"DATA", RLIMIT_DATA},
                                   {"FSIZE", RLIMIT_FSIZE},   {"MEMLOCK", RLIMIT_MEMLOCK},
                                   {"NOFILE", RLIMIT_NOFILE}, {"NPROC", RLIMIT_NPROC},
                                   {"RSS", RLIMIT_RSS},       {"STACK", RLIMIT_STACK}};
constexpr char kUnlimited[] = "unlimited";

bool apply_limit(std::string_view entry) {
  const size_t equals = entry.find('=');
  const auto* const resource =
      std::find_if(std::begin(kResources), std::end(kResources),
                   [&](const Resource& known) { return known.name == entry.substr(0, equals); });
  if (equals == std::string_view::npos || resource == std::end(kResources)) return false;
  const std::string_view text = entry.substr(equals + 1);
  rlim_t value = RLIM_INFINITY;
  if (text != kUnlimited) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc() || end != text.data() + text.size()) return false;
  }
  rlimit limit{};
  if (getrlimit(resource->number, &limit) != 0) return false;
  limit.rlim_cur = std::min(value, limit.rlim_max);
  return setrlimit(resource->number, &limit) == 0;
}

}  // namespace

std::string own_resource_limits() {
  std::string text;
  for (const Resource& resource : kResources) {
    rlimit limit{};
    if (getrlimit(resource.number, &limit) != 0) continue;
    text.append(text.empty() ? "" : ",").append(resource.name).append("=");
    text.append(limit.rlim_cur == RLIM_INFINITY ? kUnlimited : std::to_string(limit.rlim_cur));
  }
  return text;
}

bool apply_resource_limits(std::string_view text) {
  bool all = true;
  while (!text.empty()) {
    const size_t end = std::min(text.find(','), text.size());
    all = apply_limit(text.substr(0, end)) && all;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return all;
}

}  // namespace xce
