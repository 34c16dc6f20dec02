#include "model/review/likely_mistakes.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/configuration/records.h"
#include "model/review/no_hosts.h"
#include "model/review/undefined_names.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

using NameTexts = std::vector<std::string>;

// "n[1,3],m1" has two.
NameTexts patterns_of_list(const std::string& hosts) {
  NameTexts patterns(1);
  bool in_brackets = false;
  for (const char c : hosts) {
    in_brackets = c == '[' || (in_brackets && c != ']');
    if (c == ',' && !in_brackets) {
      patterns.emplace_back();
    } else {
      patterns.back() += c;
    }
  }
  return patterns;
}

class MistakeFinder {
 public:
  explicit MistakeFinder(const KnownSite& site) : site_(site) {
    for (const Host& host : site.hosts) {
      cpus_ += host.attrs.cpus;
      for (const Gres& gres : host.attrs.gres) gpus_ += is_gpu(gres.name) ? gres.count : 0;
    }
  }

  void check(const Queue& queue) {
    const std::string record = record_key(queue);
    for (const std::string& user : queue.allowed_users) check_user(record, "allow_users", user);
    for (const std::string& name : queue.allowed_groups) check_group(record, "allow_groups", name);
    if (site_.hosts.empty() || queue.hosts == kNoHosts) return;
    NameTexts absent;
    for (std::string& pattern : patterns_of_list(queue.hosts)) {
      if (matches_no_host(pattern)) absent.push_back(std::move(pattern));
    }
    if (absent.empty()) return;
    note(record, "hosts", "none of the hosts ", absl::StrJoin(absent, ","),
         " is in the cluster or in a pool");
  }

  void check(const Association& association) {
    const std::string record = record_key(association);
    if (!association.user.empty()) check_user(record, "", association.user);
    check_holders(record, "coordinators", association.coordinators);
    check_guarantee(record, "guaranteed_cpus", association.guaranteed_cpus, cpus_, "CPUs");
    check_guarantee(record, "guaranteed_gpus", association.guaranteed_gpus, gpus_, "GPUs");
  }

  void check(const Reservation& reservation) {
    const std::string record = record_key(reservation);
    for (const std::string& user : reservation.users) check_user(record, "users", user);
    for (const std::string& user : reservation.denied_users) check_user(record, "deny_users", user);
  }

  void check(const LimitControl& limits) {
    if (!limits.user.empty() && limits.user != "*") check_user(record_key(limits), "", limits.user);
  }

  void check(const AccessPolicy& roles) {
    check_holders("access", "administrators", roles.administrators);
    check_holders("access", "operators", roles.operators);
    check_holders("access", "blocked_users", roles.blocked_users);
  }

  void check_references(const Configuration& changed) {
    if (site_.records == nullptr) return;
    std::set<std::string> defined;
    each_record(*site_.records, [&](const auto& record) { defined.insert(record_key(record)); });
    for (const UndefinedUse& use : undefined_uses(changed)) {
      if (defined.count(use.missing) == 0)
        note(use.record, use.key, use.key, " names ", use.missing, ", which does not exist");
    }
  }

  std::vector<LikelyMistake> take_notes() { return std::move(notes_); }

 private:
  template <typename... Parts>
  void note(const std::string& record, const char* key, const Parts&... parts) {
    notes_.push_back({record, key, absl::StrCat(parts...)});
  }

  bool matches_no_host(const std::string& pattern) const {
    const absl::StatusOr<HostNames> names = HostNames::parse(pattern);
    if (!names.ok() || names->empty()) return false;
    return std::none_of(site_.hosts.begin(), site_.hosts.end(),
                        [&names](const Host& host) { return names->contains(host.attrs.name); });
  }

  void check_name(const std::string& record, const char* key, const std::string& name,
                  const char* kind, const std::function<bool(const std::string&)>& exists) {
    if (absl::StrContains(name, ',')) {
      note(record, key, "'", name, "' is one name; put each name in its own quotes");
    } else if (exists && !exists(name)) {
      note(record, key, site_.machine, " has no ", kind, " '", name, "'");
    }
  }
  void check_user(const std::string& record, const char* key, const std::string& name) {
    check_name(record, key, name, "user", site_.has_user);
  }
  void check_group(const std::string& record, const char* key, const std::string& name) {
    check_name(record, key, name, "group", site_.has_group);
  }
  void check_holders(const std::string& record, const char* key, const NameTexts& holders) {
    for (const std::string& holder : holders) {
      if (absl::StartsWith(holder, "@")) {
        check_group(record, key, holder.substr(1));
      } else {
        check_user(record, key, holder);
      }
    }
  }

  void check_guarantee(const std::string& record, const char* key, uint64_t guaranteed,
                       uint64_t total, const char* unit) {
    if (site_.hosts.empty() || guaranteed <= total) return;
    note(record, key, record, " is guaranteed ", guaranteed, " ", unit, ", but the cluster has ",
         total);
  }

  const KnownSite& site_;
  uint64_t cpus_ = 0;
  uint64_t gpus_ = 0;
  std::vector<LikelyMistake> notes_;
};

}  // namespace

std::vector<LikelyMistake> likely_mistakes(const Configuration& changed, const KnownSite& site) {
  MistakeFinder finder(site);
  for (const Queue& queue : changed.queues) finder.check(queue);
  for (const Association& association : changed.associations) finder.check(association);
  for (const Reservation& reservation : changed.reservations) finder.check(reservation);
  for (const LimitControl& limits : changed.limits) finder.check(limits);
  finder.check(changed.access.get());
  finder.check_references(changed);
  return finder.take_notes();
}

}  // namespace xce::cli
