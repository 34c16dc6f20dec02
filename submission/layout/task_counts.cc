#include "submission/layout/task_counts.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <numeric>

namespace xce::layout {
namespace {

// Removes and returns the text up to the first separator.
std::string_view next_part(std::string_view* text, char separator) {
  const std::string_view part = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(part.size() + 1, text->size()));
  return part;
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> known) {
  return std::find(known.begin(), known.end(), word) != known.end();
}

// "block:cyclic", for hosts, sockets and cores.
bool read_levels(std::string_view levels, Distribution* out) {
  const std::string_view hosts = next_part(&levels, ':');
  if (hosts.substr(0, 6) == "plane=") {
    const auto [end, error] = std::from_chars(hosts.begin() + 6, hosts.end(), out->plane);
    out->hosts = Distribution::kPlane;
    out->text = "plane";
    return error == std::errc() && end == hosts.end() && out->plane != 0 && levels.empty();
  }
  if (!is_one_of(hosts, {"*", "block", "cyclic", "arbitrary", "hostfile"})) return false;
  const bool listed = is_one_of(hosts, {"arbitrary", "hostfile"});
  out->hosts = listed              ? Distribution::kArbitrary
               : hosts == "cyclic" ? Distribution::kCyclic
                                   : Distribution::kBlock;
  out->text = listed ? "arbitrary" : hosts == "*" ? "block" : hosts;
  std::string_view above = "cyclic";
  for (int level = 0; level < 2 && !levels.empty(); ++level) {
    const std::string_view part = next_part(&levels, ':');
    if (!is_one_of(part, {"*", "block", "cyclic", "fcyclic"})) return false;
    if (part != "*") above = part;
    out->text.append(":").append(above);
  }
  return levels.empty();
}

// Hands out up to `*left` more tasks, `each` per host and round, without exceeding `room`.
void deal_rounds(const std::vector<uint32_t>& room, uint32_t each, uint32_t* left,
                 std::vector<uint32_t>* counts) {
  std::vector<size_t> open(room.size());
  std::iota(open.begin(), open.end(), 0);
  while (*left > 0 && !open.empty()) {
    std::vector<size_t> still_open;
    for (const size_t host : open) {
      uint32_t& count = (*counts)[host];
      const uint32_t more =
          std::min({each - count % each, room[host] - std::min(count, room[host]), *left});
      count += more;
      *left -= more;
      if (count < room[host]) still_open.push_back(host);
    }
    open.swap(still_open);
  }
}

}  // namespace

std::optional<Distribution> Distribution::parse(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  Distribution out;
  std::string packing;
  for (std::string_view rest = lower; !rest.empty();) {
    const std::string_view part = next_part(&rest, ',');
    if (is_one_of(part, {"pack", "nopack"})) {
      out.pack = part == "pack";
      packing = part;
    } else if (out.hosts != kDefault || !read_levels(part, &out)) {
      return std::nullopt;
    }
  }
  if (!packing.empty()) out.text += (out.text.empty() ? "" : ",") + packing;
  return out;
}

std::vector<uint32_t> count_tasks(const std::vector<uint32_t>& room, uint32_t tasks,
                                  const Distribution& distribution) {
  std::vector<uint32_t> counts(room.size());
  deal_rounds(std::vector<uint32_t>(room.size(), 1), 1, &tasks, &counts);
  const uint32_t each = distribution.pack ? UINT32_MAX : std::max(distribution.plane, 1U);
  deal_rounds(room, each, &tasks, &counts);
  deal_rounds(std::vector<uint32_t>(room.size(), UINT32_MAX), 1, &tasks, &counts);
  return counts;
}

std::vector<uint32_t> task_slots(const std::vector<uint32_t>& cpus, uint32_t tasks,
                                 uint32_t cpus_per_task, uint32_t tasks_per_host,
                                 const Distribution& distribution) {
  std::vector<uint32_t> room;
  for (const uint32_t here : cpus) {
    const uint32_t fit = std::max(here / std::max(cpus_per_task, 1U), 1U);
    room.push_back(tasks_per_host != 0 ? std::min(fit, tasks_per_host) : fit);
  }
  return tasks == 0 ? room : count_tasks(room, tasks, distribution);
}

}  // namespace xce::layout
