// Notices that a directory service of groups, such as SSSD, is down. getgrouplist() then returns
// fewer groups without an error. So the groups that the directory has had serve as probes: if none
// of them exists any more, it does not answer. Thread safe; the calls can block.
#ifndef XCE_WORKER_AGENT_GROUP_DIRECTORY_H_
#define XCE_WORKER_AGENT_GROUP_DIRECTORY_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace xce::worker {

class GroupDirectory {
 public:
  struct Sources {
    std::function<std::set<uint32_t>()> local_groups;  // those in /etc/group
    std::function<bool(uint32_t gid)> exists;          // in any source
  };
  static Sources system_sources();

  explicit GroupDirectory(Sources sources) : sources_(std::move(sources)) {}

  // Whether the directory took part in this answer of getgrouplist(), as far as that can be known.
  bool has_answered(uint32_t primary_gid, const std::vector<uint32_t>& groups);

 private:
  void remember(uint32_t gid);

  const Sources sources_;
  std::mutex mutex_;
  std::deque<uint32_t> probes_;  // guarded by mutex_; the most recently seen first
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_GROUP_DIRECTORY_H_
