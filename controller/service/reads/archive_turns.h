// Queries of the job history, fair between users: the archive reads from disk for one query after
// the other, and one user's many queries must not hold up everybody else's. Thread: the consensus
// thread. No I/O of its own.
#ifndef XCE_CONTROLLER_SERVICE_READS_ARCHIVE_TURNS_H_
#define XCE_CONTROLLER_SERVICE_READS_ARCHIVE_TURNS_H_

#include <cstddef>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "controller/history/archive.h"
#include "controller/service/writes/fair_queue.h"

namespace xce::service {

class ArchiveTurns {
 public:
  using Done = std::function<void(absl::StatusOr<history::Page>)>;
  explicit ArchiveTurns(history::Archive* archive) : archive_(archive) {}

  bool idle() const { return under_way_ == 0 && questions_.empty(); }
  // False: too many questions of this sender wait already; done will not be called.
  bool find(const Sender& sender, history::Query query, Done done) {
    if (questions_.bytes(sender) >= kMostWaiting) return false;
    questions_.add(sender, {std::move(query), std::move(done)}, 1);
    ask();
    return true;
  }

 private:
  static constexpr size_t kMostWaiting = 50;  // of one sender: each holds a page
  static constexpr size_t kMostUnderWay = 2;  // one is answered while the next is on its way
  struct Question {
    history::Query query;
    Done done;
  };

  void ask() {
    while (under_way_ < kMostUnderWay && !questions_.empty()) {
      Question next = questions_.take(1).second;
      ++under_way_;
      archive_->find(std::move(next.query),
                     [this, done = std::move(next.done)](absl::StatusOr<history::Page> page) {
                       --under_way_;
                       ask();
                       done(std::move(page));
                     });
    }
  }

  history::Archive* const archive_;  // null: there is none
  FairQueue<Question> questions_;
  size_t under_way_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_ARCHIVE_TURNS_H_
