#include "cli/commands/config/likely_mistakes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/configuration/records.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

class MistakeFinder {
 public:
  MistakeFinder(const ConfigFile& file, const std::vector<Host>& hosts)
      : file_(file), hosts_(hosts) {
    for (const Host& host : hosts) {
      cpus_ += host.attrs.cpus;
      for (const Gres& gres : host.attrs.gres) gpus_ += is_gpu(gres.name) ? gres.count : 0;
    }
  }

  void check(const Queue& queue) {
    check_names(record_key(queue), "allow_users", queue.allowed_users);
    check_names(record_key(queue), "allow_groups", queue.allowed_groups);
    const absl::StatusOr<HostNames> names = HostNames::parse(queue.hosts);
    if (hosts_.empty() || !names.ok() || names->empty()) return;
    const auto is_named = [&names](const Host& host) { return names->contains(host.attrs.name); };
    if (std::any_of(hosts_.begin(), hosts_.end(), is_named)) return;
    note(record_key(queue), "hosts", "none of the hosts ", queue.hosts,
         " is in the cluster or in a pool");
  }

  void check(const Association& association) {
    const std::string record = record_key(association);
    check_names(record, "", {association.user});
    check_guarantee(record, "guaranteed_cpus", association.guaranteed_cpus, cpus_, "CPUs");
    check_guarantee(record, "guaranteed_gpus", association.guaranteed_gpus, gpus_, "GPUs");
  }

  void check(const Reservation& reservation) {
    check_names(record_key(reservation), "users", reservation.users);
    check_names(record_key(reservation), "deny_users", reservation.denied_users);
  }

  std::vector<std::string> take_notes() { return std::move(notes_); }

 private:
  template <typename... Parts>
  void note(const std::string& record, const char* key, const Parts&... parts) {
    notes_.push_back(absl::StrCat(file_.where(record, key), ": ", parts...));
  }

  void check_names(const std::string& record, const char* key,
                   const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (!absl::StrContains(name, ',')) continue;
      note(record, key, "'", name, "' is one name; put each name in its own quotes");
    }
  }

  void check_guarantee(const std::string& record, const char* key, uint64_t guaranteed,
                       uint64_t total, const char* unit) {
    if (hosts_.empty() || guaranteed <= total) return;
    note(record, key, record, " is guaranteed ", guaranteed, " ", unit, ", but the cluster has ",
         total);
  }

  const ConfigFile& file_;
  const std::vector<Host>& hosts_;
  uint64_t cpus_ = 0;
  uint64_t gpus_ = 0;
  std::vector<std::string> notes_;
};

}  // namespace

std::vector<std::string> likely_mistakes(const ConfigFile& file, const Configuration& changed,
                                         const std::vector<Host>& hosts) {
  // The hosts of the file's new pools are not known yet.
  const std::vector<Host> none;
  MistakeFinder finder(file, changed.pools.empty() ? hosts : none);
  for (const Queue& queue : changed.queues) finder.check(queue);
  for (const Association& association : changed.associations) finder.check(association);
  for (const Reservation& reservation : changed.reservations) finder.check(reservation);
  return finder.take_notes();
}

}  // namespace xce::cli
