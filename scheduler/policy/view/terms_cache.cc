#include "scheduler/policy/view/terms_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/fit/containers.h"
#include "model/fit/parts.h"

namespace xce::sched {
namespace {

// What judging a host costs, in looks at what it has free.
constexpr size_t kLooksOfJudging = 4;
constexpr size_t kNamesPerJudging = 4, kWaysPerJudging = 16;  // which cost as much again

// Leaves out the ways that allow no host or repeat an earlier one, because each way costs the
// selector a search of the hosts. Null if fewer than two remain.
std::shared_ptr<const std::vector<std::vector<bool>>> distinct_ways(
    std::vector<std::vector<bool>> all) {
  auto ways = std::make_shared<std::vector<std::vector<bool>>>();
  for (std::vector<bool>& way : all) {
    if (std::find(way.begin(), way.end(), true) != way.end() &&
        std::find(ways->begin(), ways->end(), way) == ways->end())
      ways->push_back(std::move(way));
  }
  return ways->size() > 1 ? ways : nullptr;
}

void append(std::string* out, const std::vector<Gres>& list) {
  for (const Gres& g : list) absl::StrAppend(out, g.name, "=", g.count, ",");
  out->push_back('\n');
}

bool restricts_hosts(const JobOptions& asked) {
  return !asked.features.empty() || !asked.wanted_hosts.empty() || !asked.refused_hosts.empty() ||
         !asked.preferred_features.empty() ||
         (asked.min_tmp_mb | asked.min_sockets | asked.min_cores | asked.min_threads) != 0;
}

// The same for all that ask for the same; "": for nothing that matters here.
std::string words_of(const JobOptions& asked, const std::optional<Shape>& shape) {
  const bool plain =
      !restricts_hosts(asked) && asked.reservation.empty() && asked.licenses.empty() && !shape;
  if (plain) return "";
  std::string out = absl::StrCat(asked.features, "\n", asked.wanted_hosts, "\n",
                                 asked.refused_hosts, "\n", asked.reservation, "\n");
  absl::StrAppend(&out, asked.preferred_features, "\n", asked.min_tmp_mb, " ", asked.min_sockets,
                  " ", asked.min_cores, " ", asked.min_threads, "\n");
  append(&out, asked.licenses);
  if (!shape) return out;
  absl::StrAppend(&out, shape->nodes, " ", shape->max_nodes, " ", shape->tasks, " ",
                  shape->tasks_per_host, " ", shape->spread, " ", shape->cpus, " ",
                  shape->memory_mb, " ", shape->tasks_per_socket, " ", shape->contiguous, " ",
                  shape->fill_hosts, " ", shape->deals_gpus, " ");
  append(&out, shape->gres);
  return out;
}

// Narrows the hosts that the whole job may use to those of each part.
void judge_parts(const HostPool& hosts, const std::vector<Part>& parts, Judged* judged, size_t* looks) {
  auto ways = std::make_shared<std::vector<std::vector<bool>>>();
  auto of_any = std::make_shared<std::vector<Verdict>>(hosts.numbers(), Verdict::kRefused);
  for (const Part& part : parts) {
    std::vector<bool>& way = ways->emplace_back(hosts.numbers());
    HostJudge judge(part.choice);
    const HostNames& wanted = part.choice.wanted();
    for (const auto& [name, host] : hosts.hosts()) {
      way[host.number] = (*judged->hosts)[host.number] != Verdict::kRefused &&
                         has_room(part.need, host.total, host.total, true) &&
                         (wanted.empty() || wanted.contains(name)) &&
                         judge.ways_of(*host.attrs).any();
      if (way[host.number]) (*of_any)[host.number] = Verdict::kAllowed;
    }
    if (looks != nullptr) *looks += kLooksOfJudging * (hosts.hosts().size() + judge.take_work());
  }
  judged->hosts = std::move(of_any);
  judged->ways = std::move(ways);
}

}  // namespace

std::shared_ptr<const Terms> TermsCache::terms_of(const JobSpec& spec, std::optional<Shape> shape) {
  const JobOptions& asked = spec.options.get();
  const DaemonRelease worker = worker_release_for(spec);
  std::string words = words_of(asked, shape);
  std::vector<Part> parts = host_groups_of(spec);
  for (const Part& part : parts)
    absl::StrAppend(&words, "part ", part.number, " of ", asked.parts.size(), " ", part.nodes, " ",
                    part.key, "\n");
  if (worker.version != 0) absl::StrAppend(&words, "worker for ", worker.options);
  if (fit::needs_container_runtime(asked)) words += "\ncontainer";
  if (words.empty()) return nullptr;
  std::weak_ptr<const Terms>& known = terms_[words];
  if (auto terms = known.lock()) return terms;
  auto terms = std::make_shared<Terms>();
  terms->number = ++last_terms_;
  if (restricts_hosts(asked)) {
    auto choice = HostChoice::of(spec, Queue());
    if (choice.ok()) terms->choice = *std::move(choice);  // else refused when it was submitted
  }
  terms->worker = worker;
  terms->container = fit::needs_container_runtime(asked);
  terms->reservation = asked.reservation;
  terms->licenses.cpus = 0;
  terms->licenses.gres = normal_gres(asked.licenses);
  terms->shape = std::move(shape);
  terms->parts = std::move(parts);
  terms->job_parts = asked.parts.size();
  terms->queues = fit::queues_of_parts(spec);
  known = terms;
  if (terms_.size() >= sweep_terms_at_) {
    for (auto it = terms_.begin(); it != terms_.end();)
      it = it->second.expired() ? terms_.erase(it) : std::next(it);
    sweep_terms_at_ = std::max<size_t>(2 * terms_.size(), 4096);
  }
  return terms;
}

const Judged* judge_hosts(const HostPool& hosts, const Terms* terms, size_t* looks) {
  if (terms == nullptr) return nullptr;
  if (!terms->choice && terms->reservation.empty() && terms->worker.version == 0 &&
      !terms->container && terms->parts.empty())
    return nullptr;
  Judged& judged = terms->judged.by_terms;
  if (judged.when == hosts.changes()) return &judged;
  judged.when = hosts.changes();
  const HostChoice any_host;
  const HostChoice& choice = terms->choice ? *terms->choice : any_host;
  HostJudge judge(choice);
  auto verdicts = std::make_shared<std::vector<Verdict>>(hosts.numbers(), Verdict::kRefused);
  std::vector<std::vector<bool>> ways(choice.ways() == 1 ? 0 : choice.ways(),
                                      std::vector<bool>(hosts.numbers()));
  for (const auto& [name, host] : hosts.hosts()) {
    if (host.attrs == nullptr || !terms->worker.is_met_by(*host.attrs)) continue;
    if (terms->container && !fit::has_container_runtime(*host.attrs)) continue;
    const auto keeps = [&](const auto& kept) { return kept->record.name == terms->reservation; };
    if (!terms->reservation.empty() && std::none_of(host.kept.begin(), host.kept.end(), keeps))
      continue;
    Verdict verdict = Verdict::kAllowed;
    if (choice.wanted().contains(name))
      verdict = Verdict::kWanted;
    else if (!choice.wanted().empty() && !terms->shape)
      continue;  // who names as many hosts as it needs has those
    const HostJudge::Ways allowed = judge.ways_of(*host.attrs);
    if (allowed.none()) continue;
    (*verdicts)[host.number] = verdict;
    for (size_t way = 0; way < ways.size(); ++way)
      if (allowed[way]) ways[way][host.number] = true;
  }
  judged.hosts = std::move(verdicts);
  judged.ways = distinct_ways(std::move(ways));
  if (!terms->parts.empty()) judge_parts(hosts, terms->parts, &judged, looks);
  if (looks != nullptr) {
    const size_t per_host =
        1 + choice.wanted().search_work() / kNamesPerJudging + choice.ways() / kWaysPerJudging;
    *looks += kLooksOfJudging * (per_host * hosts.hosts().size() + judge.take_work());
  }
  return &judged;
}

}  // namespace xce::sched
