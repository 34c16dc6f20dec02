#include "model/types/policy.h"

namespace xce {

std::string key_of(const Policy& policy) {
  switch (policy.kind) {
    case PolicyKind::kAssociation: {
      const Association& of = policy.association;
      return "account " + of.account + (of.user.empty() ? "" : " user " + of.user);
    }
    case PolicyKind::kQos: return "qos " + policy.qos.name;
    case PolicyKind::kLicense: return "license " + policy.license.name;
    case PolicyKind::kTopology: return "topology";
    case PolicyKind::kPool: return "pool " + policy.pool->name;
    case PolicyKind::kScheduling: return "scheduling";
  }
  return "";
}

}  // namespace xce
