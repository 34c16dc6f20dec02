// What xce/privacy.h lets a server show of its events and sums.
#include <cerrno>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "model/json/access.h"
#include "model/types/push.h"
#include "xce/privacy.h"

namespace xce::client {
namespace {

using ViewerPtr = std::unique_ptr<xce_viewer_t, void (*)(xce_viewer_t*)>;

ViewerPtr to_c(const Viewer& viewer, bool admin = false) {
  AccessInfo info;
  info.viewer = viewer;
  xce_viewer_t* made = nullptr;
  EXPECT_EQ(xce_viewer_new(json_text(access_json(info)).c_str(), "ann", admin, &made), 0);
  return {made, xce_free_viewer};
}

// A member of "own" who coordinates "led".
Viewer ann(bool Viewer::*hides) {
  Viewer viewer;
  viewer.accounts = {"own"};
  viewer.coordinated = {"led"};
  viewer.*hides = true;
  return viewer;
}

std::string shown_to(const ViewerPtr& viewer, const Event& change) {
  const Push push(change);
  xce_event_t event = {};
  event.push = &push;
  xce_subject_t subject;
  EXPECT_EQ(xce_event_subject(&event, &subject), 0);
  const xce_sight_t sight = xce_viewer_sees(viewer.get(), &subject);
  if (sight == XCE_SEES_NOTHING) return "";
  char* json = nullptr;
  if (sight == XCE_SEES_ALL || xce_event_redacted_json(&event, &json) == 0)
    xce_event_json(&event, &json);
  std::string text = json;
  xce_free_json(json);
  return text;
}

// One letter each for hidden jobs, usage and accounts: the event is whole, redacted or absent.
std::string sights_of(const Event& change) {
  std::string letters;
  for (const auto hides : {&Viewer::hides_jobs, &Viewer::hides_usage, &Viewer::hides_accounts}) {
    const std::string text = shown_to(to_c(ann(hides)), change);
    const char shown = absl::StrContains(text, "secret") ? 'w' : 'r';
    letters += text.empty() ? '-' : shown;
  }
  return letters;
}

Job job_of(const std::string& user, const std::string& account) {
  Job job;
  job.spec.user = user;
  job.spec.account = account;
  job.spec.submit_key = "secret";
  return job;
}

Policy usage_of(const std::string& user, const std::string& account) {
  Policy policy;
  policy.kind = PolicyKind::kAssociation;
  policy.association.user = user;
  policy.association.account = account;
  policy.association.used.emplace_back().resource = "secret";
  return policy;
}

Host host_of(const std::string& user, const std::string& account) {
  Instance instance;
  instance.pool = "cloud";
  instance.phase = InstancePhase::kRunning;
  instance.owner_user = user;
  instance.owner_account = account;
  instance.owner_qos = "secret";
  instance.reason = "secret";
  Host host;
  host.instance_of_pool = std::move(instance);
  return host;
}

TEST(CPrivacy, ShowsAJobsContentsOnlyToItsOwnerAndAdministrators) {
  EXPECT_EQ(sights_of(job_of("ann", "far")), "www");
  EXPECT_EQ(sights_of(job_of("bob", "led")), "rrr");
  EXPECT_EQ(sights_of(job_of("bob", "own")), "-rr");
  EXPECT_TRUE(absl::StrContains(shown_to(to_c({}, true), job_of("bob", "far")), "secret"));
}

TEST(CPrivacy, HidesTheUsageAndAccountsOfOthers) {
  EXPECT_EQ(sights_of(usage_of("", "own")), "www");
  EXPECT_EQ(sights_of(usage_of("ann", "own")), "www");
  EXPECT_EQ(sights_of(usage_of("bob", "led")), "www");
  EXPECT_EQ(sights_of(usage_of("bob", "own")), "wr-");
  EXPECT_EQ(sights_of(usage_of("", "far")), "wr-");
  EXPECT_EQ(sights_of(PolicyRemoved{usage_of("", "far")}).back(), '-');
}

TEST(CPrivacy, HidesWhoPaysForAHost) {
  EXPECT_EQ(sights_of(host_of("ann", "own")), "www");
  EXPECT_EQ(sights_of(host_of("bob", "led")), "www");
  EXPECT_EQ(sights_of(host_of("bob", "own")), "rrr");
  EXPECT_FALSE(
      absl::StrContains(shown_to(to_c(ann(&Viewer::hides_jobs)), host_of("bob", "own")), "bob"));
}

TEST(CPrivacy, ShowsOnlyOwnSumsIfAnythingIsPrivate) {
  const auto sees = [](const Viewer& viewer, const char* user, const char* account) {
    const xce_subject_t sums = {XCE_SUBJECT_SUMS, user, account};
    return xce_viewer_sees(to_c(viewer).get(), &sums) == XCE_SEES_ALL;
  };
  const Viewer restricted = ann(&Viewer::hides_jobs);
  EXPECT_TRUE(sees({}, "", ""));
  EXPECT_TRUE(sees(restricted, "ann", ""));
  EXPECT_TRUE(sees(restricted, "", "own"));
  EXPECT_TRUE(sees(restricted, "", "led"));
  EXPECT_FALSE(sees(restricted, "bob", ""));
  EXPECT_FALSE(sees(restricted, "", "far"));
  EXPECT_FALSE(sees(restricted, "", ""));
}

TEST(CPrivacy, ViewersDifferOnlyByWhatTheySee) {
  const auto same = [](const ViewerPtr& one, const ViewerPtr& other) {
    return xce_viewer_sees_same(one.get(), other.get());
  };
  Viewer member;
  member.accounts = {"new"};
  EXPECT_TRUE(same(to_c({}), to_c(member)));
  EXPECT_FALSE(same(to_c({}), to_c({}, true)));
  member.hides_jobs = true;
  EXPECT_FALSE(same(to_c(ann(&Viewer::hides_jobs)), to_c(member)));
  EXPECT_FALSE(same(to_c(ann(&Viewer::hides_jobs)), to_c(ann(&Viewer::hides_usage))));
}

TEST(CPrivacy, InvalidArgumentsShowNothing) {
  xce_viewer_t* made = nullptr;
  EXPECT_EQ(xce_viewer_new(R"({"hides_jobs": "yes"})", "ann", false, &made), -EINVAL);
  const xce_subject_t subject = {XCE_SUBJECT_PUBLIC, "", ""};
  EXPECT_EQ(xce_viewer_sees(made, &subject), XCE_SEES_NOTHING);
  EXPECT_EQ(xce_viewer_sees(to_c({}).get(), nullptr), XCE_SEES_NOTHING);
}

}  // namespace
}  // namespace xce::client
