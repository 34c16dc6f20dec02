// Encodes text that users wrote for mail and chat messages, so that it stays text. PURE.
#ifndef XCE_SCHEDULER_NOTIFY_TEXT_H_
#define XCE_SCHEDULER_NOTIFY_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace xce::sched {

// Returns one line of valid UTF-8 with at most `max_bytes`, cut between characters. Control
// characters, line separators and bidirectional controls become spaces; invalid bytes become U+FFFD.
std::string plain_line(std::string_view text, size_t max_bytes);

// Returns a plain line in a form that Slack and Markdown-based chats display literally: unchanged
// if it has no character with a meaning there, otherwise as a code span with `&<>` escaped.
std::string chat_literal(std::string_view line);

// Returns the mail header `name` with a plain line as its value, ending in a newline. A value that
// is not ASCII, or that looks encoded itself, is folded into RFC 2047 encoded words.
std::string mail_header(std::string_view name, std::string_view line);

// Encodes lines that end in "\n" as quoted-printable (RFC 2045).
std::string quoted_printable(std::string_view text);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_TEXT_H_
