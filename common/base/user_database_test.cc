#include "common/base/user_database.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <cstddef>

namespace xce {
namespace {

int look_up_entry_of(size_t entry_bytes) {
  return with_growing_buffer([entry_bytes](char* buffer, size_t bytes) {
    if (bytes < entry_bytes) return ERANGE;
    buffer[entry_bytes - 1] = 'x';
    return 0;
  });
}

TEST(UserDatabase, FindsEntriesUpToTheLimit) {
  EXPECT_EQ(look_up_entry_of(100'000), 0);
  EXPECT_EQ(look_up_entry_of(kMaxNameEntryBytes), 0);
  EXPECT_EQ(look_up_entry_of(kMaxNameEntryBytes + 1), ERANGE);
}

TEST(UserDatabase, DoesNotRepeatOtherFailures) {
  int calls = 0;
  EXPECT_EQ(with_growing_buffer([&calls](char*, size_t) { return ++calls == 1 ? EIO : 0; }), EIO);
}

TEST(UserDatabase, KnowsRootAndNoStranger) {
  EXPECT_EQ(unix_user_with_id(0).entry.value_or(UnixUser()).name, "root");
  EXPECT_TRUE(unix_user_named("root").entry.has_value());
  EXPECT_EQ(unix_group_name(0).entry, "root");
  EXPECT_FALSE(unix_user_named("no-such-user-here").entry.has_value());
}

}  // namespace
}  // namespace xce
