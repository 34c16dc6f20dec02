// The records of a cluster's configuration: their keys, the records that they refer to, and which
// of their fields are settings. The controllers and `xce config` share these rules. PURE.
#ifndef XCE_MODEL_CONFIGURATION_RECORDS_H_
#define XCE_MODEL_CONFIGURATION_RECORDS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "common/base/hash.h"
#include "model/types/fields.h"

namespace xce {

// Identifies a record among all records, and names it in messages: "queue night", "qos high". For
// accounts, QOS, licenses, pools and the topology it equals key_of(Policy).
std::string record_key(const Queue& queue);
std::string record_key(const Association& association);
std::string record_key(const Qos& qos);
std::string record_key(const License& license);
std::string record_key(const LimitControl& limits);
std::string record_key(const Reservation& reservation);
std::string record_key(const Topology& topology);
std::string record_key(const Pool& pool);

// A record that another record needs.
struct Reference {
  const char* field;  // that names it
  std::string key;
};
std::vector<Reference> references_of(const Queue& queue);
std::vector<Reference> references_of(const Association& association);
std::vector<Reference> references_of(const Qos& qos);
std::vector<Reference> references_of(const Reservation& reservation);
template <typename Record>
std::vector<Reference> references_of(const Record& /*record*/) {
  return {};
}

// Calls visit(&Configuration::list) for each list, in the order of the schema.
template <typename Visit>
void each_record_list(const Visit& visit) {
#define XCE_VISIT_LIST(member, Name) \
  if constexpr (is_vector<decltype(Configuration::member)>::value) visit(&Configuration::member);
  XCE_CONFIGURATION_FIELDS(XCE_VISIT_LIST)
#undef XCE_VISIT_LIST
}

// Calls visit(record) for each record, in the order in which a refusal counts them.
template <typename MaybeConstConfiguration, typename Visit>
void each_record(MaybeConstConfiguration& configuration, const Visit& visit) {
  each_record_list([&](auto list) {
    for (auto& record : configuration.*list) visit(record);
  });
  if (!configuration.topology.empty()) visit(configuration.topology.get());
}

template <typename Record>
void add_record(const Record& record, Configuration* to) {
  each_record_list([&](auto list) {
    if constexpr (std::is_same_v<decltype(list), std::vector<Record> Configuration::*>)
      (to->*list).push_back(record);
  });
}
inline void add_record(const Topology& topology, Configuration* to) { to->topology = topology; }

// False for the fields that the controllers maintain: counters, usage, status and modify index.
constexpr bool is_setting(std::string_view field) {
  return field != "pending" && field != "running" && field != "used" && field != "status" &&
         field != "modify_index" && field != "exact_limits" && field != "grace_time_is_notice";
}

// Hashes the settings of a value. The result is 0 if all have their zero values, so that a field
// of a later release changes no hash until it is set. Replicated decisions depend on these hashes:
// never change them.
template <typename Value>
uint64_t settings_hash(const Value& value) {
  Hash128 hash;
  if constexpr (is_listed<Value>::value) {
    each_field(value, [&hash](const char* name, const auto& field) {
      const uint64_t part = settings_hash(field);
      if (part == 0 || !is_setting(name)) return;
      hash.add(std::string_view(name));
      hash.add(part);
    });
  } else if constexpr (is_rare<Value>::value) {
    return settings_hash(value.get());
  } else if constexpr (is_vector<Value>::value) {
    for (const auto& item : value) hash.add(~settings_hash(item));
  } else if constexpr (std::is_same_v<Value, std::string>) {
    if (!value.empty()) hash.add(value);
  } else if constexpr (std::is_same_v<Value, CodedText>) {
    return settings_hash(value.text());
  } else {
    return static_cast<uint64_t>(value);
  }
  return hash.a;
}

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_RECORDS_H_
