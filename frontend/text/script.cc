#include "frontend/text/script.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "frontend/text/parse.h"

namespace xce::cli {
namespace {

bool is_directive(std::string_view line, std::string_view mark) {
  return line.substr(0, mark.size()) == mark &&
         (line.size() == mark.size() || line[mark.size()] == ' ' || line[mark.size()] == '\t' ||
          line[mark.size()] == '\r');
}

}  // namespace

std::string convert_script(std::string_view name, std::string* bytes, size_t max_bytes) {
  constexpr char kByteOrderMark[] = "\xef\xbb\xbf";
  if (bytes->size() > max_bytes || bytes->find('\0') != std::string::npos) return "";
  const bool mark = absl::StartsWith(*bytes, kByteOrderMark);
  if (mark) bytes->erase(0, sizeof kByteOrderMark - 1);
  std::string converted = *bytes;
  const int64_t windows_lines = absl::StrReplaceAll({{"\r\n", "\n"}}, &converted);
  const size_t first_end = bytes->find('\n');
  const bool crlf =
      windows_lines > 0 && (bytes->find("\r\n") + 1 == first_end ||
                            2 * windows_lines >= std::count(bytes->begin(), bytes->end(), '\n'));
  if (crlf) *bytes = std::move(converted);
  if (!mark && !crlf) return "";
  return absl::StrCat(std::string(name), " has ", mark ? "a byte order mark" : "",
                      mark && crlf ? " and " : "", crlf ? "Windows line endings" : "",
                      "; the job runs a converted copy");
}

absl::Status check_script(std::string_view name, std::string_view bytes, size_t max_bytes) {
  const std::string who(name);
  if (bytes.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(who, " is empty; write a script that begins with #!/bin/sh"));
  }
  if (bytes.size() > max_bytes) {
    return absl::InvalidArgumentError(absl::StrCat(who, " is too large: a script is limited to ",
                                                   max_bytes,
                                                   " bytes; move its data to a separate file"));
  }
  if (bytes.substr(0, 2) == "\xff\xfe" || bytes.substr(0, 2) == "\xfe\xff")
    return absl::InvalidArgumentError(absl::StrCat(who, " is in UTF-16; save it as UTF-8"));
  if (bytes.substr(0, 4) ==
          "\x7f"
          "ELF" ||
      bytes.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat(
        who, " is a binary file, not a script; run it with 'xce submit -- ", who, "'"));
  }
  if (bytes.substr(0, 2) != "#!") {
    return absl::InvalidArgumentError(
        absl::StrCat(who, " has no #! line; add a first line such as #!/bin/sh"));
  }
  const std::string_view first = bytes.substr(0, bytes.find('\n'));
  if (first.find('\r') != std::string_view::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat(who,
                     " has a stray carriage return in its #! line; save the file with Unix or "
                     "Windows line endings"));
  }
  if (first.find_first_not_of(" \t", 2) == std::string_view::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat(who, " has no interpreter after #!; use a line such as #!/bin/sh"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Directives> read_directives(std::string_view name, std::string_view bytes,
                                           std::string_view mark) {
  Directives out;
  bool head = true;
  int number = 0;
  size_t at = 0;
  while (at < bytes.size()) {
    const size_t end = std::min(bytes.find('\n', at), bytes.size());
    const std::string_view line = bytes.substr(at, end - at);
    at = end + 1;
    ++number;
    const size_t first = line.find_first_not_of(" \t\r");
    if (first != std::string_view::npos && line[first] != '#') head = false;
    if (!is_directive(line, mark)) continue;
    if (!head) {
      out.ignored.push_back(number);
      continue;
    }
    absl::StatusOr<std::vector<std::string>> words = split_words(line.substr(mark.size()));
    if (!words.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          std::string(name), ":", number, ": ", words.status().message(), "; close the quote"));
    }
    if (!words->empty()) out.lines.push_back({number, *std::move(words)});
  }
  return out;
}

}  // namespace xce::cli
