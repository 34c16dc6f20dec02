// Questions of clients that a daemon answers: a worker about a job's output, the active scheduler
// about itself. PURE: the caller gives the time.
#ifndef XCE_CONTROLLER_SERVICE_READS_QUESTIONS_H_
#define XCE_CONTROLLER_SERVICE_READS_QUESTIONS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/service/request.h"

namespace xce::service {

struct Question {
  Request request;  // of who asked
  ConnId asked = 0;
  std::string daemon;  // that was asked: "worker h1"
  std::string advice;  // what to do without its answer
  uint64_t deadline_ms = 0;
  std::string host = {}, addresses = {};  // of a file stream; the addresses have commas between
};

class Questions {
 public:
  // Their ids start at `first`, random per start of the process, so that a late answer to an
  // earlier process matches nothing.
  explicit Questions(uint64_t first) : next_(first) {}

  uint64_t add(Question question) {
    const uint64_t id = next_++;
    open_[id] = std::move(question);
    return id;
  }
  // The question that this daemon's answer belongs to, once.
  std::optional<Question> take(uint64_t id, const std::string& daemon) {
    const auto it = open_.find(id);
    if (it == open_.end() || it->second.daemon != daemon) return std::nullopt;
    Question question = std::move(it->second);
    open_.erase(it);
    return question;
  }
  std::vector<Question> take_late(uint64_t now_ms) {
    return take_if([now_ms](const Question& each) { return each.deadline_ms <= now_ms; });
  }
  // Those that this connection will not answer any more.
  std::vector<Question> take_of(ConnId asked) {
    return take_if([asked](const Question& each) { return each.asked == asked; });
  }
  std::vector<Question> take_all() {
    return take_if([](const Question&) { return true; });
  }

 private:
  template <typename Wanted>
  std::vector<Question> take_if(Wanted wanted) {
    std::vector<Question> taken;
    for (auto it = open_.begin(); it != open_.end();) {
      if (!wanted(it->second)) {
        ++it;
        continue;
      }
      taken.push_back(std::move(it->second));
      it = open_.erase(it);
    }
    return taken;
  }

  uint64_t next_;
  std::map<uint64_t, Question> open_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_QUESTIONS_H_
