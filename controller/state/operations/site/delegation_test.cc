// What coordinators may give, tokens, and the usage that privacy hides.
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/rules.h"
#include "controller/state/restore.h"
#include "controller/state/testing/billed_testutil.h"

namespace xce::state {
namespace {

// cora coordinates the account lab, which has the sub-account wet.
class Delegation : public testing::Test, protected BilledCluster {
 protected:
  using Edit = std::function<void(PolicyControl&, Association&)>;

  void SetUp() override {
    cora.with_roles = true;
    ConfigChange change;
    change.put.qos = {Qos{"normal"}, Qos{"urgent"}};
    ASSERT_EQ(run(root(), change).message.text(), "");
    ASSERT_EQ(put(root(), "other", ""), "");
    ASSERT_EQ(put(root(), "other", "bob"), "");
    const Edit limits = [](PolicyControl&, Association& lab) {
      lab.coordinators = {"cora"};
      lab.qos = {"normal"};
      lab.quota.max_cpus = 100;
      lab.user_defaults.max_running = 5;
      lab.max_gres = {{"gpu:h100", 4}};
      lab.guaranteed_cpus = 10;
    };
    ASSERT_EQ(put(root(), "lab", "", limits), "");
    ASSERT_EQ(put(cora, "wet", "", below("lab")), "");
  }
  static Edit below(const std::string& parent) {
    return [parent](PolicyControl&, Association& of) { of.parent = parent; };
  }
  static void removes(PolicyControl& control, Association& /*of*/) { control.remove = true; }

  // Edits the stored record, or a new one. Returns the code of the refusal, or "".
  std::string put(const Identity& who, const std::string& account, const std::string& user,
                  const Edit& edit = {}) {
    PolicyControl control{false, {}, true, false, true, true};
    Association& of = control.policy.association;
    of.account = account;
    of.user = user;
    const auto old = state.policies().find(key_of(control.policy));
    if (old != state.policies().end()) of = old->second.association;
    if (edit) edit(control, of);
    return run(who, control).message.code();
  }

  Identity cora = a_user("cora", 1005);
};

TEST_F(Delegation, NeverGivesMoreThanTheAccountHas) {
  const std::pair<const char*, std::function<void(Association&, uint32_t)>> settings[] = {
      {"", [](Association& of, uint32_t more) { of.quota.max_cpus = 100 + more; }},
      {"", [](Association& of, uint32_t more) { of.user_defaults.max_running = 5 + more; }},
      {"",
       [](Association& of, uint32_t more) {
         of.max_gres = {{"gpu:h100", 4 + more}};
       }},
      {"", [](Association& of, uint32_t more) { of.qos = {more == 0 ? "normal" : "urgent"}; }},
      {"", [](Association& of, uint32_t more) { of.guaranteed_gpus = more; }},
      {"ann", [](Association& of, uint32_t more) { of.quota.max_running = 5 + more; }},
  };
  for (const auto& setting : settings) {
    for (const uint32_t more : {1, 0}) {
      const Edit edit = [&](PolicyControl&, Association& of) { setting.second(of, more); };
      EXPECT_EQ(put(cora, "wet", setting.first, edit), more == 0 ? "" : "more_than_account_has");
    }
  }
  const Edit guarantee = [](PolicyControl&, Association& of) {
    of.parent = "lab";
    of.guaranteed_cpus = 6;
  };
  EXPECT_EQ(put(cora, "wet", "", guarantee), "");
  EXPECT_EQ(put(cora, "dry", "", guarantee), "guarantees_over_parent");
}

TEST_F(Delegation, KeepsWhatAnAdministratorHasGiven) {
  ASSERT_EQ(put(root(), "wet", "", [](PolicyControl&, Association& of) { of.qos = {"urgent"}; }),
            "");
  EXPECT_EQ(put(cora, "wet", "", [](PolicyControl&, Association& of) { of.shares = 3; }), "");
}

TEST_F(Delegation, LimitsPerQueueAndPerJobGiveNoMoreAndLiftNothing) {
  if (state.version() < kVersion07) return;
  const auto edit = [](const std::function<void(Association&)>& set) -> Edit {
    return [set](PolicyControl& control, Association& of) {
      control.with_job_limits = true;
      set(of);
    };
  };
  const auto in_gpu = [&edit](uint32_t running) {
    return edit([running](Association& of) { of.queue_limits = {{"gpu", {running}}}; });
  };
  const auto per_job = [&edit](uint64_t minutes) {
    return edit([minutes](Association& of) { of.job_budgets = {{"cpu", minutes}}; });
  };
  ASSERT_EQ(put(root(), "lab", "", per_job(60)), "");
  EXPECT_EQ(put(cora, "wet", "dan", in_gpu(5)), "");
  EXPECT_EQ(put(cora, "wet", "dan", in_gpu(6)), "more_than_account_has");
  EXPECT_EQ(put(cora, "wet", "dan", per_job(61)), "more_than_account_has");

  ASSERT_EQ(put(root(), "lab", "cora", edit([](Association& of) { of.quota.max_running = 1; })),
            "");
  EXPECT_EQ(put(cora, "lab", "cora", in_gpu(1)), "own_membership_restricted");
  ASSERT_EQ(put(root(), "lab", "cora", in_gpu(2)), "");
  ASSERT_EQ(put(root(), "lab", "cora", per_job(10)), "");
  for (const Edit& lift : {in_gpu(3), per_job(11)})
    EXPECT_EQ(put(cora, "lab", "cora", lift), "own_membership_restricted");
  EXPECT_EQ(put(cora, "lab", "cora", in_gpu(1)), "");
}

TEST_F(Delegation, DoesNotLiftTheCoordinatorsOwnRestrictions) {
  const std::string refusal =
      rule::kOwnMembership.holds_at(state.version()) ? "own_membership_restricted" : "";
  const Edit restricts = [](PolicyControl&, Association& of) {
    of.quota.max_running = 2;
    of.queues = {"short"};
    of.qos = {"normal"};
    of.max_gres = {{"gpu:h100", 1}};
    of.budgets = {{"cpu", 60}};
  };
  const Edit lifts[] = {[](PolicyControl&, Association& of) { of.quota.max_running = 3; },
                        [](PolicyControl&, Association& of) { of.quota.max_running = 0; },
                        [](PolicyControl&, Association& of) { of.queues.emplace_back("long"); },
                        [](PolicyControl&, Association& of) { of.queues.clear(); },
                        [](PolicyControl&, Association& of) { of.qos.clear(); },
                        [](PolicyControl&, Association& of) { of.max_gres.clear(); },
                        [](PolicyControl&, Association& of) { of.budgets[0].minutes = 61; },
                        removes};
  for (const Edit& lift : lifts) {
    for (const char* const user : {"cora", "dan"})
      ASSERT_EQ(put(root(), "lab", user, restricts), "");
    EXPECT_EQ(put(cora, "lab", "cora", lift), refusal);
    EXPECT_EQ(put(cora, "lab", "dan", lift), "");
  }
  EXPECT_EQ(put(cora, "wet", "cora"), refusal);
  EXPECT_EQ(
      put(cora, "lab", "cora", [](PolicyControl&, Association& of) { of.quota.max_running = 1; }),
      "");
}

TEST_F(Delegation, LetsAnUnrestrictedCoordinatorJoinAndLeave) {
  for (const char* const account : {"lab", "wet"}) EXPECT_EQ(put(cora, account, "cora"), "");
  EXPECT_EQ(put(cora, "lab", "cora", removes), "");
}

TEST_F(Delegation, StaysBelowTheAccount) {
  EXPECT_EQ(put(cora, "lab", ""), "account_not_coordinated");
  EXPECT_EQ(put(cora, "wet", "", below("other")), "account_not_coordinated");
  EXPECT_EQ(put(cora, "wet", "", below("")), "account_not_coordinated");
  EXPECT_EQ(put(cora, "other", "", below("lab")), "account_not_coordinated");
  EXPECT_EQ(put(cora, "other", "bob", removes), "account_not_coordinated");
  EXPECT_EQ(put(cora, "lab", "root"), "account_not_coordinated");
  EXPECT_EQ(put(cora, "lab", "bob"), "");
  EXPECT_EQ(put(cora, "lab", "bob", [](PolicyControl&, Association& of) { of.is_default = true; }),
            "default_account_not_coordinated");
  EXPECT_EQ(state.default_account("bob"), "other");
}

TEST_F(Delegation, CannotNestMembersOutOfTheAccountsLimits) {
  std::string lowest = "lab";
  for (int depth = 2; depth <= 31; ++depth) {
    const std::string name = absl::StrCat("d", depth);
    ASSERT_EQ(put(cora, name, "", below(std::exchange(lowest, name))), "");
  }
  EXPECT_EQ(put(cora, "deeper", "", below(lowest)), "invalid_account_parent");
  EXPECT_EQ(put(cora, "d2", "", below("wet")), "invalid_account_parent");
}

TEST_F(Delegation, TakesNoSharesFromOtherAccountsAndStoresLittle) {
  const Edit crowd = [](PolicyControl&, Association& of) { of.coordinators.assign(500, "dan"); };
  EXPECT_EQ(put(cora, "wet", "", crowd), "delegated_record_too_large");
  const Edit shared = [](PolicyControl&, Association& of) { of.parent_shares = true; };
  ASSERT_EQ(put(root(), "lab", "", shared), "");
  EXPECT_EQ(put(cora, "wet", "", [](PolicyControl&, Association& of) { of.shares = 9; }),
            "more_than_account_has");
}

TEST_F(Delegation, DoesNotLendTheCoordinatorsGroups) {
  QueueControl gpu;
  gpu.queue.name = "gpu";
  gpu.queue.allowed_groups = {"gpu"};
  ASSERT_EQ(run(root(), gpu).message.text(), "");
  Identity member = alice();
  member.groups = {"gpu"};
  JobSpec held = a_job();
  held.queue = "gpu";
  held.hold = true;
  const JobId in_gpu = run(member, held).job;
  EXPECT_EQ(run(cora, JobControl{{in_gpu}, JobAction::kRelease}).message.text(), "");
  JobControl move{{run(alice(), a_job()).job}, JobAction::kModify};
  move.modify.queue = "gpu";
  move.modify_mask = bit_of(JobChange::queue);
  cora.groups = {"gpu"};
  EXPECT_EQ(run(cora, move).message.code(), "queue_access_denied");
}

TEST_F(Delegation, CannotTakeUsageOffTheBill) {
  EXPECT_EQ(put(cora, "wet", "", [](PolicyControl& c, Association&) { c.reset_used = true; }),
            "role_required");
  ASSERT_EQ(
      put(cora, "wet", "alice", [](PolicyControl&, Association& of) { of.is_default = true; }), "");
  start_one();
  ASSERT_EQ(put(cora, "wet", "alice", removes), "");
  EXPECT_EQ(put(cora, "wet", "", removes), "account_name_needs_admin");
  ASSERT_EQ(put(root(), "wet", "", removes), "");
  EXPECT_EQ(put(cora, "wet", "", below("lab")), "account_name_needs_admin");
}

TEST_F(Delegation, EndsInTheSameEntryInWhichItIsWithdrawn) {
  ASSERT_EQ(put(root(), "lab", "", [](PolicyControl&, Association& of) { of.coordinators = {}; }),
            "");
  EXPECT_EQ(put(cora, "wet", "ann"), "account_not_coordinated");
}

TEST_F(Delegation, HiddenUsageIsNeitherInRowsNorInPositions) {
  for (const Identity& who : {alice(), bob()}) {
    const JobId id = run(who, a_job()).job;
    dispatch(plan(id, {"n1"}));
  }
  pass(10'000);
  ConfigChange change;
  AccessPolicy policy;
  policy.private_data = {"usage"};
  change.put.access = std::move(policy);
  ASSERT_EQ(run(root(), change).message.text(), "");
  const auto users_for = [this](const Identity& who) {
    const Viewer viewer = state.viewer(who);
    std::optional<LedgerKey> position;
    std::string users;
    for (const LedgerRow& row : read_ledger(state.ledger(), {}, time_ms, &position, viewer).rows)
      users += row.user + " ";
    return users;
  };
  EXPECT_EQ(users_for(root()), "alice bob ");
  EXPECT_EQ(users_for(bob()), "bob ");
  EXPECT_EQ(users_for(cora), "alice ");
  EXPECT_EQ(users_for(a_user("carl", 1009)), "");
}

class Tokens : public testing::Test, protected BilledCluster {
 protected:
  ApiToken token(const std::string& id, const std::string& name = "") const {
    ApiToken made;
    made.id = id;
    made.user = "alice";
    made.name = name;
    made.issued_ms = time_ms;
    made.expires_ms = time_ms + kHourMs;
    return made;
  }
  std::string act(TokenAction action, const ApiToken& which, const Identity& who = alice()) {
    return run(who, TokenControl{action, which}).message.code();
  }
  TokenState of(const ApiToken& which) const { return state_of(state.tokens(), which); }
};

TEST_F(Tokens, AreRevokedByIdOrNameAndStayRevoked) {
  const ApiToken first = token("a1", "ci"), second = token("b2"), third = token("c3");
  for (const ApiToken& each : {first, second, third}) ASSERT_EQ(act(TokenAction::kIssue, each), "");
  EXPECT_EQ(act(TokenAction::kRevoke, token("ci"), bob()), "role_required");
  EXPECT_EQ(act(TokenAction::kRevoke, token("")), "token_not_found");
  EXPECT_EQ(act(TokenAction::kRevoke, token("ci")), "");
  EXPECT_EQ(act(TokenAction::kRevoke, second, root()), "");
  EXPECT_EQ(act(TokenAction::kIssue, first), "");
  EXPECT_EQ(of(first), TokenState::kRevoked);
  EXPECT_EQ(of(second), TokenState::kRevoked);
  EXPECT_EQ(of(third), TokenState::kValid);
}

TEST_F(Tokens, RevokingAUserCoversUnlistedOnesButNotLaterOnes) {
  const ApiToken listed = token("a1"), unlisted = token("b2"), same_second = token("c3");
  ASSERT_EQ(act(TokenAction::kIssue, listed), "");
  ASSERT_EQ(act(TokenAction::kRevokeAll, token(""), root()), "");
  EXPECT_EQ(act(TokenAction::kUse, unlisted), "token_was_revoked");
  EXPECT_EQ(act(TokenAction::kIssue, same_second), "");
  pass(1000);
  EXPECT_EQ(of(listed), TokenState::kRevoked);
  EXPECT_EQ(of(unlisted), TokenState::kRevoked);
  EXPECT_EQ(of(same_second), TokenState::kValid);
  EXPECT_EQ(of(token("d4")), TokenState::kUnlisted);
}

class RestoredTokens : public testing::Test, protected AttemptCluster {
 protected:
  RestoredTokens() : AttemptCluster(2, since(kVersion08)) {}
};

TEST_F(RestoredTokens, AreRevokedIfTheyPrecedeTheRestore) {
  const auto issued = [this](const char* id, int64_t later_ms) {
    ApiToken made;
    made.id = id;
    made.user = "alice";
    made.issued_ms = time_ms + later_ms;
    made.expires_ms = time_ms + 3'600'000;
    return made;
  };
  const ApiToken listed = issued("a1", 0), after_backup = issued("b2", 1000),
                 after_restore = issued("c3", 3000);
  ASSERT_EQ(run(alice(), TokenControl{TokenAction::kIssue, listed}).status, 0);
  RestoreOptions how;
  how.now_ms = time_ms + 2000;
  how.index = restored_index(state.applied(), how.now_ms);
  const auto restored = restore(state, how);
  ASSERT_TRUE(restored.ok()) << restored.status();
  const TokenTable& tokens = (*restored)->tokens();
  EXPECT_EQ(state_of(tokens, listed), TokenState::kRevoked);
  EXPECT_EQ(state_of(tokens, after_backup), TokenState::kRevoked);
  EXPECT_EQ(state_of(tokens, after_restore), TokenState::kUnlisted);
}

TEST_F(Tokens, AreNotRevokedForAListOfUsers) {
  ApiToken odd = token("a1");
  for (const char* const users : {"ann,bob", "ann bob", "a*", "@staff"}) {
    odd.user = users;
    const bool refuses = rule::kOneTokenUser.holds_at(state.version());
    EXPECT_EQ(act(TokenAction::kRevokeAll, odd, root()), refuses ? "token_user_is_list" : "");
  }
  odd.user = "CN=ann,O=lab";
  ASSERT_EQ(act(TokenAction::kIssue, odd, root()), "");
  EXPECT_EQ(act(TokenAction::kRevokeAll, odd, root()), "");
}

TEST_F(Tokens, NeitherListingAgainNorTheClockRevivesOne) {
  const ApiToken old = token("a1");
  pass(5000);
  ApiToken ahead = token("b2");
  ahead.issued_ms += 600'000;
  ASSERT_EQ(act(TokenAction::kIssue, ahead), "");
  ASSERT_EQ(act(TokenAction::kRevokeAll, token(""), root()), "");
  ASSERT_EQ(act(TokenAction::kIssue, token("a1")), "");
  EXPECT_EQ(of(old), TokenState::kRevoked);
  EXPECT_EQ(of(ahead), TokenState::kRevoked);
}

TEST_F(Tokens, AClockThatWasAheadRevivesAndDropsNone) {
  const ApiToken revoked = token("a1"), named = token("b2", "ci");
  for (const ApiToken& each : {revoked, named}) ASSERT_EQ(act(TokenAction::kIssue, each), "");
  ASSERT_EQ(act(TokenAction::kRevoke, revoked), "");
  step_clock(2 * kDayMs);
  ASSERT_EQ(act(TokenAction::kIssue, token("c3")), "");
  step_clock(-2 * kDayMs);
  EXPECT_EQ(of(named), TokenState::kValid);
  outage(2 * kDayMs);  // a step during a power cut
  ASSERT_EQ(act(TokenAction::kIssue, token("d4")), "");
  step_clock(-2 * kDayMs);
  EXPECT_EQ(of(revoked), TokenState::kRevoked);
}

TEST_F(Tokens, RevokingAllWithAWrongClockCoversExactlyTheEarlierOnes) {
  for (const int64_t step_ms : {2 * kDayMs, -2 * kDayMs}) {
    pass(5000);
    const ApiToken unlisted = token("a1");
    step_clock(step_ms);
    const ApiToken misdated = token(absl::StrCat("b", step_ms));
    ASSERT_EQ(act(TokenAction::kIssue, misdated), "");
    ASSERT_EQ(act(TokenAction::kRevokeAll, token("")), "");
    step_clock(-step_ms);
    pass(1000);
    EXPECT_EQ(of(unlisted), TokenState::kRevoked) << step_ms;
    EXPECT_EQ(of(misdated), TokenState::kRevoked) << step_ms;
    EXPECT_EQ(of(token("fresh")), TokenState::kUnlisted) << step_ms;
  }
}

TEST_F(Tokens, ARevocationWithTheRightTimeFollowsNoStep) {
  const ApiToken earlier = token("a1");
  ASSERT_EQ(act(TokenAction::kRevokeAll, token("")), "");
  pass(1000);
  const ApiToken later = token("b2");
  for (const int64_t step_ms : {kDayMs, -2 * kDayMs, kDayMs}) {
    step_clock(step_ms);
    EXPECT_EQ(of(earlier), TokenState::kRevoked);
    EXPECT_EQ(of(later), TokenState::kUnlisted);
  }
}

TEST_F(Tokens, ExpiredRevocationsMakeRoom) {
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(act(TokenAction::kIssue, token(absl::StrCat(i), "n")), "");
  ASSERT_EQ(act(TokenAction::kRevoke, token("n")), "");
  EXPECT_EQ(act(TokenAction::kIssue, token("first")), "too_many_tokens");
  time_ms += 2 * kHourMs;
  for (const char* const id : {"first", "second"})
    ASSERT_EQ(act(TokenAction::kIssue, token(id)), "");
  EXPECT_EQ(of(token("first")), TokenState::kValid);
}

TEST_F(Tokens, OnlyUnnamedOnesLeaveAFullList) {
  const ApiToken unnamed = token("unnamed");
  ASSERT_EQ(act(TokenAction::kIssue, unnamed), "");
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(act(TokenAction::kIssue, token(absl::StrCat(i), "n")), "");
  EXPECT_EQ(of(unnamed), TokenState::kUnlisted);
  EXPECT_EQ(act(TokenAction::kIssue, token("more")), "too_many_tokens");
  time_ms += 2 * kHourMs;
  EXPECT_EQ(act(TokenAction::kIssue, token("more")), "");
  EXPECT_EQ(state.tokens().size(), 1U);
}

TEST_F(Delegation, RefusesTheNameRootAndTextsThatCannotBeExported) {
  EXPECT_EQ(put(cora, "root", "", below("lab")), "account_name_needs_admin");
  for (const std::string odd : {"caf\xe9", "\xed\xa0\x80", "\xc0\xaf", "\xf4\x90\x80\x80"}) {
    const Edit edits[] = {[&](PolicyControl&, Association& of) { of.description = odd; },
                          [&](PolicyControl&, Association& of) { of.organization = odd; },
                          [&](PolicyControl&, Association& of) { of.coordinators = {odd}; },
                          [&](PolicyControl&, Association& of) {
                            of.max_gres.push_back({odd, 1});
                          }};
    for (const Edit& edit : edits) EXPECT_EQ(put(cora, "wet", "", edit), "delegated_text_invalid");
    EXPECT_EQ(put(cora, "wet", odd), "delegated_text_invalid");
  }
  for (const char* const name : {"a\nb", "\x1b[2J", "\xc2\x9b"})
    EXPECT_EQ(put(cora, "wet", name), "delegated_text_invalid");
  EXPECT_EQ(put(cora, "wet", "zo\xc3\xab"), "");
  const Edit latin = [](PolicyControl&, Association& of) { of.description = "caf\xe9"; };
  EXPECT_EQ(put(root(), "wet", "", latin), "");
  EXPECT_EQ(put(cora, "wet", ""), "");
}

}  // namespace
}  // namespace xce::state
