#include "scheduler/policy/order/class_walk.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace xce::sched {
namespace {

// Computing a standing costs as much as this number of rough ranks.
constexpr size_t kRoughRanksPerStanding = 8;

bool is_roughly_later(const RoughRank& a, const RoughRank& b) { return b < a; }

JobId head_of(const JobClass& cls) { return cls.waiting.empty() ? 0 : cls.waiting.begin()->first; }

}  // namespace

ClassWalk::ClassWalk(const View& view, int64_t now_ms, const std::map<Member, double>& charges,
                     const ClaimTable* claims)
    : view_(view),
      ranking_(view, now_ms, charges, claims),
      overdue_ms_(now_ms - view.overdue_after_ms()) {
  waiting_.reserve(view.ready().lines().size());
  for (const auto& [line, heads] : view.ready().lines()) add_line(line, heads);
  std::make_heap(waiting_.begin(), waiting_.end(), is_later);
}

bool ClassWalk::is_later(const Entry* a, const Entry* b) {
  if (const int order = a->standing.compare(b->standing); order != 0) return order > 0;
  if (a->arrival != b->arrival) return a->arrival > b->arrival;
  const auto queue = [](const Entry* entry) {
    return std::pair(entry->cls != nullptr && entry->cls->key->other_queue, entry->line.queue);
  };
  return queue(a) > queue(b);
}

void ClassWalk::add_line(const Line& line, const JobIndex::Heads& heads) {
  Entry& entry = entries_.emplace_back();
  entry.line = line;
  waiting_.push_back(&entry);
  if (const std::optional<RoughRank> first = ranking_.first_rough_rank(line, heads)) {
    return set_bound(&entry, *first);
  }
  const auto& [position, head] = *heads.begin();
  entry.is_cursor = true;
  entry.cls = head.cls;
  entry.id = head.id;
  entry.eligible_ms = head.eligible_ms;
  entry.arrival = position.arrival;
  rank(&entry);
}

void ClassWalk::set_bound(Entry* line, const RoughRank& first) const {
  line->standing = ranking_.bound_of(line->line, first);
  line->arrival = first.arrival;
}

void ClassWalk::rank(Entry* entry) {
  const ClassKey& key = *entry->cls->key;
  entry->standing = ranking_.standing(key, entry->id, entry->eligible_ms, &entry->entitlement);
  if (entry->deferred) entry->standing.size = ranking_.length_ms(key);
}

void ClassWalk::push(Entry* entry) {
  Heap& heap = entry->deferred ? deferred_ : waiting_;
  heap.push_back(entry);
  std::push_heap(heap.begin(), heap.end(), is_later);
}

void ClassWalk::push(Entry entry, JobId id, int64_t eligible_ms) {
  entry.id = id;
  entry.eligible_ms = eligible_ms;
  entry.arrival = entry.cls->key->requeued.arrival(id);
  rank(&entry);
  push(&entries_.emplace_back(std::move(entry)));
}

bool ClassWalk::is_full(const Line& line) const {
  return !line.in_reservation &&
         (full_accounts_.count(line.member.account) != 0 || full_lines_.count(line) != 0);
}

bool ClassWalk::is_skipped(const Head& head, bool is_full) const {
  return (is_full && head.eligible_ms > overdue_ms_) ||
         (sieve_ != nullptr && sieve_->rules_out(*head.cls->key, head.eligible_ms));
}

void ClassWalk::sift(ClassFilter* sieve) {
  sieve_ = sieve;
  ++sieves_;
  const auto is_ruled_out = [this](const Entry* entry) {
    if (entry->follower || (entry->cls != nullptr && !entry->is_cursor)) return false;
    const auto line = view_.ready().lines().find(entry->line);
    if (line == view_.ready().lines().end()) return false;
    const ClassKey& key = *line->second.begin()->second.cls->key;
    return key.is_plain() && sieve_->rules_out(key, ranking_.bounds_of(line->second));
  };
  heads_ += waiting_.size();
  waiting_.erase(std::remove_if(waiting_.begin(), waiting_.end(), is_ruled_out), waiting_.end());
  std::make_heap(waiting_.begin(), waiting_.end(), is_later);
}

// Ranks the classes of the line roughly. False: none of them gets a turn.
bool ClassWalk::begin_line(Entry* line) {
  const auto heads = view_.ready().lines().find(line->line);
  if (heads == view_.ready().lines().end()) return false;
  const auto is_left_out = [this, full = is_full(line->line)](const auto& entry) {
    return is_skipped(entry.second, full);
  };
  if (std::all_of(heads->second.begin(), heads->second.end(), is_left_out)) return false;
  line->rest = &rough_ranks_.emplace_back(ranking_.rough_ranks(line->line, heads->second));
  line->weighting = ranking_.weighting_of(line->line);
  heads_ += line->rest->size();
  std::make_heap(line->rest->begin(), line->rest->end(), is_roughly_later);
  return true;
}

// Gives the first class of the line an entry of its own.
void ClassWalk::open(Entry* line) {
  if (line->rest == nullptr && !begin_line(line)) return;
  std::vector<RoughRank>& rest = *line->rest;
  const bool full = is_full(line->line);
  const auto is_left_out = [&](const RoughRank& one) { return is_skipped(one.head, full); };
  // Sifting examines each class, so it is done once for each cause.
  const auto causes = static_cast<uint8_t>((full ? 1 : 0) + sieves_);
  if (std::exchange(line->sifted_for, causes) != causes) {
    rest.erase(std::remove_if(rest.begin(), rest.end(), is_left_out), rest.end());
    if (rest.empty()) return;
    std::make_heap(rest.begin(), rest.end(), is_roughly_later);
  }
  std::pop_heap(rest.begin(), rest.end(), is_roughly_later);
  Entry entry = *line;
  entry.cls = rest.back().head.cls;
  push(std::move(entry), rest.back().head.id, rest.back().head.eligible_ms);
  rest.pop_back();
  if (rest.empty()) return;
  set_bound(line, rest.front());
  push(line);
}

// The turn is over. If its job has started, the next one of its class gets a turn.
void ClassWalk::move_on(const Entry& entry) {
  if (entry.follower) return;
  if (entry.is_cursor) {
    const auto line = view_.ready().lines().find(entry.line);
    if (line == view_.ready().lines().end()) return;
    // A class whose head has started has its next head after it.
    auto next = line->second.upper_bound({entry.cls->key->negated_priority, entry.arrival});
    const bool full = is_full(entry.line);
    while (next != line->second.end() && is_skipped(next->second, full)) ++next;
    if (next == line->second.end()) return;
    const Head* const head = &next->second;
    Entry following = entry;
    following.cls = head->cls;
    return push(std::move(following), head->id, head->eligible_ms);
  }
  const JobId head = head_of(*entry.cls);
  if (head == 0 || head == entry.id) return;
  // It needs a turn of its own, or the promises of the jobs in between would not bind it.
  Entry following = entry;
  following.deferred = false;
  push(std::move(following), head, entry.cls->waiting.begin()->second.eligible_ms);
}

void ClassWalk::rank_line(Entry* line, bool has_new_room) {
  if (line->rest == nullptr) {
    const auto heads = view_.ready().lines().find(line->line);
    if (heads == view_.ready().lines().end()) return;
    if (const std::optional<RoughRank> first =
            ranking_.first_rough_rank(line->line, heads->second)) {
      set_bound(line, *first);
    }
    return;
  }
  const std::pair<double, int64_t> weighting = ranking_.weighting_of(line->line);
  if (std::exchange(line->weighting, weighting) != weighting || has_new_room) {
    ranking_.update_rough_ranks(line->line, line->rest);
    std::make_heap(line->rest->begin(), line->rest->end(), is_roughly_later);
    ranked_again_ += line->rest->size() / kRoughRanksPerStanding;
  }
  set_bound(line, line->rest->front());
}

bool ClassWalk::has_fallen(Entry* entry) {
  if (!changed_) return false;
  const Standing before = entry->standing;
  if (entry->cls != nullptr) {
    rank(entry);
  } else if (view_.order().weights.any()) {
    rank_line(entry, /*has_new_room=*/false);
  }
  ++ranked_again_;
  return before < entry->standing;
}

void ClassWalk::raise_all(int64_t priority) {
  changed_ = true;
  for (Entry* const entry : waiting_) {
    entry->standing.negated_priority -= priority;
    entry->standing.size -= static_cast<double>(priority);
  }
  for (Entry* const entry : deferred_) entry->standing.negated_priority -= priority;
}

void ClassWalk::rank_claims_again(const Ranking::Rise& rise, Heap* heap) {
  const auto has_new_blocker = [&](const Entry& entry) {
    bool found = false;
    view_.rules().accounts().each_up(entry.line.member, [&](const Member& who, const Association*) {
      found = found || rise.new_blockers.count(who.account) != 0;
    });
    return found;
  };
  const size_t before = ranked_again_;
  for (Entry* const entry : *heap) {
    if (!rise.has_new_room && !(entry->standing.is_behind_blocker && has_new_blocker(*entry))) {
      continue;
    }
    ++ranked_again_;
    if (entry->cls != nullptr) {
      rank(entry);
    } else {
      rank_line(entry, rise.has_new_room);
    }
  }
  if (ranked_again_ != before) std::make_heap(heap->begin(), heap->end(), is_later);
}

ClassWalk::Heap* ClassWalk::next_heap() {
  if (deferred_.empty()) {
    resuming_ = false;
    return waiting_.empty() ? nullptr : &waiting_;
  }
  if (waiting_.empty()) return &deferred_;
  return resuming_ || deferred_[0]->standing.level() < waiting_[0]->standing.level() ? &deferred_
                                                                                     : &waiting_;
}

const JobClass* ClassWalk::next() {
  const Ranking::Rise rise = ranking_.take_rise();
  if (rise.priority != 0) raise_all(rise.priority);
  // Only now: what was decided about the last job moved the heads of its line.
  if (last_ != nullptr) move_on(*std::exchange(last_, nullptr));
  if (rise.has_new_room || !rise.new_blockers.empty()) {
    rank_claims_again(rise, &waiting_);
    rank_claims_again(rise, &deferred_);
  }
  return take_first();
}

const JobClass* ClassWalk::take_first() {
  while (Heap* const heap = next_heap()) {
    std::pop_heap(heap->begin(), heap->end(), is_later);
    Entry* const entry = heap->back();
    heap->pop_back();
    if (dropped_queues_.count(entry->line.queue) != 0) continue;
    if (entry->cls == nullptr) {
      if (has_fallen(entry)) {
        push(entry);
      } else {
        open(entry);
      }
      continue;
    }
    // It may have started in another turn.
    const bool is_left_out =
        !entry->follower && !entry->deferred &&
        is_skipped({entry->cls, entry->id, entry->eligible_ms}, is_full(entry->line));
    if (is_left_out || (entry->follower ? view_.find(entry->id)->place != Place::kReady
                                        : head_of(*entry->cls) != entry->id)) {
      move_on(*entry);
      continue;
    }
    if (has_fallen(entry)) {
      push(entry);
      continue;
    }
    if (!entry->deferred) entry->turn = ++turns_;
    last_ = entry;
    return entry->cls;
  }
  return nullptr;
}

void ClassWalk::follow() {
  if (last_->id + 1 >= view_.find(last_->id)->end()) return follow_record();
  Entry entry = *last_;
  entry.follower = true;
  push(std::move(entry), last_->id + 1, last_->eligible_ms);
}

void ClassWalk::follow_record() {
  const auto after = last_->cls->waiting.upper_bound(last_->id);
  if (after == last_->cls->waiting.end()) return;
  Entry entry = *last_;
  entry.follower = true;
  push(std::move(entry), after->first, after->second.eligible_ms);
}

void ClassWalk::again() { push(std::exchange(last_, nullptr)); }

void ClassWalk::defer() {
  Entry entry = *last_;
  entry.is_cursor = false;
  entry.deferred = true;
  push(std::move(entry), last_->id, last_->eligible_ms);
}

void ClassWalk::charge(const ClassKey& key, const std::vector<Alloc>& allocs) {
  ranking_.charge(key, allocs);
  changed_ = view_.usage().fair_share().on() || view_.rules().has_guarantees() ||
             (view_.order().weights.any() && view_.rules().has_preempting_qos());
}

void ClassWalk::note_claim(const ClassKey& key) {
  ranking_.note_claim(key.account);
  changed_ = changed_ || view_.rules().has_guarantees();
}

void ClassWalk::note_release() {
  ranking_.note_release();
  changed_ = changed_ || view_.rules().has_guarantees();
}

}  // namespace xce::sched
