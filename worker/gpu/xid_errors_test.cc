#include "worker/gpu/xid_errors.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

std::string fault_in(const std::string& message, const std::string& header = "4,7,9,-;") {
  const auto record = parse_xid_record(header + message);
  return record ? record->card + " " + record->error.evidence : "none";
}

std::string action(int from, int to) {
  return absl::StrCat("154, GPU recovery action changed from 0x", from, " (A) to 0x", to, " (B)");
}

// What a card does after these errors, if the worker restarts after each.
std::string outcome_of(const std::vector<std::string>& errors) {
  CardErrors card;
  for (const std::string& error : errors) {
    if (const auto record = parse_xid_record("4,7,9,-;NVRM: Xid (PCI:0000:3b:00): " + error)) {
      card.apply(*record);
    }
    if (!card.empty()) card = CardErrors::decode(card.encode());
  }
  if (card.empty()) return "serves";
  return card.evidence().fault.empty() ? "drains" : "fails";
}

TEST(XidErrors, OfTheHardwareNameTheCardButNoProcess) {
  EXPECT_EQ(fault_in("NVRM: Xid (PCI:0000:3b:00): 79, pid=12, name=secret, GPU has fallen off"),
            "0000:3b:00 Xid 79 (the GPU has fallen off the bus)");
  EXPECT_EQ(fault_in("NVRM: Xid (PCI:0000:3b:00 GPU-I:05): 95, pid=7, Uncontained: FBHUB"),
            "0000:3b:00 Xid 95 (uncontained memory error)");
  EXPECT_EQ(fault_in("NVRM: Xid (0000:03:00): 48, An uncorrectable double bit error"),
            "0000:03:00 Xid 48 (double-bit ECC error)");
  EXPECT_EQ(fault_in("NVRM: Xid (PCI:0018:01:00): 149, NETIR_INT  Fatal   XC0 i0 Link -1"),
            "0018:01:00 Xid 149 (fatal NVLink error)");
  EXPECT_NE(fault_in("NVRM: Xid (PCI:0000:2a:00): 154, GPU recovery action changed from 0x0 "
                     "(None) to 0x1 (GPU Reset Required)"),
            "none");
}

TEST(XidErrors, OfAProgramLeaveTheCardInService) {
  for (const char* xid : {"13", "31", "43", "45", "7900"})
    EXPECT_EQ(fault_in(std::string("NVRM: Xid (PCI:0000:3b:00): ") + xid + ", pid=79, x"), "none");
  EXPECT_EQ(fault_in("NVRM: Xid (PCI:0000:5f:00): 145, name=a Fatal b, RLW Nonfatal XC0"), "none");
}

TEST(XidErrors, CountOnlyIfTheKernelWroteThem) {
  const std::string xid = "NVRM: Xid (PCI:0000:3b:00): 79, lost";
  EXPECT_EQ(parse_xid_record("4,1802,9,-,caller=T1;" + xid)->sequence, 1802U);
  EXPECT_EQ(fault_in(xid, "12,7,9,-;"), "none");
  EXPECT_EQ(fault_in("audit: name=" + xid), "none");
  const std::string record = "4,7,9,-;" + xid;
  for (size_t size = 0; size <= record.find("79"); ++size)
    EXPECT_FALSE(parse_xid_record(record.substr(0, size))) << size;
}

TEST(XidErrors, StopJobsOnlyIfTheCardCannotContinue) {
  for (const std::string xid : {"48", "79", "95", "119", "167", "169", "173"}) {
    EXPECT_EQ(outcome_of({xid + ", x"}), "fails") << xid;
  }
  for (const std::string xid : {"109", "151", "155", "156"}) {
    EXPECT_EQ(outcome_of({xid + ", x"}), "drains") << xid;
    EXPECT_EQ(outcome_of({xid + ", x", "79, x", xid + ", x"}), "fails") << xid;
  }
}

TEST(XidErrors, ThatTheCardHasContainedLetItsJobsFinish) {
  for (const std::string xid : {"63", "94"}) {
    EXPECT_EQ(outcome_of({xid + ", x"}), "serves") << xid;
    EXPECT_EQ(outcome_of({"48, x", xid + ", x"}), "drains") << xid;
    EXPECT_EQ(outcome_of({"48, x", "95, x", xid + ", x"}), "fails") << xid;
  }
  EXPECT_EQ(outcome_of({"48, x", "64, x"}), "fails");
  EXPECT_EQ(parse_xid_record("4,7,9,-;NVRM: Xid (PCI:0000:3b:00 GPU-I:05): 48, x")->error.severity,
            GpuSeverity::kWarning);
}

TEST(RecoveryActions, StopJobsUnlessTheDriverLetsThemFinish) {
  for (const int to : {1, 2, 3, 6, 7}) EXPECT_EQ(outcome_of({action(0, to)}), "fails") << to;
  for (const int to : {4, 5, 99}) EXPECT_EQ(outcome_of({action(0, to)}), "drains") << to;
  EXPECT_EQ(outcome_of({action(0, 4), action(4, 1)}), "fails");
  EXPECT_EQ(outcome_of({action(0, 3), action(3, 4)}), "drains");
  EXPECT_EQ(outcome_of({"154, in another format"}), "drains");
  EXPECT_EQ(outcome_of({"154, name=a to 0x0 b, changed from 0x0 (A) to 0x1 (B)"}), "fails");
}

TEST(RecoveryActions, EndWhenTheDriverWithdrawsThem) {
  for (const int asked : {1, 2, 3, 4, 5, 6, 7, 99}) {
    EXPECT_EQ(outcome_of({action(0, asked), action(asked, 0)}), "serves") << asked;
  }
  EXPECT_EQ(outcome_of({"95, x", action(0, 1), action(1, 0)}), "serves");
  EXPECT_EQ(outcome_of({"149, NETIR Fatal XC0", action(0, 3), action(3, 0)}), "serves");
  EXPECT_EQ(outcome_of({"48, x", action(0, 3), action(3, 0)}), "fails") << "there was no reset";
  EXPECT_EQ(outcome_of({action(0, 1), action(1, 0), "79, x"}), "fails");
}

TEST(CardErrors, OfRelease05AreFaults) {
  EXPECT_EQ(CardErrors::decode("Xid 74 (NVLink error)\n").evidence().fault,
            "Xid 74 (NVLink error)");
  EXPECT_EQ(CardErrors::decode("").evidence().fault, "an earlier Xid error");
}

}  // namespace
}  // namespace xce::worker
