// Job scripts, before they leave the machine: is this a script at all, and which options does its
// head give? PURE.
#ifndef XCE_MODEL_TEXT_SCRIPT_H_
#define XCE_MODEL_TEXT_SCRIPT_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace xce::cli {

// Undoes what editors on Windows do to a script. Removes a UTF-8 byte order mark, and turns CRLF
// into LF if the first line or at least half of the lines end so; a few others are taken for data.
// Returns a notice for the user, or "" if nothing changed. Leaves a script alone that has a zero
// byte or is over the limit.
std::string convert_script(std::string_view name, std::string* bytes, size_t max_bytes);

// InvalidArgument unless the bytes are UTF-8. The message names the line, and continues a sentence
// after the file's name.
absl::Status check_utf8(std::string_view bytes);

// OK when `bytes` can be run as a job script: not empty, not in UTF-16, with a #! line, at most
// max_bytes. InvalidArgument otherwise, saying what to do. `name` is how the message calls it.
absl::Status check_script(std::string_view name, std::string_view bytes, size_t max_bytes);

// A script is bytes to its interpreter, so only its option lines must be UTF-8.
inline constexpr char kOptionLineNotUtf8[] = "this line is not valid UTF-8; save the file as UTF-8";

// The length of the blank that `text` begins with, or 0. Besides spaces and tabs, these are the
// no-break and zero-width spaces that come with text copied from a web page.
size_t blank_bytes(std::string_view text);
std::string_view after_blanks(std::string_view text);
// Replaces such blanks with spaces, except inside quotes.
std::string with_plain_blanks(std::string_view line);

// A line that begins with a mark such as #XCE, or looks as if it were meant to.
struct MarkedLine {
  int line = 0;  // counted from 1
  std::string_view rest;
  bool in_head = false;  // before the first line that is neither empty nor a comment
  bool indented = false;
  bool misspelled = false;  // such as "#xce --hold" or "#XCE: --hold"
  bool embedded = false;    // after "<<" or another "#!", so probably for a script that this writes
};
std::vector<MarkedLine> find_marks(std::string_view bytes, std::string_view mark);
// The numbers of those lines that are in the head and are spelled correctly.
std::vector<int> head_lines(std::string_view bytes, std::string_view mark);
// Appends one warning about all of these lines, if there are any: "job.sh:3: WHAT".
void warn_of_lines(std::string_view name, const std::vector<int>& lines, std::string_view what,
                   std::vector<std::string>* warnings);

struct Directive {
  int line = 0;                    // counted from 1
  std::vector<std::string> words;  // "--cpus", "2", ...
};

inline constexpr size_t kMaxDirectives = 1000;  // lines
// The #XCE lines in the head of a script. InvalidArgument names a line that cannot be split, is
// misspelled or not UTF-8, or comes after the first command.
absl::StatusOr<std::vector<Directive>> read_directives(std::string_view name,
                                                       std::string_view bytes);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_SCRIPT_H_
