#include "model/stream/layout.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce::stream {

namespace {

// Takes a number from the front of the text.
bool take(std::string_view* text, uint32_t* number) {
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), *number);
  text->remove_prefix(static_cast<size_t>(end - text->data()));
  return error == std::errc();
}
bool take(std::string_view* text, std::string_view word) {
  if (text->substr(0, word.size()) != word) return false;
  text->remove_prefix(word.size());
  return true;
}

// Calls add(host, tasks) for each host in turn, with up to `most` of its tasks, until none are left.
template <typename Add>
void deal(std::vector<uint32_t> left, uint32_t most, const Add& add) {
  std::vector<uint32_t> hosts;
  for (uint32_t host = 0; host < left.size(); ++host)
    if (left[host] != 0) hosts.push_back(host);
  while (!hosts.empty()) {
    size_t kept = 0;
    for (const uint32_t host : hosts) {
      const uint32_t tasks = std::min(most, left[host]);
      add(host, tasks);
      if ((left[host] -= tasks) != 0) hosts[kept++] = host;
    }
    hosts.resize(kept);
  }
}

}  // namespace

std::optional<std::vector<uint32_t>> parse_counts(std::string_view text) {
  std::vector<uint32_t> out;
  uint64_t tasks = 0;
  do {
    uint32_t count = 0, times = 1;
    if (!take(&text, &count)) return std::nullopt;
    if (take(&text, "(x") && !(take(&text, &times) && take(&text, ")"))) return std::nullopt;
    tasks += uint64_t{count} * times;
    if (times == 0 || count > kMaxHostTasks || tasks > kMaxTasks || times > kMaxTasks - out.size())
      return std::nullopt;
    out.insert(out.end(), times, count);
  } while (take(&text, ","));
  return text.empty() ? std::optional(std::move(out)) : std::nullopt;
}

Layout::Layout(const std::vector<uint32_t>& counts, bool cyclic) : ranks_(counts.size()) {
  deal(counts, cyclic ? 1 : UINT32_MAX, [this](uint32_t host, uint32_t tasks) { add(host, tasks); });
}

std::optional<Layout> Layout::ordered(const std::vector<uint32_t>& counts, bool cyclic,
                                      std::string_view order) {
  if (order.empty()) return Layout(counts, cyclic);
  Layout out({}, false);
  out.ranks_.resize(counts.size());
  const auto left = [&](uint32_t host) {
    return counts[host] - static_cast<uint32_t>(out.ranks_[host].size());
  };
  if (uint32_t plane = 0; take(&order, "plane=")) {
    if (!take(&order, &plane) || plane == 0 || !order.empty()) return std::nullopt;
    deal(counts, plane, [&out](uint32_t host, uint32_t tasks) { out.add(host, tasks); });
    return out;
  }
  do {
    uint32_t host = 0, times = 1;
    if (!take(&order, &host) || host >= counts.size()) return std::nullopt;
    if (take(&order, "(x") && !(take(&order, &times) && take(&order, ")"))) return std::nullopt;
    if (times == 0 || times > left(host)) return std::nullopt;
    out.add(host, times);
  } while (take(&order, ","));
  for (uint32_t host = 0; host < counts.size(); ++host)
    if (left(host) != 0) return std::nullopt;
  return order.empty() ? std::optional(std::move(out)) : std::nullopt;
}

void Layout::add(uint32_t host, uint32_t tasks) {
  for (uint32_t i = 0; i < tasks; ++i) ranks_[host].push_back(tasks_++);
  if (!blocks_.empty() && blocks_.back().each == tasks &&
      blocks_.back().first + blocks_.back().hosts == host)
    ++blocks_.back().hosts;
  else
    blocks_.push_back({host, 1, tasks});
}

uint32_t Layout::host_of(uint32_t rank) const {
  uint32_t first_rank = 0;
  for (const Block& block : blocks_) {
    if (rank < first_rank + block.hosts * block.each)
      return block.first + (rank - first_rank) / block.each;
    first_rank += block.hosts * block.each;
  }
  return 0;
}

std::string Layout::process_mapping() const {
  std::string out = "(vector";
  for (const Block& block : blocks_)
    absl::StrAppend(&out, ",(", block.first, ",", block.hosts, ",", block.each, ")");
  return out + ")";
}

}  // namespace xce::stream
