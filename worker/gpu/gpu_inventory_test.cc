#include "worker/gpu/gpu_inventory.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "model/types/gpu_devices.h"
#include "worker/common/process_tree.h"
#include "worker/gpu/gpu_numbers.h"

namespace xce::worker {
namespace {

// "gpu:h100 2 (0,3)", with the numbers of the devices.
std::string offer_text(const std::vector<Gres>& all) {
  return absl::StrJoin(all, ", ", [](std::string* out, const Gres& gres) {
    absl::StrAppend(out, gres.name, " ", gres.count);
    if (!gres.indices.empty()) absl::StrAppend(out, " (", absl::StrJoin(gres.indices, ","), ")");
  });
}

class GpuInventoryTest : public ::testing::Test {
 protected:
  GpuInventoryTest() : root_(::testing::TempDir() + "/gpus.XXXXXX") {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
  }
  ~GpuInventoryTest() override { std::filesystem::remove_all(root_); }

  void add_file(const std::string& name, const std::string& text = "") const {
    const std::filesystem::path path = root_ + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  void add_driver_file(const std::string& name, const std::string& text) const {
    add_file("/proc/driver/nvidia/" + name, text);
  }
  void add_card(const std::string& bus, int minor) const {
    add_driver_file(
        absl::StrCat("gpus/0000:", bus, ":00.0/information"),
        absl::StrCat("Model: \t\t NVIDIA A100-SXM4-80GB\nDevice Minor: \t ", minor, "\n"));
  }
  // The GPU instances of the recording, on the card with minor number 1.
  void add_instances() const {
    for (int gi = 3; gi <= 6; ++gi) {
      const std::string dir = absl::StrCat("capabilities/gpu1/mig/gi", gi);
      add_driver_file(dir + "/access", absl::StrCat("DeviceFileMinor: ", 138 + 9 * gi, "\n"));
      add_driver_file(dir + "/ci0/access", absl::StrCat("DeviceFileMinor: ", 139 + 9 * gi, "\n"));
    }
  }
  void remove_card(const std::string& bus) const {
    std::filesystem::remove_all(
        absl::StrCat(root_, "/proc/driver/nvidia/gpus/0000:", bus, ":00.0"));
  }
  GpuInventory inventory(const std::string& boot = "boot", const std::vector<Gres>& gres = {}) {
    const auto nvidia_smi = [this](const std::string& arguments) -> std::string {
      ++runs_;
      if (broken_) return "Failed to initialize NVML: Driver/library version mismatch\n";
      if (arguments.rfind("--query-gpu", 0) == 0) return absl::StrReplaceAll("Disabled\n", edits_);
      const std::string name =
          arguments == "-L" ? "list.txt" : arguments.substr(arguments.find(':') + 1, 2) + ".xml";
      return absl::StrReplaceAll(read_small_file("worker/gpu/testdata/nvidia_smi_" + name), edits_);
    };
    return GpuInventory(GpuInventory::Options{root_ + "/gpus", boot, gres, root_, nvidia_smi,
                                              root_ + "/kmsg", root_ + "/faults"});
  }
  static std::string describe(const Gpu& gpu) {
    return absl::StrCat(gpu.type, " ", absl::StrJoin(gpu.devices, "+"), " ", gpu.uuid);
  }
  static std::vector<ShepherdSpec> idle() { return {}; }
  static std::string offer(GpuInventory* inventory, int scans = 1) {
    for (int i = 0; i < scans; ++i) inventory->refresh(idle);
    HostAttrs host;
    inventory->announce(&host);
    return offer_text(host.gres);
  }
  static std::string obstacle(GpuInventory* inventory, uint32_t number, DeviceId id = {}) {
    Alloc alloc;
    alloc.gres = {{"gpu", 1, {number}}};
    if (!id.pci_address.empty()) alloc.gres[0].devices.push_back(std::move(id));
    return inventory->obstacle_to(alloc, /*is_step=*/false).value_or("wait").text();
  }
  static std::string faults(const GpuInventory& inventory) {
    std::string text;
    for (const GpuDevice& gpu : inventory.hardware().gpus)
      if (!gpu.fault.empty()) absl::StrAppend(&text, gpu.number, ": ", gpu.fault, "; ");
    return text;
  }
  void log_xid(const std::string& bus, int xid, const std::string& details = "x") {
    std::ofstream(root_ + "/kmsg", std::ios::app)
        << "4," << records_++ << ",9,-;NVRM: Xid (PCI:0000:" << bus << ":00): " << xid << ", "
        << details << "\n";
  }
  void begin_new_log() {
    std::filesystem::resize_file(root_ + "/kmsg", 0);
    records_ = 0;
  }
  void return_to_service(const std::string& bus) const {
    EXPECT_TRUE(std::filesystem::remove(absl::StrCat(root_, "/faults/0000:", bus, ":00")));
  }

  int runs_ = 0;
  bool broken_ = false;
  std::map<std::string, std::string> edits_;  // of the recorded output

 private:
  std::string root_;
  int records_ = 0;
};

TEST_F(GpuInventoryTest, ReplacesACardByItsMigInstances) {
  add_card("01", 1);
  add_card("41", 0);
  add_instances();
  GpuInventory found = inventory();
  EXPECT_EQ(offer(&found), "gpu:1g.20gb 4 (0,1,2,3), gpu:a100 1 (4)");
  const std::vector<Gpu> gpus = found.gpus();
  ASSERT_EQ(gpus.size(), 5U);
  EXPECT_EQ(describe(gpus[1]),
            "1g.20gb nvidia1+nvidia-caps/nvidia-cap174+nvidia-caps/nvidia-cap175 "
            "MIG-a45882f0-9215-5733-a0c1-49286ab31cb5");
  EXPECT_EQ(describe(gpus[4]), "a100 nvidia0 GPU-d8594bd4-0fc3-8595-e355-7c98138f3b95");
}

TEST(OfferedGres, HasOnlyTheListedDevices) {
  const std::vector<Gpu> gpus = {
      {"a100", {"nvidia0"}}, {"a100", {"nvidia3"}}, {"a100", {"nvidia1"}}};
  const HostNames listed = HostNames::parse("/dev/nvidia[1-3]").value();
  EXPECT_EQ(offer_text(offered_gres({}, gpus, {}, listed)), "gpu:a100 2 (1,2)");
  EXPECT_EQ(offer_text(offered_gres({{"gpu", 1}}, gpus, {}, listed)), "gpu 1 (1)");
}

TEST_F(GpuInventoryTest, RarelyRunsNvidiaSmiWithoutMig) {
  GpuInventory found = inventory();
  EXPECT_EQ(offer(&found), "");
  EXPECT_EQ(runs_, 0);
  add_card("41", 0);
  EXPECT_TRUE(found.refresh(idle));
  const int runs = runs_;
  EXPECT_EQ(offer(&found, GpuScanner::kScansPerQuery - 1), "gpu:a100 1");
  EXPECT_EQ(runs_, runs);
  EXPECT_FALSE(found.refresh(idle));
}

TEST_F(GpuInventoryTest, WithholdsAMigHostsGpusUntilNvidiaSmiHasWorked) {
  add_card("01", 1);
  add_card("41", 0);
  add_instances();
  broken_ = true;
  GpuInventory found = inventory();
  EXPECT_EQ(offer(&found), "");
  for (const bool broken : {false, true}) {
    broken_ = broken;
    EXPECT_EQ(offer(&found), "gpu:1g.20gb 4 (0,1,2,3), gpu:a100 1 (4)");
  }
}

TEST_F(GpuInventoryTest, WithholdsACardInMigModeWithoutInstances) {
  add_card("41", 0);
  edits_["Disabled"] = "Enabled";
  GpuInventory found = inventory("boot", {{"gpu", 1}});
  EXPECT_EQ(offer(&found), "");
  edits_.clear();
  EXPECT_EQ(offer(&found), "gpu 1");
  edits_["Disabled"] = "Enabled";
  EXPECT_EQ(offer(&found, GpuScanner::kScansPerQuery), "");
}

TEST_F(GpuInventoryTest, NoticesAMigLayoutThatReusesTheInstanceNumbers) {
  add_card("01", 1);
  add_instances();
  GpuInventory found = inventory("boot", {{"gpu", 4}});
  EXPECT_EQ(offer(&found), "gpu 4");
  edits_["MIG-a45882f0"] = "MIG-00000000";
  EXPECT_TRUE(found.refresh(idle));
  EXPECT_EQ(offer(&found), "gpu 4 (0,2,3,4)");
  EXPECT_EQ(found.gpus().back().uuid, "MIG-00000000-9215-5733-a0c1-49286ab31cb5");
}

TEST_F(GpuInventoryTest, WithholdsOnlyTheCardThatNvidiaSmiHasLost) {
  add_card("41", 0);
  add_card("81", 2);  // not in the recordings
  GpuInventory found = inventory();
  EXPECT_EQ(offer(&found), "gpu:a100 1");
}

TEST_F(GpuInventoryTest, KeepsNumbersUntilTheHostReboots) {
  broken_ = true;
  add_card("41", 0);
  add_card("81", 2);
  inventory().refresh(idle);
  remove_card("41");
  add_card("01", 1);
  GpuInventory restarted = inventory();
  EXPECT_EQ(offer(&restarted), "gpu:a100 2 (1,2)");
  EXPECT_EQ(restarted.gpus().at(1).bus, "0000:81:00.0");
  GpuInventory rebooted = inventory("next boot");
  EXPECT_EQ(offer(&rebooted), "gpu:a100 2");
}

TEST_F(GpuInventoryTest, RefusesAMissingCardOnceThatIsAnnounced) {
  broken_ = true;
  add_card("41", 0);
  add_card("81", 2);
  GpuInventory found = inventory();
  EXPECT_EQ(obstacle(&found, 0), "wait");
  EXPECT_EQ(offer(&found), "gpu:a100 2");
  remove_card("41");
  EXPECT_EQ(obstacle(&found, 0), "wait");
  EXPECT_TRUE(found.refresh(idle));
  EXPECT_EQ(obstacle(&found, 0), "wait");
  EXPECT_EQ(offer(&found), "gpu:a100 1 (1)");
  EXPECT_EQ(obstacle(&found, 0),
            "GPU 0 (at 0000:41:00.0) is out of service: the driver no longer lists it");
  EXPECT_EQ(obstacle(&found, 1), "");
}

TEST_F(GpuInventoryTest, RefusesANumberThatNowMeansAnotherCard) {
  add_card("41", 0);
  GpuInventory found = inventory();
  offer(&found);
  const std::string uuid = found.gpus().at(0).uuid;
  EXPECT_EQ(obstacle(&found, 0, {uuid, "0000:41:00.0"}), "");
  EXPECT_EQ(obstacle(&found, 0, {"GPU-old", "0000:41:00.0"}),
            "the job was assigned GPU 0 (GPU-old at 0000:41:00.0), but the host now has GPU 0 (" +
                uuid + " at 0000:41:00.0)");
  EXPECT_NE(obstacle(&found, 0, {"", "0000:01:00.0"}), "");
  EXPECT_EQ(obstacle(&found, 1), "GPU 1 is missing");
}

TEST_F(GpuInventoryTest, AnXidErrorTakesAllInstancesOfItsCard) {
  add_card("01", 1);
  add_card("41", 0);
  add_instances();
  log_xid("41", 79);  // before the first start
  GpuInventory found = inventory();
  EXPECT_EQ(offer(&found), "gpu:1g.20gb 4 (0,1,2,3), gpu:a100 1 (4)");
  EXPECT_EQ(found.hardware().gpus.at(0).memory_mb, 19968U);
  log_xid("41", 31);
  EXPECT_FALSE(found.refresh(idle));
  log_xid("01", 48);
  EXPECT_TRUE(found.refresh(idle));
  EXPECT_EQ(offer(&found), "gpu:a100 1 (4)");
  return_to_service("01");
  EXPECT_EQ(offer(&found), "gpu:1g.20gb 4 (0,1,2,3), gpu:a100 1 (4)");
}

TEST_F(GpuInventoryTest, ARestartedWorkerHandlesEachXidErrorOnce) {
  broken_ = true;
  add_card("41", 0);
  add_card("81", 2);
  const auto faults_after_start = [this](const std::string& boot) {
    GpuInventory found = inventory(boot);
    found.refresh(idle);
    return faults(found);
  };
  log_xid("41", 13);
  EXPECT_EQ(faults_after_start("boot"), "");
  log_xid("41", 48);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(faults_after_start("boot"), "0: Xid 48 (double-bit ECC error); ");
  return_to_service("41");
  EXPECT_EQ(faults_after_start("boot"), "");
  log_xid("41", 74);
  EXPECT_EQ(faults_after_start("boot"), "0: Xid 74 (NVLink error); ");
  begin_new_log();
  log_xid("81", 74);
  EXPECT_EQ(faults_after_start("next boot"), "1: Xid 74 (NVLink error); ");
}

TEST_F(GpuInventoryTest, ABrokenNvidiaSmiIsNoEvidenceAgainstAGpu) {
  add_card("01", 1);
  add_instances();
  inventory().refresh(idle);
  broken_ = true;
  GpuInventory restarted = inventory();
  EXPECT_EQ(offer(&restarted), "");
  EXPECT_EQ(faults(restarted), "");
}

TEST_F(GpuInventoryTest, AFindingWithdrawsItsCardAndThatCardsShards) {
  broken_ = true;
  add_card("41", 0);
  add_card("81", 2);
  GpuInventory found = inventory();
  found.set_findings({{"0000:41:00", {"hot", ""}}});
  EXPECT_EQ(offer(&found), "gpu:a100 1 (1)");
  std::vector<Gres> with_shards = {{"shard", 8}, {"gpu", 2}};
  withdraw_faulty_gpus(found.hardware(), &with_shards);
  EXPECT_EQ(offer_text(with_shards), "shard 4, gpu 1 (1)");
  found.set_findings({});
  EXPECT_EQ(offer(&found), "gpu:a100 2");
}

TEST_F(GpuInventoryTest, AWarningKeepsNewJobsButNotStepsOffItsCard) {
  broken_ = true;
  add_card("41", 0);
  add_card("81", 2);
  GpuInventory found = inventory();
  found.set_findings({{"0000:41:00", {"", "hot"}}});
  EXPECT_EQ(offer(&found), "gpu:a100 1 (1)");
  EXPECT_EQ(faults(found), "");
  EXPECT_EQ(obstacle(&found, 0), "GPU 0 (at 0000:41:00.0) is out of service: hot");
  Alloc step;
  step.gres = {{"gpu", 1, {0}}};
  EXPECT_EQ(found.obstacle_to(step, /*is_step=*/true).value_or("wait").text(), "");
}

TEST_F(GpuInventoryTest, ACardReturnsWhenTheDriverWithdrawsItsRequest) {
  add_card("41", 0);
  log_xid("41", 13);
  inventory().refresh(idle);
  log_xid("41", 154, "GPU recovery action changed from 0x0 (None) to 0x3 (Drain P2P)");
  inventory().refresh(idle);
  GpuInventory restarted = inventory();
  EXPECT_EQ(offer(&restarted), "");
  log_xid("41", 154, "GPU recovery action changed from 0x3 (Drain P2P) to 0x0 (None)");
  EXPECT_EQ(offer(&restarted), "gpu:a100 1");
  GpuInventory again = inventory();
  EXPECT_EQ(offer(&again), "gpu:a100 1");
}

TEST_F(GpuInventoryTest, EvidenceAgainstAnUnknownCardIsNotDropped) {
  add_card("41", 0);
  log_xid("41", 13);
  GpuInventory found = inventory();
  found.refresh(idle);
  found.set_findings({{"0000:41:00", {"hot", ""}}});
  EXPECT_EQ(found.unmatched_evidence(), "");
  found.set_findings({{"0002:00:00", {"", "hot"}}});
  EXPECT_EQ(found.unmatched_evidence(),
            "card 0002:00:00, which is not a known GPU of this host: hot");
  found.set_findings({});
  log_xid("99", 79);
  found.refresh(idle);
  EXPECT_NE(found.unmatched_evidence(), "");
  return_to_service("99");
  found.refresh(idle);
  EXPECT_EQ(found.unmatched_evidence(), "");
}

TEST_F(GpuInventoryTest, APodIgnoresEvidenceAgainstTheOtherCardsOfItsMachine) {
  add_card("41", 0);
  add_file("/sys/bus/pci/devices/0000:99:00.0/vendor");
  log_xid("41", 13);
  GpuInventory found = inventory();
  found.refresh(idle);
  log_xid("99", 79);
  found.refresh(idle);
  EXPECT_NE(found.unmatched_evidence(), "");
  add_file("/dev/termination-log");
  add_file("/dev/nvidia0");
  EXPECT_EQ(found.unmatched_evidence(), "");
  found.set_findings({{"0002:00:00", {"", "no such card"}}});
  EXPECT_NE(found.unmatched_evidence(), "");
}

TEST_F(GpuInventoryTest, TrustsTheSettingOnAHostWithoutKnownGpus) {
  GpuInventory found = inventory("boot", {{"gpu:a100", 2}, {"gpu:h100", 1}});
  EXPECT_EQ(offer(&found), "gpu:a100 2 (0,1), gpu:h100 1 (2)");
  EXPECT_EQ(obstacle(&found, 2), "");
}

TEST_F(GpuInventoryTest, TheSettingNamesAndLimitsTheGpus) {
  std::vector<Gpu> gpus = {Gpu{"a100", {}}, Gpu{"a100", {}}, Gpu{"h100", {}}};
  const auto offered = [&](const std::vector<Gres>& configured) {
    return offer_text(offered_gres(configured, gpus, {}));
  };
  EXPECT_EQ(offered({{"disk", 3}}), "disk 3, gpu:a100 2 (0,1), gpu:h100 1 (2)");
  EXPECT_EQ(offered({{"gpu", 0}}), "");
  EXPECT_EQ(offered({{"gpu", 2}}), "gpu 2");
  EXPECT_EQ(offered({{"gpu", 8}}), "gpu 3");
  EXPECT_EQ(offered({{"gpu:h100", 1}, {"gpu:old", 2}}), "gpu:old 2 (0,1), gpu:h100 1 (2)");
  gpus[0].state = Gpu::State::kMissing;
  EXPECT_EQ(offered({{"gpu:big", 1}, {"gpu:a100", 1}}), "gpu:a100 1 (1)");
  gpus = {Gpu()};
  EXPECT_EQ(offered({}), "gpu 1");
}

TEST_F(GpuInventoryTest, MatchesUtilizationByPciAddress) {
  const std::vector<Gpu> gpus = {{"", {"nvidia0"}, false, "0000:01:00.0"},
                                 {"", {"nvidia1"}, false, "0000:3b:00.0"}};
  const auto nvidia_smi = [](const std::string&) { return "00000000:3B:00.0, 70\n"; };
  EXPECT_EQ(read_gpu_percent(gpus, nvidia_smi), (std::vector<int>{-1, 70}));
}

}  // namespace
}  // namespace xce::worker
