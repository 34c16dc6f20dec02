#include "model/text/script.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/base/utf8.h"
#include "model/text/parse.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr char kInUtf16[] = "is in UTF-16; save it as UTF-8";

// Fills in `rest` and `misspelled`. Returns false if the line has no such mark.
bool read_mark(std::string_view line, std::string_view mark, MarkedLine* to) {
  const std::string start(line.substr(0, mark.size()));
  if (!absl::EqualsIgnoreCase(start, std::string(mark))) return false;
  to->rest = line.substr(mark.size());
  const std::string_view next = to->rest.substr(0, 1);
  const bool punctuated = next == ":" || next == "=";
  to->misspelled = punctuated || start != mark;
  if (to->misspelled) return after_blanks(to->rest.substr(punctuated ? 1 : 0)).substr(0, 1) == "-";
  const bool undecodable = utf8::decode(to->rest).bytes == 0;  // such as Latin-1's no-break space
  return next.empty() || next == "-" || blank_bytes(to->rest) != 0 || undecodable;
}

bool has_utf16_mark(std::string_view bytes) {
  return bytes.substr(0, 2) == "\xff\xfe" || bytes.substr(0, 2) == "\xfe\xff";
}

// The #! line that a script of this name most likely needs.
std::string first_line_for(std::string_view name) {
  constexpr std::pair<std::string_view, const char*> kInterpreters[] = {
      {".py", "python3"}, {".R", "Rscript"}, {".r", "Rscript"},
      {".pl", "perl"},    {".jl", "julia"},  {".rb", "ruby"}};
  const std::string_view extension = name.substr(std::min(name.rfind('.'), name.size()));
  for (const auto& [known, interpreter] : kInterpreters) {
    if (extension == known) return absl::StrCat("#!/usr/bin/env ", interpreter);
  }
  return "#!/bin/sh";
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

absl::Status check_utf8(std::string_view bytes) {
  if (has_utf16_mark(bytes)) return absl::InvalidArgumentError(kInUtf16);
  for (int number = 1; !bytes.empty(); ++number) {
    const std::string_view line = bytes.substr(0, bytes.find_first_of("\r\n"));
    if (!utf8::is_valid(line))
      return absl::InvalidArgumentError(
          absl::StrCat("is not valid UTF-8 on line ", number, "; save it as UTF-8"));
    bytes.remove_prefix(line.size());
    bytes.remove_prefix(bytes.substr(0, 2) == "\r\n" ? 2 : std::min<size_t>(1, bytes.size()));
  }
  return absl::OkStatus();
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
  if (has_utf16_mark(bytes)) return absl::InvalidArgumentError(absl::StrCat(who, " ", kInUtf16));
  if (bytes.substr(0, 4) == "\177ELF" || bytes.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat(
        who, " is a binary file, not a script; run it with 'xce submit -- ", who, "'"));
  }
  if (bytes.substr(0, 2) != "#!") {
    return absl::InvalidArgumentError(
        absl::StrCat(who, " has no #! line; add a first line such as ", first_line_for(name)));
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

size_t blank_bytes(std::string_view text) {
  if (text.empty()) return 0;
  if (text[0] == ' ' || text[0] == '\t' || text[0] == '\r') return 1;
  if (static_cast<unsigned char>(text[0]) < 0xc2) return 0;
  const std::string_view three = text.substr(0, 3);
  if (three.size() == 3 && three >= "\u2000" && three <= "\u200b") return 3;
  for (const std::string_view blank : {"\u00a0", "\u202f", "\u205f", "\u2060", "\u3000", "\ufeff"})
    if (text.substr(0, blank.size()) == blank) return blank.size();
  return 0;
}

std::string_view after_blanks(std::string_view text) {
  while (blank_bytes(text) != 0) text.remove_prefix(blank_bytes(text));
  return text;
}

std::string with_plain_blanks(std::string_view line) {
  std::string out;
  char quote = 0;
  while (!line.empty()) {
    const size_t blank = quote == 0 ? blank_bytes(line) : 0;
    const size_t size = blank != 0 ? blank : line[0] == '\\' && quote != '\'' ? 2 : 1;
    out.append(blank != 0 ? " " : line.substr(0, size));
    if (line[0] == quote || (quote == 0 && (line[0] == '"' || line[0] == '\'')))
      quote = quote == 0 ? line[0] : '\0';
    line.remove_prefix(std::min(size, line.size()));
  }
  return out;
}

std::vector<MarkedLine> find_marks(std::string_view bytes, std::string_view mark) {
  std::vector<MarkedLine> found;
  bool head = true, embedded = false;
  for (int number = 1; !bytes.empty(); ++number) {
    const std::string_view line = bytes.substr(0, bytes.find('\n'));
    bytes.remove_prefix(std::min(line.size() + 1, bytes.size()));
    const std::string_view text = after_blanks(line);
    head = head && (text.empty() || text[0] == '#');
    MarkedLine marked{number, "", head, text.size() != line.size()};
    marked.embedded = embedded =
        embedded || (!head && (text.find("<<") != text.npos || text.find("#!") != text.npos));
    if (read_mark(text, mark, &marked)) found.push_back(marked);
  }
  return found;
}

std::vector<int> head_lines(std::string_view bytes, std::string_view mark) {
  std::vector<int> lines;
  for (const MarkedLine& marked : find_marks(bytes, mark))
    if (marked.in_head && !marked.misspelled) lines.push_back(marked.line);
  return lines;
}

void warn_of_lines(std::string_view name, const std::vector<int>& lines, std::string_view what,
                   std::vector<std::string>* warnings) {
  if (lines.empty()) return;
  const std::string more = count_words(lines.size() - 1, "more line", "more lines");
  warnings->push_back(absl::StrCat(std::string(name), ":", lines[0], ": ", std::string(what),
                                   lines.size() == 1 ? "" : " (also on " + more + ")"));
}

absl::StatusOr<std::vector<Directive>> read_directives(std::string_view name,
                                                       std::string_view bytes) {
  std::vector<Directive> out;
  for (const MarkedLine& marked : find_marks(bytes, "#XCE")) {
    const auto invalid = [&](const auto&... parts) {
      return absl::InvalidArgumentError(
          absl::StrCat(std::string(name), ":", marked.line, ": ", parts...));
    };
    const std::string text = with_plain_blanks(marked.rest);
    const size_t first = text.find_first_not_of(' ');
    const bool run_together = first == 0 && !absl::StartsWith(text, "--");  // "#XCE-c2"
    if (marked.embedded || (!marked.in_head && first == std::string::npos)) continue;
    if (!marked.in_head)
      return invalid("this #XCE line comes after the first command; move it up, or remove it");
    if (!utf8::is_valid(marked.rest)) return invalid(kOptionLineNotUtf8);
    if (marked.misspelled || run_together)
      return invalid("this line looks like an option; begin it with '#XCE ', or remove it");
    if (marked.rest.find('\r') < marked.rest.find_last_not_of(" \t\r") &&
        first != std::string::npos)
      return invalid("stray carriage return; save the file with Unix or Windows line endings");
    absl::StatusOr<std::vector<std::string>> words = split_words(text);
    if (!words.ok()) return invalid(words.status().message(), "; close the quote");
    if (words->empty()) continue;
    if (out.size() == kMaxDirectives)
      return invalid("too many #XCE lines: the limit is ", kMaxDirectives);
    out.push_back({marked.line, *std::move(words)});
  }
  return out;
}

}  // namespace xce::cli
