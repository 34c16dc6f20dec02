#include "e2e/sim/fault_sim/short_disk.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/codes/service.h"

namespace xce::sim {
namespace {

constexpr HostId kHeavyUserHost = 110;
constexpr uint64_t kMiB = uint64_t{1} << 20, kNeededBytes = 100 * kMiB;
// Each fits into an entry of the simulated log, and together they exceed the exempt 1 MiB.
constexpr size_t kLargeJobs = 45, kLargeJobBytes = 25'000;
constexpr uint64_t kReportEvery = kSecond, kEachPhaseWithin = 10 * kSecond;

class ShortDisk {
 public:
  ShortDisk(std::vector<Machine*> members, Clients* clients)
      : members_(std::move(members)),
        world_(*members_.front()->world()),
        clock_(&world_),
        process_(&world_, &clock_) {
    process_.enter([&] {
      client_.emplace(clients, &process_, kHeavyUserHost, user_named("heavy", 1100), 4000);
    });
    process_.spawn([this] { keep_submitting(); });
  }
  ~ShortDisk() { process_.end(); }

  void run(User* light_user) {
    expect("the heavy user's jobs are accepted", [this] { return accepted_ >= kLargeJobs; });
    short_ = members_[world_.random().below(members_.size())];
    world_.tell(absl::StrCat("node ", short_->id(), " is short of disk space"));
    report_disks();
    world_.run_until(world_.now() + world_.random().below(200) * kMs);
    restart_primary();
    refused_ = 0;
    expect("the heavy user is refused", [this] { return refused_ != 0; });
    const std::shared_ptr<const bool> written = light_user->write_once();
    expect("a light user's job is accepted", [&written] { return *written; });
    short_ = nullptr;
    accepted_ = kLargeJobs;
    expect("the heavy user is accepted again", [this] { return accepted_ > kLargeJobs; });
    is_stopped_ = true;
    expect("the heavy user's last call ends", [this] { return is_idle_; });
  }

 private:
  // The Oracle checks that no job exists whose submission was reported as not applied.
  void keep_submitting() {
    for (size_t count = 0; !is_stopped_ && !process_.ending(); ++count) {
      const size_t bytes = accepted_ < kLargeJobs ? kLargeJobBytes : 1;
      JobBody body;
      body.args = {"/bin/true", absl::StrCat(count), std::string(bytes, 'x')};
      JobSpec spec;
      spec.name = absl::StrCat("heavy-", count);
      spec.hold = true;
      spec.body = std::make_shared<const JobBody>(std::move(body));
      const int status = client::write(client_->context(), spec);
      if (status >= 0) ++accepted_;
      if (status < 0 && client::last_failure(status).is(code::kNoDiskSpaceForUser)) ++refused_;
      Process::sleep(20 * kMs);
    }
    is_idle_ = true;
  }

  void restart_primary() {
    for (Machine* const machine : members_) {
      if (!machine->serving()) continue;
      machine->kill();
      machine->start();
    }
  }

  void report_disks() {
    for (Machine* const machine : members_)
      machine->report_disk({machine == short_ ? kNeededBytes / 2 : kNeededBytes, kNeededBytes});
    reported_ = world_.now();
  }

  void expect(const char* what, const std::function<bool()>& holds) {
    for (const uint64_t began = world_.now(); !world_.is_wrong() && !holds();) {
      if (world_.now() - reported_ >= kReportEvery) report_disks();
      world_.run_until(world_.now() + 20 * kMs);
      if (world_.now() - began > kEachPhaseWithin)
        world_.wrong(absl::StrCat("with a short disk, it is never true that ", what));
    }
  }

  const std::vector<Machine*> members_;
  World& world_;
  const Clock clock_;
  Process process_;
  std::optional<UserClient> client_;
  Machine* short_ = nullptr;
  uint64_t reported_ = 0;
  size_t accepted_ = 0, refused_ = 0;
  bool is_stopped_ = false, is_idle_ = false;
};

}  // namespace

void check_short_disk(const std::vector<Machine*>& members, Clients* clients, User* light_user) {
  ShortDisk(members, clients).run(light_user);
}

}  // namespace xce::sim
