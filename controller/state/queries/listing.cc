#include "controller/state/queries/listing.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "controller/state/tables/job_table.h"

namespace xce::state {
namespace {

constexpr size_t kMaxVisits = 20000;  // a page
constexpr size_t kMaxCounted =
    5000;  // candidates looked at for the total of a filter with several criteria

// A walk over candidate records in order: those of several sets at once, or all.
class Walk {
 public:
  Walk(const JobTable& jobs, const JobFilter& filter)
      : jobs_(jobs), descending_(filter.descending), size_(jobs.all().size()) {
    choose(filter);
    seek(0);
  }

  // How many candidates there are; exact for what one criterion gives.
  size_t size() const { return size_; }

  // Places the walk behind after_id; 0: at the beginning.
  void seek(JobId after_id) {
    after_ = after_id == 0 && descending_ ? std::numeric_limits<JobId>::max() : after_id;
    heads_.clear();
    for (const IdSet* set : sets_) add_head(set);
  }

  // The next candidate, or null at the end.
  const Job* next() {
    const Job* job = sets_.empty() ? next_of_all() : jobs_.find(next_of_sets());
    if (job) after_ = job->id;
    return job;
  }

 private:
  void choose(const JobFilter& filter) {
    if (filter.to_notify) return offer({&jobs_.to_notify()});
    if (filter.array_id) offer({&jobs_.of_array(filter.array_id)});
    if (!filter.user.empty()) offer({&jobs_.of_user(filter.user)});
    if (!filter.queue.empty()) offer({&jobs_.of_queue(filter.queue)});
    if (!filter.host.empty()) offer({&jobs_.of_host(filter.host)});
    for (const std::string& term : filter.tags) offer({&jobs_.of_tag(term)});
    if (filter.viewer) {
      std::vector<const IdSet*> sets = {&jobs_.of_user(filter.viewer->user)};
      for (const std::string& account : filter.viewer->coordinated)
        if (const IdSet& jobs = jobs_.of_account(account); !jobs.empty()) sets.push_back(&jobs);
      offer(std::move(sets));
    }
    if (filter.steps_of.size() == 1) {  // srun may ask before each step, so nothing is copied
      offer({&jobs_.all_steps_of(filter.steps_of[0])});
    } else if (!filter.steps_of.empty()) {
      const auto first = filter.steps_of.begin();
      for (const JobId job : IdSet(first, first + std::min(filter.steps_of.size(), kMaxVisits))) {
        const IdSet& steps = jobs_.all_steps_of(job);
        steps_.insert(steps.begin(), steps.end());
      }
      offer({&steps_});
    }
    if (filter.states) {
      std::vector<const IdSet*> sets;
      for (int state = 0; state < kJobStates; ++state) {
        if (filter.states & (1u << state))
          sets.push_back(&jobs_.of_state(static_cast<JobState>(state)));
      }
      static const IdSet* empty = new IdSet;
      if (sets.empty()) sets.push_back(empty);  // only bits that mean nothing
      offer(std::move(sets));
    }
  }

  void offer(std::vector<const IdSet*> sets) {
    size_t size = 0;
    for (const IdSet* set : sets) size += set->size();
    if (!sets_.empty() && size >= size_) return;
    sets_ = std::move(sets);
    size_ = size;
  }

  // The sets are B-trees of few levels: seeking anew for each id is cheap.
  void add_head(const IdSet* set) {
    const auto it = descending_ ? set->lower_bound(after_) : set->upper_bound(after_);
    if (it == (descending_ ? set->begin() : set->end())) return;
    heads_.emplace_back(descending_ ? *std::prev(it) : ~*it, set);
    std::push_heap(heads_.begin(), heads_.end());
  }

  // 0 at the end, which is no job's id.
  JobId next_of_sets() {
    if (heads_.empty()) return 0;
    const JobId key = heads_.front().first;
    after_ = descending_ ? key : ~key;
    while (!heads_.empty() && heads_.front().first == key) {
      std::pop_heap(heads_.begin(), heads_.end());
      const IdSet* const set = heads_.back().second;
      heads_.pop_back();
      add_head(set);
    }
    return after_;
  }

  const Job* next_of_all() const {
    const auto& all = jobs_.all();
    if (!descending_) {
      const auto it = all.upper_bound(after_);
      return it == all.end() ? nullptr : &jobs_.row(*it);
    }
    const auto it = all.lower_bound(after_);
    return it == all.begin() ? nullptr : &jobs_.row(*std::prev(it));
  }

  const JobTable& jobs_;
  const bool descending_;
  IdSet steps_;                     // of filter.steps_of
  std::vector<const IdSet*> sets_;  // empty: all jobs
  // A heap of each set's next id, which is inverted for a rising order.
  std::vector<std::pair<JobId, const IdSet*>> heads_;
  size_t size_;
  JobId after_ = 0;
};

// Like matches(), but looks the host up in the index. After a failover, every host of a job asks for
// its jobs, so searching the job's hosts would take quadratic time.
class Matcher {
 public:
  Matcher(const JobTable& jobs, const JobFilter& filter)
      : on_host_(filter.host.empty() ? nullptr : &jobs.of_host(filter.host)), rest_(filter) {
    rest_.host.clear();
    owners_.swap(rest_.steps_of);
    std::sort(owners_.begin(), owners_.end());
  }
  bool operator()(const Job& job) const {
    if (!owners_.empty() &&
        !(job.spec.step && std::binary_search(owners_.begin(), owners_.end(), job.spec.step->job)))
      return false;
    return (on_host_ == nullptr || on_host_->contains(job.id)) && matches(job, rest_);
  }

 private:
  const IdSet* on_host_;
  JobFilter rest_;
  std::vector<JobId> owners_;  // the filter's steps_of, sorted
};

int criteria(const JobFilter& filter) {
  return (filter.states != 0) + filter.to_notify + !filter.user.empty() + !filter.queue.empty() +
         !filter.host.empty() + (filter.array_id != 0) + !filter.steps_of.empty() +
         static_cast<int>(filter.tags.size()) + (filter.viewer == nullptr ? 0 : 2) +
         2 * (!filter.name.empty() || filter.since_ms || filter.until_ms ||
              !filter.name_contains.empty() || filter.submitted_since_ms ||
              filter.submitted_until_ms || filter.dependent ||
              !filter.account.empty() || filter.steps != Steps::kAll);  // these have no index
}

JobPage list_ids(const JobTable& jobs, const JobFilter& filter, size_t rows) {
  std::vector<JobId> ids = filter.ids;
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  JobPage page;
  const Matcher is_match(jobs, filter);
  for (size_t i = 0; i < ids.size() && i < kMaxCounted; ++i) {
    const Job* job = jobs.find(ids[i]);
    page.total += job && is_match(*job);
  }
  const JobId after = filter.after_id;
  if (filter.descending) {
    if (after) ids.erase(std::lower_bound(ids.begin(), ids.end(), after), ids.end());
    std::reverse(ids.begin(), ids.end());
  } else {
    ids.erase(ids.begin(), std::upper_bound(ids.begin(), ids.end(), after));
  }
  for (size_t i = 0; i < ids.size(); ++i) {
    if (page.jobs.size() == rows || i == kMaxVisits) {
      page.next_after_id = ids[i - 1];
      return page;
    }
    const Job* job = jobs.find(ids[i]);
    if (!job || !is_match(*job)) continue;
    page.jobs.push_back(job);
    page.tasks.push_back(ids[i]);
  }
  return page;
}

}  // namespace

Job JobPage::row(size_t i) const {
  return tasks.empty() ? *jobs[i] : part_of(*jobs[i], tasks[i], 1);
}

JobPage list_jobs(const JobTable& jobs, const JobFilter& filter, size_t max_rows) {
  const size_t rows =
      std::max<size_t>(1, filter.limit ? std::min<size_t>(filter.limit, max_rows) : max_rows);
  if (!filter.ids.empty()) return list_ids(jobs, filter, rows);
  JobPage page;
  Walk walk(jobs, filter);
  const Matcher is_match(jobs, filter);
  if (criteria(filter) <= 1) {
    page.total = walk.size();
  } else {
    for (size_t i = 0; i < kMaxCounted; ++i) {
      const Job* job = walk.next();
      if (!job) break;
      page.total += is_match(*job);
    }
  }
  walk.seek(filter.after_id);
  JobId last = 0;
  for (size_t visits = 0;; ++visits) {
    const Job* job = walk.next();
    if (!job) return page;
    if (page.jobs.size() == rows || visits == kMaxVisits) {
      page.next_after_id = last;
      return page;
    }
    last = job->id;
    if (is_match(*job)) page.jobs.push_back(job);
  }
}

}  // namespace xce::state
