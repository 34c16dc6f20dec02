#include "model/types/packed_step.h"

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "model/types/host_names.h"

namespace xce {
namespace {

constexpr size_t kFewestPackedHosts = 4;
constexpr size_t kMostPackedHosts = 100'000;  // as in any other list of a message

constexpr std::array kCountLists = {&Step::gpus, &Step::tasks, &Step::memory_mb};

}  // namespace

std::vector<uint32_t> unfold_counts(absl::string_view text, size_t size) {
  std::vector<uint32_t> counts;
  for (absl::string_view run : absl::StrSplit(text, ',')) {
    const bool repeats = absl::ConsumeSuffix(&run, ")");
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(run, "(x");
    uint32_t count = 0;
    size_t times = 1;
    if (!absl::SimpleAtoi(parts.first, &count) ||
        (repeats && !absl::SimpleAtoi(parts.second, &times)) || times > size - counts.size()) {
      return {};
    }
    counts.insert(counts.end(), times, count);
  }
  return counts.size() == size ? counts : std::vector<uint32_t>();
}

std::vector<std::string> unfold_hosts(const std::string& text, size_t size) {
  const auto names = HostNames::parse(text);
  return names.ok() ? names->expand(size) : std::vector<std::string>();
}

Step packed(Step step) {
  const size_t hosts = job_hosts_of(step);
  if (!is_packed(step)) {
    if (hosts < kFewestPackedHosts || hosts > kMostPackedHosts) return step;
    std::string folded = fold(step.hosts);
    if (unfold_hosts(folded, hosts) != step.hosts) return step;  // a name looks like a pattern
    step.packed_hosts = std::move(folded);
    step.hosts = std::vector<std::string>();
  }
  std::string counts = absl::StrCat(hosts);
  for (const auto list : kCountLists) {
    absl::StrAppend(&counts, ";", fold(step.*list));
    step.*list = std::vector<uint32_t>();
  }
  step.packed_counts = std::move(counts);
  return step;
}

Step with_plain_counts(Step step) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(step.packed_counts.get(), absl::MaxSplits(';', kCountLists.size()));
  for (size_t i = 1; i < parts.size(); ++i) {
    step.*kCountLists[i - 1] = unfold_counts(parts[i], job_hosts_of(step));
  }
  return step;
}

std::shared_ptr<const Step> unpacked(const std::shared_ptr<const Step>& step) {
  if (step == nullptr || !is_packed(*step)) return step;
  Step plain = with_plain_counts(*step);
  plain.hosts = unfold_hosts(step->packed_hosts, job_hosts_of(*step));
  plain.packed_hosts.clear();
  plain.packed_counts.clear();
  return std::make_shared<const Step>(std::move(plain));
}

size_t job_hosts_of(const Step& step) {
  if (!is_packed(step)) return step.hosts.size();
  const absl::string_view counts = step.packed_counts.get();
  size_t hosts = 0;
  const bool valid = absl::SimpleAtoi(counts.substr(0, counts.find(';')), &hosts);
  return valid && hosts <= kMostPackedHosts ? hosts : 0;
}

bool reserves_gpus(const Step& step) {
  if (!is_packed(step)) return !step.gpus.empty();
  const absl::string_view counts = step.packed_counts.get();
  return !absl::StartsWith(counts.substr(counts.find(';') + 1), ";");
}

}  // namespace xce
