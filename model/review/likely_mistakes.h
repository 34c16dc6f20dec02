// Settings that are valid, but probably not what was meant. No I/O.
#ifndef XCE_MODEL_REVIEW_LIKELY_MISTAKES_H_
#define XCE_MODEL_REVIEW_LIKELY_MISTAKES_H_

#include <functional>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::cli {

// What settings are compared with. Whatever is left empty is not checked.
struct KnownSite {
  std::vector<Host> hosts;  // including those that pools can start
  std::function<bool(const std::string&name)> has_user, has_group;
  const char* machine = "this machine";    // on which those two look names up
  const Configuration* records = nullptr;  // all accounts, QOS and queues
};

struct LikelyMistake {
  std::string record;  // record_key(), or "access" for the roles
  std::string key;     // of the setting; "": the record as a whole
  std::string text;
};

std::vector<LikelyMistake> likely_mistakes(const Configuration& changed, const KnownSite& site);

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_LIKELY_MISTAKES_H_
