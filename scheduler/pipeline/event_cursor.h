// How far the scheduler has followed the cluster's events, and whether it can resume from there.
// PURE; not thread safe.
//
// The view is a loaded state plus every event up to position(), in order. Events that could follow
// a gap are ignored: the cursor is paused until a subscription from position() delivers them again.
#ifndef XCE_SCHEDULER_PIPELINE_EVENT_CURSOR_H_
#define XCE_SCHEDULER_PIPELINE_EVENT_CURSOR_H_

#include <cstdint>

#include "model/types/event.h"

namespace xce::sched {

class EventCursor {
 public:
  // A load of this cluster's state begins. It covers all events that were ignored so far.
  void begin_load(uint64_t cluster_id) {
    cluster_id_ = cluster_id;
    position_ = stream_start_;
    loaded_ = paused_ = false;
    confirmed_ = true;
  }
  void end_load() { loaded_ = true; }

  // The join was applied at `revision`, and events flow from there. A position that is not before
  // the join belongs to another log.
  void joined(Index revision) {
    stream_start_ = revision;
    if (!paused_ || revision <= position_) loaded_ = false;
  }
  // The controller skips the events up to `revision`, or ends the subscription.
  void gap(Index revision) {
    stream_start_ = revision;
    paused_ = true;
  }

  // Call these two only while no events flow: all events of a batch carry the revision of its end, so
  // a batch must be accepted or ignored as a whole.
  void pause() { paused_ = true; }
  void resume() {
    paused_ = false;
    confirmed_ = false;
  }
  // A primary of this cluster has answered the subscription that followed resume().
  void confirm(uint64_t cluster_id) {
    confirmed_ = true;
    if (cluster_id != cluster_id_) loaded_ = false;  // its revisions are unrelated
  }

  // Whether an event of the batch that ends at `revision` belongs in the view.
  bool accept(Index revision) {
    if (!paused_) position_ = revision;
    return !paused_;
  }

  Index position() const { return position_; }
  bool can_resume() const { return loaded_ && position_ != 0; }
  // The state is loaded, and no event since then is known to be missing.
  bool following() const { return loaded_ && !paused_ && confirmed_; }

 private:
  uint64_t cluster_id_ = 0;
  Index position_ = 0;
  Index stream_start_ = 0;  // revision of the latest join or gap
  bool loaded_ = false;
  bool paused_ = false;
  bool confirmed_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_EVENT_CURSOR_H_
