#include "libxce/client/older_release.h"

#include <capnp/message.h>

#include <atomic>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/base/supported_releases.h"
#include "common/base/version.h"
#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"

namespace xce::client {
namespace {

std::string release_of(ClusterVersion version) { return version_text(version) + ".1"; }

MockMaster::Script primary_of_release(const std::string& release) {
  return [release](const Seen&) {
    Answer answer;
    answer.release = release;
    return answer;
  };
}

TEST(OlderRelease, NamesAnOptionThatThePrimaryWouldIgnore) {
  capnp::MallocMessageBuilder message;
  auto op = message.initRoot<wire::Op>();
  op.initJobSubmit().initOptions().setTasksGiven(true);
  EXPECT_EQ(too_new_for(op.asReader(), "0.6.1").text(),
            "'tasks_given' requires release 0.7, but the primary controller runs release 0.6.1; "
            "upgrade all controllers, then try again");
  EXPECT_TRUE(too_new_for(op.asReader(), "0.7.0").empty());
}

TEST(OlderRelease, WorksWithAPrimaryThatIsSupportedOrNamesNoRelease) {
  for (const std::string& release :
       {release_of(oldest_supported_version()), std::string(), std::string("test")}) {
    MockMaster primary(primary_of_release(release));
    Client client({primary.port()});
    ASSERT_EQ(xcecli_start(client), 0) << release;
    EXPECT_EQ(client.submit(), 0) << release;
  }
}

TEST(OlderRelease, SendsNothingToAnUnsupportedPrimaryAndNamesTheNeededRelease) {
  const std::string release = release_of(oldest_supported_version() - 1);
  MockMaster primary(primary_of_release(release));
  Client client({primary.port()});
  EXPECT_EQ(xcecli_start(client), -E_XCE_INVALID);
  EXPECT_EQ(client.list(), -E_XCE_INVALID);
  EXPECT_EQ(client.submit(), -E_XCE_INVALID);
  EXPECT_EQ(error().outcome, XCE_NOT_APPLIED);
  EXPECT_STREQ(xcecli_error_code(-E_XCE_INVALID), "primary_release_unsupported");
  EXPECT_EQ(error().message,
            absl::StrCat("the primary controller runs release ", release,
                         ", but this program of release ", kRelease,
                         " needs controllers of release ", version_text(oldest_supported_version()),
                         " or later; upgrade the controllers first"));
  EXPECT_EQ(primary.count(Which::JOB_LIST) + primary.count(Which::JOB_SUBMIT), 0U);
}

TEST(OlderRelease, KeepsTheOutcomeOpenWhenAnEarlierPrimaryGotTheWrite) {
  std::atomic<bool> cut{false};
  MockMaster primary([&cut](const Seen& seen) {
    if (seen.which == Which::JOB_SUBMIT && !cut.exchange(true)) return act(Answer::Do::kCut);
    Answer answer;
    answer.release = cut ? release_of(oldest_supported_version() - 1) : kRelease;
    return answer;
  });
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(client.submit(), -E_XCE_INVALID);
  EXPECT_EQ(error().outcome, XCE_OUTCOME_MAYBE);
  EXPECT_EQ(primary.count(Which::JOB_SUBMIT), 1U);
}

}  // namespace
}  // namespace xce::client
