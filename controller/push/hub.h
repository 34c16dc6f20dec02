// The hub: takes the events of every applied log entry and says which connection gets which.
// Thread: the consensus thread. No I/O: flush() returns what to send.
//
// Consumers that get everything (schedulers, apiservers, users) share one ring of recent events and
// differ only in how far they have read it. A consumer that reads slowly stays behind in the ring;
// when the ring moves past it, it is dropped, and gets a GAP when it subscribes again. A worker
// gets only what concerns its host, in a queue of its own; clients that watch single jobs do, too.
#ifndef XCE_CONTROLLER_PUSH_HUB_H_
#define XCE_CONTROLLER_PUSH_HUB_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "controller/push/batch.h"
#include "model/types/access.h"

namespace xce::push {

struct HubOptions {
  size_t ring_events = 65536;    // kept for consumers that resume
  size_t lag_events = 262144;    // kept while a consumer has not got them; more: it is dropped
  int64_t ring_bytes = 8 << 20;  // of the former, in memory, about
  int64_t lag_bytes = 96 << 20;  // of the latter
  int64_t high_water_bytes =
      1024 * 1024;             // a connection with more unsent bytes gets no further events yet
  size_t batch_events = 2048;  // at most, in one Push
  int64_t batch_bytes = 1024 * 1024;  // at most, in one Push, unless a single event is larger
  // Workers and watchers that get events in one flush. Serving all hosts of a wide job at once
  // would keep the primary silent for so long that the standbys replace it.
  size_t queues_per_flush = 256;
};

class Hub {
 public:
  struct Out {
    std::vector<Delivery> deliveries;  // in order
    std::vector<ConnId> finished;      // got a GAP as their last: close once everything is sent
    std::vector<ConnId> too_slow;      // fell out of the ring: close at once
    bool more = false;                 // flush again without waiting
  };

  // A consumer gets only what this viewer may see. Null: nothing is hidden from it.
  using Restriction = std::shared_ptr<const Viewer>;

  explicit Hub(HubOptions options = {}) : options_(options) {}

  // Events up to `applied` are unknown here (a start, or a snapshot took their place).
  void restored(Index applied);
  // After restored(): a job that holds hosts in the state that took their place.
  void holding(const Job& job);
  // The events of the entry at `index`, which rises.
  // on_progress: called after every few hundred events or hosts. It may call end_all() and send().
  void add(Index index, std::vector<Event> events, const std::function<void()>& on_progress = {});

  // From now on, events after `index` go to this connection. A second join or subscribe replaces
  // the first.
  void join(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
            Restriction restriction);
  // From now on, this joined worker gets a job's full record only when it may have to launch it,
  // and otherwise a digest (job_digest.h) with its own allocation.
  void send_digests(ConnId conn);
  // From now on, this consumer gets the private fields (model/wire/redaction.h) of the user's jobs,
  // or as an administrator of all jobs. Other consumers, except workers, get only public fields.
  void reveal_jobs_of(ConnId conn, const std::string& user, bool administrator);
  // Like join, but resumes after `from` (0: now). When events after it are gone, a GAP comes first.
  void subscribe(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
                 Index from, Restriction restriction);
  // From now on, the events of these jobs, and no others, go to this connection. Of a record that
  // stands for several of them it gets one event: for the tasks from the first to the last of them.
  void watch(ConnId conn, Role role, std::shared_ptr<Flow> flow, std::vector<JobId> jobs,
             Restriction restriction);
  void remove(ConnId conn);
  bool subscribed(ConnId conn) const { return consumers_.count(conn) > 0; }

  // One item to one connection, subscribed or not being its own matter: unknown connections are
  // ignored.
  void send(ConnId conn, Item item);
  std::vector<ConnId> schedulers() const;
  // One item to every scheduler.
  void to_schedulers(const Item& item);
  // The newest joined connection of a host's worker; 0: none.
  ConnId worker_of(std::string_view host) const;

  // Tells a consumer that it must take the state anew and reconnect: GAP, then close. (The role is
  // lost, the host was given up.)
  void end(ConnId conn);
  void end_all();

  bool empty() const { return consumers_.empty(); }
  // What to send now. To be called once a turn of the loop.
  Out flush();

 private:
  struct Entry {
    Index index;
    EventPtr event;
    int64_t bytes;   // to send, an estimate
    int64_t memory;  // in bytes, an estimate
    EventPtr for_schedulers;  // of a step with many hosts; null: the same event
    bool has_private = false;
  };
  struct Own {
    Index index;
    Item item;
    // If set, `item` is a digest that the job's hosts share. The flush adds this to a copy of it.
    std::shared_ptr<const Alloc> alloc = nullptr;
  };
  struct Consumer {
    Role role = Role::kNone;
    std::string host;  // of a worker
    std::shared_ptr<Flow> flow;
    uint64_t next = 0;        // position in the ring; of no meaning for a narrow one
    std::deque<Own> own;      // a narrow one's events; items for this consumer alone
    bool sent_own = false;    // in the flush under way
    std::vector<JobId> jobs;  // that it watches
    bool takes_digests = false;
    std::string viewer;  // the user whose private fields it gets; kEveryUser; or empty
    Restriction restriction;
    bool worker() const { return role == Role::kWorker; }
    bool narrow() const { return worker() || !jobs.empty(); }  // gets nothing from the ring
  };

  // Drops the oldest events, down to that many of so many bytes, but none from position `until` on.
  void trim_ring(size_t events, int64_t bytes, uint64_t until);
  void trim_after_adding();
  int64_t new_dependency_bytes(const Event& event);
  uint64_t end_position() const { return first_position_ + ring_.size(); }
  Consumer& put(ConnId conn, Role role, std::string_view host, std::shared_ptr<Flow> flow,
            Restriction restriction);
  void give(ConnId conn, Own own);
  std::vector<std::string> audience(const Event& event);
  void job_to_workers(Index index, const Job& job, const std::vector<std::string>& hosts,
                      const std::function<void()>& count_progress);
  void to_watchers(Index index, const EventPtr& event);
  // A ring position, whether steps are shortened, and a Consumer's viewer and restriction.
  using BatchStart = std::tuple<uint64_t, bool, std::string, const Viewer*>;
  BatchStart start_of(const Consumer& consumer) const;
  // The shared batch that starts there; made once a flush.
  std::pair<std::shared_ptr<const Batch>, uint64_t> batch_at(const BatchStart& start);
  bool flush_own(ConnId conn, Consumer* consumer, Out* out);
  bool flush_ring(ConnId conn, Consumer* consumer, Out* out);

  const HubOptions options_;
  Index applied_ = 0;
  Index gone_ = 0;               // events up to here are not in the ring
  uint64_t first_position_ = 0;  // of ring_.front(); positions count events ever added
  std::deque<Entry> ring_;
  int64_t ring_memory_ = 0;  // of its entries
  const void* counted_dependencies_ = nullptr;  // the list that ring_memory_ counted last
  std::unordered_map<ConnId, Consumer> consumers_;
  // Those that flush() looks at: all that read the ring, and others while they have items. Thousands
  // of idle workers cost a turn nothing.
  std::map<ConnId, Consumer*> due_;
  ConnId resume_at_ = 0;  // the narrow consumer at which the last flush reached queues_per_flush
  std::unordered_map<std::string, ConnId> workers_;  // by host
  absl::btree_set<std::pair<JobId, ConnId>> watchers_;
  std::map<JobId, std::vector<std::string>>
      holders_;  // hosts of the jobs that hold any: they hear of the loss as well
  std::vector<ConnId> finished_;
  // Of the flush under way: each start position's batch and its end; its newest index in
  // Out::deliveries.
  std::map<BatchStart, std::pair<std::shared_ptr<const Batch>, uint64_t>> batches_;
  std::map<BatchStart, size_t> delivery_of_;
  uint64_t short_steps_end_ = 0;  // no entry from this position on has for_schedulers
  // By viewer: no entry from this position on has private fields for them. Consumers for which there
  // are none share their batches.
  std::map<std::string, uint64_t> private_end_;
};

}  // namespace xce::push

#endif  // XCE_CONTROLLER_PUSH_HUB_H_
