// The accounts, QOS and queues that access rules name. The controllers allow such a name to have no
// record, but in a file that is usually a typing error. No I/O.
#ifndef XCE_MODEL_REVIEW_UNDEFINED_NAMES_H_
#define XCE_MODEL_REVIEW_UNDEFINED_NAMES_H_

#include <string>
#include <vector>

#include "model/types/command.h"

namespace xce::cli {

// The table [undefined]: names that are used on purpose without a record.
struct UndefinedNames {
  std::vector<std::string> accounts;
  std::vector<std::string> qos;
  std::vector<std::string> queues;
};
using NameList = std::vector<std::string> UndefinedNames::*;

// The record_key() of the record that a name in this list refers to.
std::string key_for_name(NameList list, const std::string& name);

struct UndefinedUse {
  std::string record;  // record_key() of the rule's record
  const char* key;     // of the rule, such as "allow_accounts"
  std::string name;
  std::string missing;  // record_key() of what the name refers to
  NameList list;
};

// Each use of a name for which the configuration has no record.
std::vector<UndefinedUse> undefined_uses(const Configuration& configuration);

// The same names, sorted and without repetitions.
UndefinedNames undefined_names(const Configuration& configuration);

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_UNDEFINED_NAMES_H_
