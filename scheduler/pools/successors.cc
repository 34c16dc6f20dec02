#include "scheduler/pools/successors.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "scheduler/policy/limits/quotas.h"

namespace xce::sched {
namespace {

// Passes wait meanwhile. The next plan serves the jobs that this search does not reach.
constexpr size_t kMostClassesForSuccessors = 20'000;

bool asks_for_no_more(const ClassKey& key, const ClassKey& than) {
  const auto terms_of = [](const ClassKey& one) { return one.terms ? one.terms->number : 0; };
  return key.queue == than.queue && terms_of(key) == terms_of(than) && key.nodes == 1 &&
         key.need.cpus <= than.need.cpus && key.need.memory_mb <= than.need.memory_mb &&
         key.need.gres == than.need.gres && key.exclusivity() == than.exclusivity() &&
         key.need.all_memory == than.need.all_memory && key.licenses() == nullptr;
}

class Successors {
 public:
  Successors(const View& view, const std::vector<NewHost>& hosts) : view_(view) {
    for (const NewHost& host : hosts) owners_.insert(host.owner);
  }

  // Prefers a job of the same user and account.
  bool find_for(NewHost* host) {
    const auto& lines = view_.ready().lines();
    const auto own = lines.find(line_of(host->key));
    return (own != lines.end() && find_in(own->second, host)) ||
           std::any_of(lines.begin(), lines.end(), [&](const auto& line) {
             return line.first.queue == host->key.queue && find_in(line.second, host);
           });
  }

 private:
  JobId first_without_host(const JobClass& cls) const {
    for (const auto& [first, waiter] : cls.waiting) {
      for (JobId id = first; id < first + waiter.tasks; ++id) {
        if (owners_.count(id) == 0) return id;
      }
    }
    return 0;
  }

  bool find_in(const JobIndex::Heads& heads, NewHost* host) {
    for (const auto& [position, head] : heads) {
      if (++classes_ > kMostClassesForSuccessors) return false;
      const ClassKey& key = *head.cls->key;
      if (!asks_for_no_more(key, host->key) || limit_of(view_, key)) continue;
      const JobId id = first_without_host(*head.cls);
      if (id == 0) continue;
      owners_.insert(host->owner = id);
      if (key.has_equal_shares() && !key.need.exclusive) host->share.cpus = key.need.cpus;
      if (key.has_equal_shares() && !key.need.exclusive && !key.need.all_memory) {
        host->share.memory_mb = key.need.memory_mb;
      }
      return true;
    }
    return false;
  }

  const View& view_;
  std::set<JobId> owners_;
  size_t classes_ = 0;
};

}  // namespace

void pass_to_successors(const View& view, std::vector<NewHost>* hosts) {
  Successors successors(view, *hosts);
  std::vector<NewHost> wanted;
  for (NewHost& host : *hosts) {
    const JobRecord* const owner = view.find(host.owner);
    if ((owner != nullptr && owner->place == Place::kReady) ||
        (host.for_job == 0 && successors.find_for(&host))) {
      wanted.push_back(std::move(host));
    }
  }
  *hosts = std::move(wanted);
}

}  // namespace xce::sched
