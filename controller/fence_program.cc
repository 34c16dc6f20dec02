#include "controller/fence_program.h"

#include <atomic>
#include <mutex>
#include <utility>
#include <vector>

#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

class FenceProgram final : public Fencer {
 public:
  FenceProgram(std::string path, std::chrono::milliseconds limit)
      : path_(std::move(path)), limit_(limit) {}
  FenceProgram(const FenceProgram&) = delete;
  FenceProgram& operator=(const FenceProgram&) = delete;
  ~FenceProgram() override { shared_->stop = true; }

  void start(const FenceRequest& request) override {
    const auto run = [shared = shared_, path = path_, limit = limit_, request] {
      const ProgramEnd end = run_site_filter(
          path, "", {"XCE_HOST=" + request.host, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}, limit,
          &shared->stop);
      const std::lock_guard<std::mutex> lock(shared->mutex);
      shared->ends.emplace_back(request, end.failure);
    };
    if (running_ >= kMaxFencePrograms || !run_detached(run)) {
      spdlog::error("cannot fence host {}: too many fence programs are already running",
                    request.host);
      return;
    }
    ++running_;
    spdlog::warn("running {} to fence host {}", path_, request.host);
  }

  std::vector<FenceRequest> take_confirmed() override {
    std::vector<FenceRequest> confirmed;
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    for (auto& [request, failure] : std::exchange(shared_->ends, {})) {
      --running_;
      if (failure.empty())
        confirmed.push_back(std::move(request));
      else
        spdlog::error("host {} was not fenced: {}: {}", request.host, path_, failure);
    }
    return confirmed;
  }

 private:
  struct Shared {  // with the threads, which may outlive this object
    std::atomic<bool> stop{false};
    std::mutex mutex;
    std::vector<std::pair<FenceRequest, std::string>> ends;  // with ProgramEnd::failure
  };

  const std::string path_;
  const std::chrono::milliseconds limit_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  size_t running_ = 0;
};

}  // namespace

std::shared_ptr<Fencer> make_fence_program(std::string path, std::chrono::milliseconds limit) {
  return std::make_shared<FenceProgram>(std::move(path), limit);
}

}  // namespace xce::service
