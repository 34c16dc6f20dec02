// The patterns in the names of a job's files that only Slurm jobs have. PURE.
#ifndef XCE_MODEL_MEANINGS_FILE_PATTERNS_H_
#define XCE_MODEL_MEANINGS_FILE_PATTERNS_H_

#include <string>

namespace xce {

// Escapes %b and %r, so that workers take them as text.
inline std::string escape_slurm_patterns(std::string name) {
  for (size_t at = name.find('%'); at != std::string::npos;) {
    size_t letter = name.find_first_not_of("0123456789", at + 1);
    if (letter == std::string::npos) break;
    if (name[letter] == 'b' || name[letter] == 'r') {
      name.insert(at, "%");
      ++letter;
    }
    at = name.find('%', letter + 1);
  }
  return name;
}

}  // namespace xce

#endif  // XCE_MODEL_MEANINGS_FILE_PATTERNS_H_
