// Bounds and costs of subscriptions:
// - A controller disconnects a subscriber that is 262,144 events or 96 MiB behind. It also
//   disconnects any client that leaves 8 MiB of replies unread, or acknowledges nothing for 20 s.
// - An idle subscriber pings the controller every second, and drops the connection after 4 s
//   without an answer.
// - `xce wait`, `run` and `logs -f` subscribe only to their own jobs, at most 4,096 per connection.
// - A job's output causes no events. While a client waits for output, the worker polls the file
//   every 2 to 20 ms.
#include "controller/push/hub.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <type_traits>

#include "controller/push/job_digest.h"
#include "model/access/privacy.h"
#include "model/types/fields.h"
#include "model/types/packed_step.h"
#include "model/types/size.h"
#include "model/wire/redaction.h"

namespace xce::push {
namespace {

constexpr char kEveryUser[] = "\xff";  // a Consumer::viewer
constexpr size_t kEventsPerProgress = 256;
constexpr uint64_t kMaxTrimmedPerFlush = 4096;  // events

int64_t bytes_of(const Event& event, bool full) {
  return static_cast<int64_t>(encoded_bytes(event, full));
}

int64_t item_bytes(const Item& item, bool full) {
  constexpr int64_t kOtherItemBytes = 128;
  const auto* const event = std::get_if<EventPtr>(&item);
  if (event == nullptr) return kOtherItemBytes;
  return bytes_of(**event, full);
}

EventPtr with_alloc(const Event& digest, const Alloc& alloc) {
  auto event = std::make_shared<Event>(digest);
  std::get<Job>(*event).allocs.push_back(alloc);
  return event;
}

// What an event takes in the ring.
int64_t memory_of(const Event& event) {
  int64_t n = static_cast<int64_t>(sizeof(Event)) + 96;
  if (const Host* host = std::get_if<Host>(&event))
    n += static_cast<int64_t>(host->completing.size() * sizeof(CompletingJob));
  const Job* job = std::get_if<Job>(&event);
  if (job == nullptr) return n;
  n += static_cast<int64_t>(job->attempts->earlier.size() * sizeof(Attempt));
  const auto add_text = [&n](const char*, const auto& field) {
    if constexpr (std::is_same_v<std::decay_t<decltype(plain(field))>, std::string>)
      if (plain(field).capacity() > 15) n += static_cast<int64_t>(plain(field).capacity()) + 16;
    if constexpr (std::is_same_v<std::decay_t<decltype(field)>, CodedText>)
      n += 2 * static_cast<int64_t>(field.text().size());  // with its arguments
  };
  each_field(*job, add_text);
  each_field(job->spec, add_text);
  return n + static_cast<int64_t>(job->allocs.size() * sizeof(Alloc));
}

bool has_private(const Event& event) {
  const Job* const job = std::get_if<Job>(&event);
  return job != nullptr && has_private_fields(*job);
}

// An event that has private fields, as this viewer may see it.
EventPtr for_viewer(const EventPtr& event, const std::string& viewer) {
  const Job& job = std::get<Job>(*event);
  if (viewer == kEveryUser || (!viewer.empty() && viewer == job.spec.user)) return event;
  Job visible = job;
  remove_private_fields(&visible);
  return std::make_shared<const Event>(std::move(visible));
}

// What a restricted viewer gets of an event; null: nothing.
EventPtr without_hidden(const EventPtr& event, const Viewer* viewer) {
  if (viewer == nullptr) return event;
  const authz::Sight sight = authz::sight_of(*viewer, authz::subject_of(*event));
  if (sight != authz::Sight::kRedacted) return sight == authz::Sight::kAll ? event : nullptr;
  std::optional<Event> redacted = authz::without_usage_or_owner(*event);  // a job: for_viewer()
  return redacted ? std::make_shared<const Event>(*std::move(redacted)) : event;
}

Job for_launch(const Job& job) {
  Job whole = without_other_rows(job);
  whole.spec.dependencies.clear();
  return whole;
}

EventPtr for_schedulers(const Event& event) {
  constexpr size_t kManyHosts = 16;
  const Job* const job = std::get_if<Job>(&event);
  if (job == nullptr || job->spec.step == nullptr || job_hosts_of(*job->spec.step) < kManyHosts)
    return nullptr;
  return std::make_shared<const Event>(without_step_lists(*job));
}

}  // namespace

void Hub::restored(Index applied) {
  first_position_ += ring_.size();
  ring_.clear();
  ring_memory_ = 0;
  private_end_.clear();
  applied_ = gone_ = applied;
  holders_.clear();
}

void Hub::holding(const Job& job) {
  holders_[job.id] = job.allocs.hosts();
}

std::vector<std::string> Hub::audience(const Event& event) {
  if (const auto* job = std::get_if<Job>(&event)) {
    std::vector<std::string> hosts = job->allocs.hosts();
    std::vector<std::string> all = hosts;
    const auto held = holders_.find(job->id);
    if (held != holders_.end() && held->second != hosts) {
      const std::set<std::string_view> current(hosts.begin(), hosts.end());
      for (const std::string& host : held->second)
        if (current.count(host) == 0) all.push_back(host);
    }
    if (has_hosts(job->state))
      holders_[job->id] = std::move(hosts);
    else if (held != holders_.end())
      holders_.erase(held);
    return all;
  }
  if (const auto* host = std::get_if<Host>(&event)) return {host->attrs.name};
  if (const auto* removed = std::get_if<HostRemoved>(&event)) return {removed->name};
  if (const auto* outbox = std::get_if<OutboxApplied>(&event)) return {outbox->host};
  if (const auto* removed = std::get_if<JobRemoved>(&event)) holders_.erase(removed->id);
  return {};
}

void Hub::give(ConnId conn, Own own) {
  Consumer& consumer = consumers_.at(conn);
  if (consumer.own.empty()) due_.emplace(conn, &consumer);
  consumer.own.push_back(std::move(own));
}

// `hosts` starts with those of the job's allocations, in their order.
void Hub::job_to_workers(Index index, const Job& job, const std::vector<std::string>& hosts,
                         const std::function<void()>& count_progress) {
  EventPtr whole, digest;
  for (size_t place = 0; place < hosts.size(); ++place) {
    count_progress();
    const ConnId conn = worker_of(hosts[place]);
    if (conn == 0) continue;
    if (!consumers_.at(conn).takes_digests || (place == 0 && may_launch(job))) {
      if (whole == nullptr) whole = std::make_shared<const Event>(for_launch(job));
      give(conn, {index, whole});
      continue;
    }
    if (digest == nullptr) digest = std::make_shared<const Event>(digest_of(job));
    const Alloc* const own = alloc_beyond_digest(job, place);
    give(conn, {index, digest, own == nullptr ? nullptr : std::make_shared<const Alloc>(*own)});
  }
}

void Hub::to_watchers(Index index, const EventPtr& event) {
  if (watchers_.empty()) return;
  const auto* job = std::get_if<Job>(event.get());
  const auto* removed = std::get_if<JobRemoved>(event.get());
  if (job == nullptr && removed == nullptr) return;
  const JobId first = job != nullptr ? job->id : removed->id;
  const uint32_t tasks = job != nullptr ? job->tasks : removed->tasks;
  const auto give_visible = [this, index](ConnId conn, const EventPtr& whole) {
    if (without_hidden(whole, consumers_.at(conn).restriction.get()) == nullptr) return;
    const EventPtr visible =
        has_private(*whole) ? for_viewer(whole, consumers_.at(conn).viewer) : whole;
    give(conn, {index, visible});
  };
  if (tasks == 1) {
    for (auto it = watchers_.lower_bound({first, 0}); it != watchers_.end() && it->first == first;
         ++it)
      give_visible(it->second, event);
    return;
  }
  for (auto& [conn, consumer] : consumers_) {
    const std::vector<JobId>& jobs = consumer.jobs;
    const auto begin = std::lower_bound(jobs.begin(), jobs.end(), first);
    const auto end = std::lower_bound(begin, jobs.end(), first + tasks);
    if (begin == end) continue;
    const auto span = static_cast<uint32_t>(*std::prev(end) - *begin + 1);
    const auto part = std::make_shared<const Event>(
        job != nullptr ? Event(part_of(*job, *begin, span)) : Event(JobRemoved{*begin, span}));
    give_visible(conn, part);
  }
}

void Hub::add(Index index, std::vector<Event> events, const std::function<void()>& on_progress) {
  applied_ = index;
  size_t progress = 0;
  const std::function<void()> count_progress = [&] {
    if (++progress % kEventsPerProgress == 0 && on_progress) on_progress();
  };
  for (Event& event : events) {
    count_progress();
    const std::vector<std::string> hosts = audience(event);
    // Only workers get bodies: the ring must not keep those of jobs that have left the state.
    // Every job has a submit key, so without it most events are the same for all consumers.
    if (Job* job = std::get_if<Job>(&event)) {
      job_to_workers(index, *job, hosts, count_progress);
      job->spec.body = nullptr;
      job->spec.submit_key = std::string();
      job->spec.body_hash = 0;
    }
    const auto shared = std::make_shared<const Event>(std::move(event));
    if (!std::holds_alternative<Job>(*shared)) {
      for (const std::string& host : hosts)
        if (const ConnId conn = worker_of(host)) give(conn, {index, shared});
    }
    if (std::holds_alternative<OutboxApplied>(*shared)) continue;  // concerns its worker alone
    to_watchers(index, shared);
    ring_.push_back(
        {index, shared, bytes_of(*shared, false), memory_of(*shared), for_schedulers(*shared)});
    if (const EventPtr& short_step = ring_.back().for_schedulers) {
      ring_.back().memory += memory_of(*short_step);
      short_steps_end_ = end_position();
    }
    if (has_private(*shared)) {
      ring_.back().has_private = true;
      private_end_[std::get<Job>(*shared).spec.user] = private_end_[kEveryUser] = end_position();
    }
    ring_.back().memory += new_dependency_bytes(*shared);
    ring_memory_ += ring_.back().memory;
    trim_after_adding();
  }
  for (; !events.empty(); events.pop_back()) count_progress();
}

void Hub::trim_after_adding() {
  if (consumers_.empty())
    trim_ring(options_.ring_events, options_.ring_bytes, end_position());
  else
    trim_ring(options_.lag_events, options_.lag_bytes, end_position());
}

// Successive events of a job or array share one list, which counts once.
int64_t Hub::new_dependency_bytes(const Event& event) {
  const Job* const job = std::get_if<Job>(&event);
  if (job == nullptr || job->spec.dependencies.empty()) return 0;
  const std::vector<Dependency>& list = job->spec.dependencies;
  if (std::exchange(counted_dependencies_, list.data()) == list.data()) return 0;
  return static_cast<int64_t>(list.size() * sizeof(Dependency));
}

void Hub::trim_ring(size_t events, int64_t bytes, uint64_t until) {
  while ((ring_.size() > events || ring_memory_ > bytes) && first_position_ < until) {
    gone_ = ring_.front().index;
    ring_memory_ -= ring_.front().memory;
    if (ring_.front().has_private) {
      const auto owner = private_end_.find(std::get<Job>(*ring_.front().event).spec.user);
      if (owner != private_end_.end() && owner->second == first_position_ + 1)
        private_end_.erase(owner);
    }
    ring_.pop_front();
    ++first_position_;
  }
}

Hub::Consumer& Hub::put(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
                        Restriction restriction) {
  remove(conn);
  Consumer& consumer = consumers_[conn];
  consumer.role = role;
  consumer.host = std::string(host);
  consumer.flow = std::move(flow);
  consumer.restriction = std::move(restriction);
  consumer.next = end_position();
  if (consumer.worker()) {
    end(worker_of(consumer.host));  // it would get no more events
    workers_[consumer.host] = conn;
  }
  due_.emplace(conn, &consumer);
  return consumer;
}

void Hub::join(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
               Restriction restriction) {
  put(conn, role, host, std::move(flow), std::move(restriction));
}

void Hub::send_digests(ConnId conn) { consumers_.at(conn).takes_digests = true; }

void Hub::reveal_jobs_of(ConnId conn, const std::string& user, bool administrator) {
  if (administrator || user != kEveryUser)
    consumers_.at(conn).viewer = administrator ? kEveryUser : user;
}

void Hub::subscribe(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
                    Index from, Restriction restriction) {
  Consumer& consumer = put(conn, role, host, std::move(flow), std::move(restriction));
  if (from == 0 || from == applied_) return;
  // A worker's events of the past are not kept for it alone: it takes the state anew.
  if (from < gone_ || from > applied_ || consumer.worker()) {
    consumer.own.push_back({applied_, Gap{applied_}});
    return;
  }
  const auto after =
      std::upper_bound(ring_.begin(), ring_.end(), from,
                       [](Index index, const Entry& entry) { return index < entry.index; });
  consumer.next = first_position_ + static_cast<uint64_t>(after - ring_.begin());
}

void Hub::watch(ConnId conn, Role role, std::shared_ptr<Flow> flow, std::vector<JobId> jobs,
                Restriction restriction) {
  std::sort(jobs.begin(), jobs.end());
  jobs.erase(std::unique(jobs.begin(), jobs.end()), jobs.end());
  Consumer& consumer = put(conn, role, "", std::move(flow), std::move(restriction));
  for (JobId id : jobs) watchers_.emplace(id, conn);
  consumer.jobs = std::move(jobs);
}

void Hub::remove(ConnId conn) {
  const auto it = consumers_.find(conn);
  if (it == consumers_.end()) return;
  for (JobId id : it->second.jobs) watchers_.erase({id, conn});
  const auto worker = workers_.find(it->second.host);
  if (worker != workers_.end() && worker->second == conn) workers_.erase(worker);
  due_.erase(conn);
  consumers_.erase(it);
}

void Hub::send(ConnId conn, Item item) {
  if (subscribed(conn)) give(conn, {applied_, std::move(item)});
}

std::vector<ConnId> Hub::schedulers() const {
  std::vector<ConnId> all;
  for (const auto& [conn, consumer] : due_)
    if (consumer->role == Role::kScheduler) all.push_back(conn);
  return all;
}

void Hub::to_schedulers(const Item& item) {
  for (const ConnId conn : schedulers()) send(conn, item);
}

ConnId Hub::worker_of(std::string_view host) const {
  const auto it = workers_.find(std::string(host));
  return it == workers_.end() ? 0 : it->second;
}

void Hub::end(ConnId conn) {
  if (!subscribed(conn)) return;
  remove(conn);
  finished_.push_back(conn);
}

void Hub::end_all() {
  for (const auto& [conn, consumer] : consumers_) finished_.push_back(conn);
  due_.clear();
  consumers_.clear();
  workers_.clear();
  watchers_.clear();
}

Hub::BatchStart Hub::start_of(const Consumer& consumer) const {
  const auto end = private_end_.find(consumer.viewer);
  const bool sees_more = end != private_end_.end() && consumer.next < end->second;
  return {consumer.next, consumer.role == Role::kScheduler && consumer.next < short_steps_end_,
          sees_more ? consumer.viewer : "", consumer.restriction.get()};
}

std::pair<std::shared_ptr<const Batch>, uint64_t> Hub::batch_at(const BatchStart& start) {
  const auto& [position, short_steps, viewer, restriction] = start;
  const auto known = batches_.find(start);
  if (known != batches_.end()) return known->second;
  auto batch = std::make_shared<Batch>();
  size_t i = position - first_position_;
  while (i < ring_.size() && batch->items.size() < options_.batch_events) {
    const Entry& entry = ring_[i];
    const bool shortened = short_steps && entry.for_schedulers != nullptr;
    const EventPtr event =
        without_hidden(shortened ? entry.for_schedulers : entry.event, restriction);
    if (event == nullptr) {
      ++i;
      continue;
    }
    const int64_t bytes = shortened ? bytes_of(*entry.for_schedulers, false) : entry.bytes;
    if (!batch->items.empty() && batch->estimated_bytes + bytes > options_.batch_bytes) break;
    batch->items.emplace_back(entry.has_private ? for_viewer(event, viewer) : event);
    batch->estimated_bytes += bytes;
    ++i;
  }
  // A batch that ends inside an entry's events must not promise the whole entry.
  batch->revision = i == ring_.size()                      ? applied_
                    : ring_[i].index == ring_[i - 1].index ? ring_[i].index - 1
                                                           : ring_[i - 1].index;
  auto made = std::make_pair(std::shared_ptr<const Batch>(std::move(batch)), first_position_ + i);
  batches_[start] = made;
  return made;
}

bool Hub::flush_ring(ConnId conn, Consumer* consumer, Out* out) {
  if (consumer->next < first_position_) return false;
  // Others' deliveries are shared, but only later ones than what this consumer got before: its
  // events stay in order.
  size_t earliest = consumer->sent_own ? out->deliveries.size() : 0;
  consumer->sent_own = false;
  while (consumer->next < end_position() && !consumer->flow->full(options_.high_water_bytes)) {
    const BatchStart start = start_of(*consumer);
    const auto [batch, next] = batch_at(start);
    const auto known = delivery_of_.find(start);
    size_t place = out->deliveries.size();
    if (known != delivery_of_.end() && known->second >= earliest)
      place = known->second;
    else
      out->deliveries.push_back({batch, {}});
    delivery_of_[start] = place;
    out->deliveries[place].to.push_back(conn);
    earliest = place + 1;
    consumer->flow->bytes += batch->estimated_bytes;
    consumer->next = next;
  }
  return true;
}

bool Hub::flush_own(ConnId conn, Consumer* consumer, Out* out) {
  if (consumer->own.size() > options_.lag_events) return false;
  while (!consumer->own.empty() && !consumer->flow->full(options_.high_water_bytes)) {
    auto batch = std::make_shared<Batch>();
    batch->full = consumer->worker();
    Index last = 0;
    while (!consumer->own.empty() && batch->items.size() < options_.batch_events) {
      Own& own = consumer->own.front();
      if (const auto alloc = std::exchange(own.alloc, nullptr))
        own.item = with_alloc(*std::get<EventPtr>(own.item), *alloc);
      const int64_t bytes = item_bytes(own.item, batch->full);
      if (!batch->items.empty() && batch->estimated_bytes + bytes > options_.batch_bytes) break;
      last = own.index;
      batch->items.push_back(std::move(own.item));
      batch->estimated_bytes += bytes;
      consumer->own.pop_front();
    }
    if (consumer->narrow())
      batch->revision = consumer->own.empty()                 ? applied_
                        : consumer->own.front().index == last ? last - 1
                                                              : last;
    else  // promises nothing about events that are still to come from the ring
      batch->revision =
          consumer->next > first_position_ && consumer->next - first_position_ <= ring_.size()
              ? ring_[consumer->next - first_position_ - 1].index
              : gone_;
    if (!consumer->narrow() && consumer->next == end_position()) batch->revision = applied_;
    consumer->flow->bytes += batch->estimated_bytes;
    out->deliveries.push_back({std::move(batch), {conn}});
    consumer->sent_own = true;
  }
  return true;
}

Hub::Out Hub::flush() {
  Out out;
  batches_.clear();
  delivery_of_.clear();
  std::vector<ConnId> slow;
  const ConnId first = std::exchange(resume_at_, 0);
  size_t queues = 0;
  for (auto it = due_.begin(); it != due_.end();) {
    const auto [conn, consumer] = *it;
    if (consumer->narrow() && (conn < first || queues == options_.queues_per_flush)) {
      if (conn >= first && resume_at_ == 0) resume_at_ = conn;
      out.more = true;
      ++it;
      continue;
    }
    const size_t deliveries = out.deliveries.size();
    const bool kept =
        flush_own(conn, consumer, &out) && (consumer->narrow() || flush_ring(conn, consumer, &out));
    if (!kept) slow.push_back(conn);
    if (consumer->narrow() && out.deliveries.size() > deliveries) ++queues;
    it = consumer->narrow() && consumer->own.empty() ? due_.erase(it) : std::next(it);
  }
  for (ConnId conn : slow) remove(conn);
  if (ring_.size() > options_.ring_events || ring_memory_ > options_.ring_bytes) {
    uint64_t needed = end_position();
    for (const auto& [conn, consumer] : due_)
      if (!consumer->narrow()) needed = std::min(needed, consumer->next);
    const uint64_t until = std::min(needed, first_position_ + kMaxTrimmedPerFlush);
    trim_ring(options_.ring_events, options_.ring_bytes, until);
    out.more = out.more || (until < needed && first_position_ == until);
  }
  out.too_slow = std::move(slow);
  if (!finished_.empty()) {
    auto batch = std::make_shared<Batch>();
    batch->revision = applied_;
    batch->items.emplace_back(Gap{applied_});
    out.deliveries.push_back({std::move(batch), finished_});
    out.finished = std::move(finished_);
    finished_.clear();
  }
  return out;
}

}  // namespace xce::push
