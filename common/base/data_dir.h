// The directory in which a daemon keeps its data: made, and safe from other users of the machine.
// I/O; thread safe.
#ifndef XCE_COMMON_BASE_DATA_DIR_H_
#define XCE_COMMON_BASE_DATA_DIR_H_

#include <sys/types.h>

#include <string>
#include <vector>

namespace xce {

// How a program recognizes its directory, also one of an earlier release. A name that ends with '*'
// stands for all names that begin like it.
struct DataDirKind {
  using Names = std::vector<std::string>;

  std::string title;   // completes "is not ..."
  std::string option;  // with which the user has chosen the directory
  mode_t mode = 0700;  // of a new one; an existing one loses what others may do beyond that
  std::vector<Names> marks;  // it is the program's if it has all names of one of these lists
  Names unmarked;            // what it may contain without a mark
  // Empty, or all that the program writes. The directory may then contain files of other names too,
  // and keeps its mode if it does.
  Names written;
};

// For a directory that XCE itself names, whose contents are therefore not checked.
DataDirKind fixed_data_dir(mode_t mode, const std::string& option);

// The entry which shows that a directory is in other use, or "". Pure.
std::string foreign_entry(const DataDirKind& kind, const std::vector<std::string>& entries);

// Accepts `path` if it is missing, empty or of this kind, and if only root and this process's user
// can change it or put another directory in its place: below /tmp somebody else may have made it
// before. Only then creates it and those above it, or restricts its mode. Returns "" or what is
// wrong and what to do about it.
std::string make_data_dir(const std::string& path, const DataDirKind& kind);

}  // namespace xce

#endif  // XCE_COMMON_BASE_DATA_DIR_H_
