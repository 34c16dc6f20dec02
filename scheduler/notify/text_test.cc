#include "scheduler/notify/text.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::sched {
namespace {

TEST(PlainLine, ReplacesControlAndBidirectionalCharacters) {
  for (const char* control : {"\n", "\r", "\x1b", "\x7f", "\xC2\x9B", "\u061C", "\u200F", "\u2028",
                              "\u202E\u202C", "\u2066\u2069"})
    EXPECT_EQ(plain_line(control, 9).find_first_not_of(' '), std::string::npos) << control;
  EXPECT_EQ(plain_line("Größe 名 😀", 99), "Größe 名 😀");
}

TEST(PlainLine, ReplacesInvalidBytes) {
  EXPECT_EQ(plain_line("a\xC3", 99), "a\uFFFD");
  EXPECT_EQ(plain_line("\xC0\x8A", 99), "\uFFFD\uFFFD") << "an overlong newline";
  EXPECT_EQ(plain_line("\xED\xA0\x80", 99), "\uFFFD\uFFFD\uFFFD") << "a surrogate";
  EXPECT_EQ(plain_line("\xF4\x90\x80\x80", 3), "\uFFFD") << "beyond U+10FFFF";
}

TEST(PlainLine, CutsBetweenCharacters) {
  EXPECT_EQ(plain_line("a😀", 4), "a");
  EXPECT_EQ(plain_line("a😀", 5), "a😀");
}

TEST(ChatLiteral, QuotesEverythingThatCouldBeMarkup) {
  EXPECT_EQ(chat_literal("Größe run-7"), "Größe run-7");
  EXPECT_EQ(chat_literal("<!channel> &"), "`&lt;!channel&gt; &amp;`");
  EXPECT_EQ(chat_literal("` @all `"), "`' @all '`");
  for (const std::string markup : {"*a*", "_a_", "~a~", "[a](b)", "@here", "#a", ":a:", "a.org"})
    EXPECT_EQ(chat_literal(markup), "`" + markup + "`");
}

TEST(MailHeader, EncodesOnlyWhenNeeded) {
  EXPECT_EQ(mail_header("Subject", "Job 1 (a)"), "Subject: Job 1 (a)\n");
  EXPECT_EQ(mail_header("Subject", "ö"), "Subject: =?UTF-8?B?w7Y=?=\n");
  EXPECT_EQ(mail_header("Subject", "=?"), "Subject: =?UTF-8?B?PT8=?=\n");
}

TEST(MailHeader, FoldsIntoShortLinesOfWholeCharacters) {
  std::string value = "a";
  for (int i = 0; i < 50; ++i) value += "😀";
  std::string decoded;
  for (absl::string_view line :
       absl::StrSplit(mail_header("Subject", value), '\n', absl::SkipEmpty())) {
    EXPECT_LE(line.size(), 76U);
    absl::ConsumePrefix(&line, "Subject:");
    std::string word;
    ASSERT_TRUE(absl::ConsumePrefix(&line, " =?UTF-8?B?") && absl::ConsumeSuffix(&line, "?=") &&
                absl::Base64Unescape(line, &word));
    EXPECT_EQ(plain_line(word, 99), word);
    decoded += word;
  }
  EXPECT_EQ(decoded, value);
}

TEST(QuotedPrintable, EscapesAndWraps) {
  EXPECT_EQ(quoted_printable("ö = a \n"), "=C3=B6 =3D a=20\n");
  const std::string filler(74, 'x');
  EXPECT_EQ(quoted_printable(filler + "ö\n"), filler + "=\n=C3=B6\n");
}

}  // namespace
}  // namespace xce::sched
