#include "model/text/script.h"

#include <gtest/gtest.h>

namespace xce::cli {
namespace {

constexpr size_t kLimit = 1024 * 1024;

std::string refusal(std::string_view bytes, size_t limit = kLimit) {
  return std::string(check_script("job.sh", bytes, limit).message());
}

void expect_says(const std::string& text, const std::string& part) {
  EXPECT_NE(text.find(part), std::string::npos) << text;
}

TEST(CheckScript, AcceptsScripts) {
  EXPECT_TRUE(check_script("job.sh", "#!/bin/sh\necho hi\n", kLimit).ok());
  EXPECT_TRUE(check_script("job.py", "#! /usr/bin/env python3", kLimit).ok());
}

TEST(CheckScript, RefusesWithAdvice) {
  expect_says(refusal(""), "is empty");
  expect_says(refusal("echo hi\n"), "no #! line");
  expect_says(std::string(check_script("train.py", "import os\n", 100).message()),
              "add a first line such as #!/usr/bin/env python3");
  expect_says(refusal("echo hi\n"), "#!/bin/sh");
  expect_says(refusal(std::string_view("\x7f"
                                       "ELF\2\1\1\0",
                                       8)),
              "xce submit -- job.sh");
  expect_says(refusal(std::string_view("#!/bin/sh\n\0", 11)), "is a binary file, not a script");
  expect_says(refusal("#!/bin/sh\r\necho\r\n"), "Windows line endings");
  expect_says(refusal("#!\necho\n"), "has no interpreter");
  expect_says(refusal("#!/bin/sh\n" + std::string(100, '#'), 50),
              "too large: a script is limited to 50 bytes");
}

TEST(ConvertScript, UndoesWindowsLineEndsAndTheByteOrderMark) {
  const auto converted = [](std::string bytes) {
    const std::string notice = convert_script("job.sh", &bytes, kLimit);
    return bytes + notice;
  };
  EXPECT_EQ(
      converted("\xef\xbb\xbf#!/bin/sh\r\necho\r\n"),
      "#!/bin/sh\necho\njob.sh has a byte order mark and Windows line endings; the job runs a "
      "converted copy");
  expect_says(converted("#!/bin/sh\r\na\nb\nc\n"), "#!/bin/sh\na\nb\nc\njob.sh has Windows");
  expect_says(converted("#!/bin/sh\na\r\nb\r\n"), "#!/bin/sh\na\nb\njob.sh has Windows");
  const std::string data = "#!/bin/sh\ncat <<E\nGET /\r\nE\n";
  EXPECT_EQ(converted(data), data);
  expect_says(refusal(std::string_view("\xff\xfe#\0!\0", 6)), "UTF-16");
}

TEST(Directives, OnlyTheHeadCounts) {
  const auto read = read_directives("job.sh",
                                    "#!/bin/sh\n"
                                    "# a comment\n"
                                    "#XCE --cpus 2 --name 'my job'\n"
                                    "\n"
                                    "#XCEL is another word\n"
                                    "#XCE\n"
                                    "#XCE --hold # not yet\n"
                                    "cat >other.sh <<END\n"
                                    "#XCE --time 5m\n");
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->size(), 2u);
  EXPECT_EQ((*read)[0].line, 3);
  EXPECT_EQ((*read)[0].words, (std::vector<std::string>{"--cpus", "2", "--name", "my job"}));
  EXPECT_EQ((*read)[1].words, (std::vector<std::string>{"--hold"}));
  expect_says(
      std::string(read_directives("job.sh", "#!/bin/sh\nset -e\n#XCE --hold\n").status().message()),
      "job.sh:3: this #XCE line comes after the first command");
}

TEST(Directives, AreTheOnlyLinesThatMustBeUtf8) {
  const std::string script =
      "#!/bin/sh\n# Jos\xe9\n#XCE --name Jos\u00e9\nexit\n\x1f\x8b\xff\xfe\n";
  EXPECT_TRUE(check_script("job.sh", script, kLimit).ok());
  const auto read = read_directives("job.sh", script);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->size(), 1u);
  for (const char* line : {"#XCE --name Jos\xe9", "#XCE\xa0--hold"}) {
    const auto refused = read_directives("job.sh", std::string("#!/bin/sh\n") + line);
    expect_says(std::string(refused.status().message()), "job.sh:2: this line is not valid UTF-8");
  }
}

TEST(Directives, SurviveBeingCopiedFromAWebPage) {
  const auto read = read_directives("job.sh",
                                    "#!/bin/sh\n"
                                    "  #XCE --hold\n"
                                    "\u00a0\n"
                                    "\u200b#XCE\u00a0--name=a\u00a0--comment 'b\u00a0c'\n"
                                    "#XCE--exclusive\n"
                                    "#XCE's comment\n");
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->size(), 3u);
  EXPECT_EQ((*read)[1].words, (std::vector<std::string>{"--name=a", "--comment", "b\u00a0c"}));
  for (const char* line : {"#xce --hold", "#XCE: --hold", "#XCE-c2"})
    EXPECT_FALSE(read_directives("job.sh", std::string("#!/bin/sh\n") + line).ok()) << line;
  EXPECT_FALSE(read_directives("job.sh", "#!/bin/sh\n#XCE --hold\r#XCE --time 5\n").ok());
}

TEST(Directives, AnOpenQuoteNamesItsLine) {
  const auto read = read_directives("job.sh", "#!/bin/sh\n#XCE --name 'x\n");
  ASSERT_FALSE(read.ok());
  expect_says(std::string(read.status().message()), "job.sh:2:");
}

}  // namespace
}  // namespace xce::cli
