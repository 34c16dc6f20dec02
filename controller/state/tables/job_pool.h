// Memory for job records. A record that is allocated alone costs 16 bytes more than one in a block,
// and a waiting job may take 1 KiB in all. A block is freed with its last record. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_JOB_POOL_H_
#define XCE_CONTROLLER_STATE_TABLES_JOB_POOL_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "model/types/job.h"

namespace xce::state {

class JobPool {
 public:
  JobPool();
  JobPool(const JobPool&) = delete;
  JobPool& operator=(const JobPool&) = delete;
  ~JobPool();

  // The record stays at its address until it is released, or the pool is destroyed.
  Job* make(Job&& job);
  void release(Job* job);
  size_t blocks() const { return blocks_.size(); }

 private:
  class Block;

  std::map<const void*, std::unique_ptr<Block>, std::greater<>> blocks_;  // by address
  std::set<Block*> with_room_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_JOB_POOL_H_
