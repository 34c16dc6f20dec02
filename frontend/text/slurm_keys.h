// Every key of slurm.conf up to Slurm 26.11, also obsolete ones, and what XCE makes of it. PURE.
#ifndef XCE_FRONTEND_TEXT_SLURM_KEYS_H_
#define XCE_FRONTEND_TEXT_SLURM_KEYS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"

namespace xce::cli {

struct SlurmKeys {
  enum Effect : uint8_t {
    kConverted,     // by code, which also reports it
    kByHand,        // `xce` says what to set; % stands for the value
    kNoEquivalent,  // jobs or users can notice that XCE lacks it
    kNoEffect,      // it concerns Slurm's own daemons, or XCE always behaves so
    kOptions,       // the value is a list, whose items have rows with this key as their scope
  };

  // "" for the cluster, the first key of a line such as "NodeName", or a key with options.
  const char* scope;
  const char* names;  // separated by spaces
  Effect effect;
  const char* xce = "";
  const char* neutral = "";  // the values that ask for what XCE does anyway, separated by spaces

  std::vector<std::string> each_name() const;
  // Also true for an empty value, and for a plugin "none".
  bool is_neutral(const std::string& value) const;
};

absl::Span<const SlurmKeys> all_slurm_keys();
// Compares whole names, without case. Null: the name is unknown.
const SlurmKeys* find_slurm_key(std::string_view scope, std::string_view name);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_SLURM_KEYS_H_
