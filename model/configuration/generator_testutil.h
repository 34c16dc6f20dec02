// Random configurations for tests. Values are generated from the lists of fields, so a field that is
// added to a record gets values without any change here. PURE.
#ifndef XCE_MODEL_CONFIGURATION_GENERATOR_TESTUTIL_H_
#define XCE_MODEL_CONFIGURATION_GENERATOR_TESTUTIL_H_

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "model/accounting/budget.h"
#include "model/accounting/quota.h"
#include "model/configuration/records.h"

namespace xce {

class ConfigGenerator {
 public:
  // `plain_texts`: no commas, quotes or control characters.
  explicit ConfigGenerator(uint64_t seed, bool plain_texts = false) : plain_texts_(plain_texts) {
    state_.add(seed + 1);
  }

  // A valid configuration with its lists in the controllers' order. Its reservations end after
  // 2030, and its limits are all for single users.
  Configuration configuration() {
    Configuration made;
    for (const std::string& name : names("qos")) made.qos.push_back(qos(name, made));
    for (const std::string& name : names("queue"))
      made.queues.push_back(queue(name, made.qos[0].name));
    for (Queue& one : made.queues) one.is_default = &one == &made.queues.back();
    for (const std::string& name : names("account")) add_account(name, &made);
    for (const std::string& name : names("license@server")) {
      made.licenses.push_back(filled<License>());
      made.licenses.back().name = name;
    }
    for (const std::string& user : names("user \xc3\xa9")) made.limits.push_back(limits(user));
    for (const std::string& name : names("reservation"))
      made.reservations.push_back(reservation(name, made.queues[0].name));
    for (const std::string& name : names("pool")) made.pools.push_back(pool(name));
    return made;
  }

 private:
  uint64_t next() {
    state_.add(uint64_t{1});
    return state_.a;
  }
  uint64_t below(uint64_t limit) { return next() % limit; }

  std::vector<std::string> names(const std::string& stem) {
    std::vector<std::string> made;
    for (uint64_t i = 0, count = 1 + below(4); i < count; ++i)
      made.push_back(stem + "." + std::to_string(i));
    return made;
  }

  std::string text() {
    constexpr const char* kPieces[] = {"a", "Lab",    "x y",    "#",  "\xc3\xa9", "=", ".",
                                       ",", "\"\"\"", "'\\n\\", "\n", "\t\x7f",   "]"};
    std::string made = "t";
    for (uint64_t n = below(4); n > 0; --n)
      made += kPieces[below(plain_texts_ ? 7 : std::size(kPieces))];
    return made;
  }

  // A quarter of all fields keep their default values.
  template <typename Value>
  void fill(Value* value) {
    if constexpr (is_listed<Value>::value) {
      each_field(*value, [this](const char* name, const auto& field) {
        // each_field() gives only const access to fields that are not const.
        using Field = std::decay_t<decltype(field)>;
        // A pool's status is no setting, and pool() makes its resources.
        if constexpr (!std::is_same_v<Field, PoolStatus> &&
                      !std::is_same_v<Field, std::vector<Gres>>)
          if (is_setting(name) && below(4) != 0) fill(const_cast<Field*>(&field));
      });
    } else if constexpr (is_vector<Value>::value) {
      value->resize(1 + below(3));
      for (auto& item : *value) fill(&item);
    } else if constexpr (std::is_same_v<Value, std::string>) {
      *value = text();
    } else if constexpr (std::is_same_v<Value, bool>) {
      *value = !*value;
    } else {
      constexpr uint64_t kUnits[] = {1, 60, 1024, 86'400, uint64_t{1} << 20};
      const uint64_t round = below(100) * kUnits[below(std::size(kUnits))];
      *value = static_cast<Value>(below(2) == 0 ? next() : round);
    }
  }
  template <typename Record>
  Record filled() {
    Record record;
    fill(&record);
    return record;
  }

  // The rest of this class replaces the values that are restricted.

  static void restrict_quota(Quota* quota) {
    const Quota given = *quota;
    quota->zero_limits = quota->exact_limits = 0;
    for (const QuotaField field : kQuotaFields)
      if (is_limit_field(field)) set_quota_limit(quota, field, quota_limit(given, field));
  }
  static void restrict_budgets(std::vector<TimeBudget>* budgets) {
    constexpr const char* kResources[] = {"billing", "gres/gpu", "wall"};  // in the order of export
    for (size_t i = 0; i < budgets->size(); ++i) (*budgets)[i].resource = kResources[i];
  }

  Qos qos(const std::string& name, const Configuration& so_far) {
    auto made = filled<Qos>();
    made.name = name;
    made.preempts.resize(std::min(made.preempts.size(), so_far.qos.size()));
    for (size_t i = 0; i < made.preempts.size(); ++i) made.preempts[i] = so_far.qos[i].name;
    made.min_run_s %= 1'000'000;
    restrict_quota(&made.all);
    restrict_quota(&made.each_user);
    const Quota each_account = std::exchange(made.each_account, {});
    for (const QuotaField field : kRunningQuotaFields)
      set_quota_limit(&made.each_account, field, quota_limit(each_account, field));
    for (auto* const limits : {&made.max_gres, &made.max_gres_per_user, &made.max_gres_per_account})
      if (below(2) == 0) *limits = {{"gpu:h100", static_cast<uint32_t>(1 + below(100))}};
    restrict_budgets(&made.budgets);
    restrict_budgets(&made.job_budgets);
    return made;
  }

  Queue queue(const std::string& name, const std::string& qos) {
    auto made = filled<Queue>();
    made.name = name;
    if (made.max_time_s != 0) made.default_time_s %= made.max_time_s;
    made.no_requeue = made.no_requeue && !made.requeue;
    made.grace_s %= 600;
    made.preempt_notice_s %= 600;
    if (made.max_memory_per_cpu_mb != 0)
      made.default_memory_per_cpu_mb %= made.max_memory_per_cpu_mb;
    if (made.default_memory_per_cpu_mb != 0) made.default_memory_mb = 0;
    if ((made.default_memory_per_cpu_mb | made.default_memory_mb) != 0) made.all_memory = false;
    made.min_run_s %= 1'000'000;
    made.idle_gpu_end_s %= 1'000'000;
    made.idle_gpu_warn_s %= made.idle_gpu_end_s != 0 ? made.idle_gpu_end_s : 1'000'000;
    made.priority_factor %= 65'534;
    if (!made.hosts.empty()) made.hosts = "n[01-12],gpu7";
    if (!made.billing_weights.empty()) made.billing_weights = "cpu=1,mem=0.25G";
    if (!made.limits_qos.empty()) made.limits_qos = qos;
    return made;
  }

  Association association(const std::string& account, const std::string& user,
                          const Configuration& so_far) {
    auto made = filled<Association>();
    made.account = account;
    made.user = user;
    if (!made.qos.empty()) made.qos = {so_far.qos.back().name, so_far.qos[0].name};
    if (!made.default_qos.empty()) made.default_qos = so_far.qos[0].name;
    if (!made.queues.empty()) made.queues = {so_far.queues[0].name};
    if (!made.parent.empty())
      made.parent = so_far.associations.empty() ? "" : so_far.associations.back().account;
    made.is_default =
        !user.empty() && std::none_of(so_far.associations.begin(), so_far.associations.end(),
                                      [&user](const Association& a) { return a.user == user; });
    if (user.empty()) {
      made.queues.clear();
      made.queue_limits.clear();
      if (!made.coordinators.empty()) made.coordinators = {"@staff", "DOMAIN\\ann"};
      // The accounts form chains, so it is enough that the guarantees do not rise.
      for (const Association& earlier : so_far.associations)
        for (const auto amount : {&Association::guaranteed_cpus, &Association::guaranteed_gpus})
          if (earlier.*amount != 0) made.*amount = std::min(made.*amount, earlier.*amount);
    } else {
      made.guaranteed_cpus = made.guaranteed_gpus = 0;
      made.parent.clear();
      made.coordinators.clear();
      made.user_defaults = {};
    }
    restrict_quota(&made.quota);
    restrict_quota(&made.user_defaults);
    for (size_t i = 0; i < made.queue_limits.size(); ++i) {
      made.queue_limits[i].queue = "q" + std::to_string(i);
      restrict_quota(&made.queue_limits[i].quota);
    }
    restrict_budgets(&made.budgets);
    restrict_budgets(&made.job_budgets);
    return made;
  }

  void add_account(const std::string& name, Configuration* to) {
    to->associations.push_back(association(name, "", *to));
    for (const std::string& user : names("DOMAIN\\user"))
      to->associations.push_back(association(name, user, *to));
  }

  LimitControl limits(const std::string& user) {
    auto made = filled<LimitControl>();
    made.user = user;
    const uint64_t wanted = next() | 1;
    uint32_t bit = 1;
    made.mask = 0;
    each_field(made.limits, [&](const char*, const uint64_t& field) {
      made.mask |= wanted & bit;
      if ((wanted & bit) == 0) const_cast<uint64_t&>(field) = 0;
      bit <<= 1;
    });
    return made;
  }

  Reservation reservation(const std::string& name, const std::string& queue) {
    constexpr int64_t kYear2031Ms = 1'924'992'000'000;
    auto made = filled<Reservation>();
    made.name = name;
    made.hosts = {name + "-01", name + "-10", name + "-9", name + "-x"};
    made.start_ms = kYear2031Ms + static_cast<int64_t>(below(1'000'000'000));
    made.end_ms = made.start_ms + 1 + static_cast<int64_t>(below(uint64_t{1} << (10 + below(42))));
    if (!made.queues.empty() || made.users.empty()) made.queues = {queue};
    if (made.all_hosts) made.hosts.clear();
    made.host_count = 0;  // the controllers would choose other hosts
    made.hosts_from.clear();
    made.overlap = made.overlap || made.all_hosts;
    made.repeat = static_cast<Repetition>(below(6));
    if (made.repeat != Repetition::kNone) made.end_ms = made.start_ms + 60'000;
    made.utc_offset_s %= 14 * 3600;
    if (made.users.empty() || made.accounts.empty()) made.user_and_account = false;
    if (!made.time_zone.empty()) made.time_zone = "CET-1CEST,M3.5.0,M10.5.0/3";
    return made;
  }

  Pool pool(const std::string& name) {
    auto made = filled<Pool>();
    made.name = name;
    made.provider = made.provider.empty() ? "scripts" : "/" + made.provider;
    for (size_t i = 0; i < made.settings.size(); ++i)  // in the order of export
      made.settings[i] = "key." + std::to_string(i) + "=" + made.settings[i];
    if (!made.hosts.empty()) made.hosts = name + "-[01-20]";
    made.cpus = std::max(made.cpus, 1U);
    made.memory_mb >>= 1;  // TOML's integers are signed
    for (uint64_t n = below(3); n > 0; --n) {
      made.gres.emplace_back().name = "gpu:" + std::to_string(n) + text();
      made.gres.back().count = 1 + below(8);
    }
    if (!made.features.empty()) made.features = {"nvme", "efa"};
    made.max_hosts %= 21;
    made.min_hosts %= made.max_hosts + 1;
    made.spares %= 21;
    for (uint32_t* seconds :
         {&made.idle_s, &made.join_timeout_s, &made.provider_timeout_s, &made.list_delay_s})
      *seconds %= 3601;
    made.price_micros %= 1'000'000'000'001;
    // A valid limit pays for a host during its timeouts, which are three hours at most here.
    for (uint64_t* const limit : {&made.daily_limit_micros, &made.monthly_limit_micros})
      if (*limit != 0) *limit = made.price_micros * (4 + *limit % 900);
    return made;
  }

  Hash128 state_;
  const bool plain_texts_;
};

// The names of the settings in which two records differ.
template <typename Record>
std::vector<std::string> differing_settings(const Record& a, const Record& b) {
  std::vector<uint64_t> hashes;
  each_field(a, [&](const char*, const auto& field) { hashes.push_back(settings_hash(field)); });
  std::vector<std::string> names;
  size_t i = 0;
  each_field(b, [&](const char* name, const auto& field) {
    if (hashes[i++] != settings_hash(field) && is_setting(name)) names.emplace_back(name);
  });
  return names;
}

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_GENERATOR_TESTUTIL_H_
