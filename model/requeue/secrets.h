// The variables of a job that look like secrets. The history deletes their values, and a requeue
// takes them from its caller. The history keeps 16 bits of a hash of each, because a variable that
// only looks like a secret, such as a commit's ID, must not silently get another value. PURE.
#ifndef XCE_MODEL_REQUEUE_SECRETS_H_
#define XCE_MODEL_REQUEUE_SECRETS_H_

#include <string>
#include <vector>

namespace xce::requeue {

// Begins the entry of an environment that lists the deleted variables, with commas: NAME:HASH, or
// only NAME for one that belongs to a login session, and that the job can do without.
inline constexpr char kDeletedVariables[] = "XCE_DELETED_VARIABLES=";

// Decides by the name and the value of KEY=VALUE. In doubt, it is a secret.
bool is_secret(const std::string& entry);

// The entry that lists these.
std::string deleted_variables_entry(const std::vector<std::string>& secrets);

struct RestoredEnvironment {
  std::vector<std::string> env;
  std::vector<std::string> missing;  // names
};
// Adds the deleted variables to `kept`: from `given`, or else from `present` with the same value.
RestoredEnvironment restore_secrets(const std::vector<std::string>& kept,
                                    const std::vector<std::string>& given,
                                    const std::vector<std::string>& present);

}  // namespace xce::requeue

#endif  // XCE_MODEL_REQUEUE_SECRETS_H_
