#include "scheduler/notify/text.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "common/base/utf8.h"

namespace xce::sched {
namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD
constexpr size_t kEncodedLineBytes = 76;                   // RFC 2045 and RFC 2047

bool is_ascii(char c) { return absl::ascii_isascii(static_cast<unsigned char>(c)); }

bool is_control(uint32_t code) {
  const auto in = [code](uint32_t first, uint32_t last) { return code >= first && code <= last; };
  return utf8::is_control(code) || utf8::is_bidi_override(code) ||
         in(0x2028, 0x2029) ||                  // line and paragraph separators
         code == 0x061C || in(0x200E, 0x200F);  // bidirectional marks
}

}  // namespace

std::string plain_line(std::string_view text, size_t max_bytes) {
  std::string line;
  while (!text.empty()) {
    const auto [code, length] = utf8::decode(text);
    std::string_view character = text.substr(0, length);
    if (length == 0) {
      character = kReplacement;
    } else if (is_control(code)) {
      character = " ";
    }
    if (line.size() + character.size() > max_bytes) break;
    line += character;
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return line;
}

std::string chat_literal(std::string_view line) {
  const auto is_inert = [](char c) {
    constexpr std::string_view kInert = " -+=,'\"\\";
    return !is_ascii(c) || absl::ascii_isalnum(c) || kInert.find(c) != std::string_view::npos;
  };
  std::string text(line);
  if (std::all_of(text.begin(), text.end(), is_inert)) return text;
  // Slack has no escape for a backtick, which would end the span.
  absl::StrReplaceAll({{"`", "'"}, {"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}}, &text);
  return absl::StrCat("`", text, "`");
}

std::string mail_header(std::string_view name, std::string_view line) {
  std::string header = std::string(name) + ":";
  if (std::all_of(line.begin(), line.end(), is_ascii) && line.find("=?") == std::string_view::npos)
    return absl::StrCat(header, " ", std::string(line), "\n");
  constexpr std::string_view kEmptyWord =
      " =?UTF-8?B?"
      "?=";
  const size_t word_bytes = (kEncodedLineBytes - header.size() - kEmptyWord.size()) / 4 * 3;
  while (!line.empty()) {
    const size_t length = std::max<size_t>(utf8::cut(line, word_bytes).size(), 1);
    absl::StrAppend(&header, " =?UTF-8?B?", absl::Base64Escape(std::string(line, 0, length)),
                    "?=\n");
    line.remove_prefix(length);
  }
  return header;
}

std::string quoted_printable(std::string_view text) {
  std::string encoded;
  size_t column = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\n') {
      encoded += c;
      column = 0;
      continue;
    }
    const bool ends_line = i + 1 == text.size() || text[i + 1] == '\n';
    const bool literal = c == ' ' ? !ends_line : absl::ascii_isgraph(c) && c != '=';
    const std::string piece =
        literal ? std::string(1, c) : absl::StrFormat("=%02X", static_cast<unsigned char>(c));
    if (column + piece.size() >= kEncodedLineBytes) {  // leaves room for the soft line break
      encoded += "=\n";
      column = 0;
    }
    encoded += piece;
    column += piece.size();
  }
  return encoded;
}

}  // namespace xce::sched
