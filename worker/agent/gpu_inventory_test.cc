#include "worker/agent/gpu_inventory.h"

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
#include "worker/agent/gpu_numbers.h"
#include "worker/shepherd/process_tree.h"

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

  void add_driver_file(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_ + "/proc/driver/nvidia/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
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
      return absl::StrReplaceAll(read_small_file("worker/agent/testdata/nvidia_smi_" + name),
                                 edits_);
    };
    return GpuInventory(GpuInventory::Options{root_ + "/gpus", boot, gres, root_, nvidia_smi});
  }
  static std::string describe(const Gpu& gpu) {
    return absl::StrCat(gpu.type, " ", absl::StrJoin(gpu.devices, "+"), " ", gpu.uuid);
  }
  static std::vector<ShepherdSpec> idle() { return {}; }
  static std::string offer(GpuInventory* inventory, int scans = 1) {
    for (int i = 0; i < scans; ++i) inventory->refresh(idle);
    return offer_text(inventory->announce());
  }

  int runs_ = 0;
  bool broken_ = false;
  std::map<std::string, std::string> edits_;  // of the recorded output

 private:
  std::string root_;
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
  const auto obstacle = [&](uint32_t gpu) { return found.obstacle_to({gpu}).value_or("wait"); };
  EXPECT_EQ(obstacle(0), "wait");
  EXPECT_EQ(offer(&found), "gpu:a100 2");
  remove_card("41");
  EXPECT_EQ(obstacle(0), "wait");
  EXPECT_TRUE(found.refresh(idle));
  EXPECT_EQ(obstacle(0), "wait");
  EXPECT_EQ(offer(&found), "gpu:a100 1 (1)");
  EXPECT_EQ(obstacle(0), "GPU 0 (nvidia0 at 0000:41:00.0) is missing");
  EXPECT_EQ(obstacle(1), "");
}

TEST_F(GpuInventoryTest, TrustsTheSettingOnAHostWithoutKnownGpus) {
  GpuInventory found = inventory("boot", {{"gpu:a100", 2}, {"gpu:h100", 1}});
  EXPECT_EQ(offer(&found), "gpu:a100 2 (0,1), gpu:h100 1 (2)");
  EXPECT_EQ(found.obstacle_to({2}).value_or("wait"), "");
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
