// Parses the text of a TOML file that an administrator wrote. No I/O.
#ifndef XCE_COMMON_BASE_TOML_FILE_H_
#define XCE_COMMON_BASE_TOML_FILE_H_

#include <toml++/toml.h>

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace xce {

// A mistake in a TOML file. what() describes it, without the file's name or the line.
class TomlError : public std::runtime_error {
 public:
  TomlError(uint32_t line, const std::string& what) : std::runtime_error(what), line_(line) {}
  TomlError(const toml::node& at, const std::string& what)
      : TomlError(at.source().begin.line, what) {}
  uint32_t line() const { return line_; }

 private:
  uint32_t line_;
};

// Throws TomlError.
toml::table parse_toml(std::string_view text);

// The entries of a table in the order of the file. The pointers point into `table`.
std::vector<std::pair<std::string, const toml::node*>> entries_of(const toml::table& table);

}  // namespace xce

#endif  // XCE_COMMON_BASE_TOML_FILE_H_
