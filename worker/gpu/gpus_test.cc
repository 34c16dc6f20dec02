// Gpus as recorded files of their drivers tell of them.
#include "worker/gpu/gpus.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace xce::worker {
namespace {

class Machine : public ::testing::Test {
 protected:
  void SetUp() override {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base == nullptr ? "/tmp" : base) + "/gpus.XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void file(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  void nvidia(const std::string& bus, const std::string& model, int device) const {
    file("/proc/driver/nvidia/gpus/" + bus + "/information",
         "Model: \t\t " + model + "\nIRQ:   \t\t 205\nGPU UUID: \t GPU-0c\nBus Type: \t PCIe\n" +
             "Bus Location: \t " + bus + "\nDevice Minor: \t " + std::to_string(device) +
             "\nGPU Excluded:\t No\n");
  }
  // "h100 at nvidia1, ..."
  std::string found() const {
    std::string text;
    for (const Gpu& gpu : find_gpus(root_))
      text += (text.empty() ? "" : ", ") + gpu.type + " at " + gpu.devices.front();
    return text;
  }

  std::string root_;
};

TEST_F(Machine, NvidiasAreInTheOrderOfTheBusWhateverTheirDevicesAreCalled) {
  nvidia("0000:3a:00.0", "NVIDIA A100-SXM4-40GB", 0);
  nvidia("0000:18:00.0", "NVIDIA H100 80GB HBM3", 1);
  file("/dev/nvidia0", "");
  EXPECT_EQ(found(), "h100 at nvidia1, a100 at nvidia0");
}

TEST_F(Machine, APodHasOnlyTheCardsWhoseDeviceFilesItWasGiven) {
  nvidia("0000:3a:00.0", "NVIDIA A100-SXM4-40GB", 0);
  nvidia("0000:18:00.0", "NVIDIA H100 80GB HBM3", 1);
  file("/dev/nvidia0", "");
  file("/dev/termination-log", "");
  EXPECT_EQ(found(), "a100 at nvidia0");
}

TEST_F(Machine, AmdsAreNodesBesideTheProcessors) {
  file("/sys/class/kfd/kfd/topology/nodes/0/properties", "cpu_cores_count 64\nsimd_count 0\n");
  file("/sys/class/kfd/kfd/topology/nodes/1/properties",
       "cpu_cores_count 0\nsimd_count 1216\ndrm_render_minor 128\n");
  file("/sys/class/drm/renderD128/device/product_name", "AMD Instinct MI300X OAM\n");
  EXPECT_EQ(found(), "mi300x at dri/renderD128");
}

TEST_F(Machine, AnAmdCardInAVirtualMachineMayHaveOnlyAPciDomain) {
  file("/sys/class/kfd/kfd/topology/nodes/1/properties",
       "location_id 0\ndomain 2\ndrm_render_minor 128\n");
  EXPECT_EQ(find_gpus(root_).at(0).bus, "0002:00:00.0");
}

TEST_F(Machine, AllPartitionsOfAnAmdCardHaveOneType) {
  const std::string nodes = "/sys/class/kfd/kfd/topology/nodes/";
  file(nodes + "1/properties", "location_id 1280\ndrm_render_minor 128\nunique_id 7\n");
  file(nodes + "2/properties", "location_id 1281\ndrm_render_minor 129\nunique_id 7\n");
  file(nodes + "3/properties", "location_id 1536\ndrm_render_minor 136\nunique_id 255\n");
  file("/sys/class/drm/renderD128/device/product_name", "AMD Instinct MI300X OAM\n");
  file("/sys/class/drm/renderD128/device/current_compute_partition", "DPX\n");
  file("/sys/class/drm/renderD136/device/product_name", "AMD Instinct MI300X OAM\n");
  file("/sys/class/drm/renderD136/device/current_compute_partition", "SPX\n");
  ASSERT_EQ(found(),
            "mi300x_dpx at dri/renderD128, mi300x_dpx at dri/renderD129, mi300x at dri/renderD136");
  const std::vector<Gpu> gpus = find_gpus(root_);
  EXPECT_EQ(gpus[1].bus, "0000:05:00.1");
  EXPECT_EQ(gpus[1].uuid, "");
  EXPECT_EQ(gpus[2].uuid, "GPU-00000000000000ff");
}

TEST_F(Machine, AmdsHaveMemoryAndXgmiPeers) {
  const std::string nodes = "/sys/class/kfd/kfd/topology/nodes/";
  file(nodes + "1/properties", "location_id 1280\ndrm_render_minor 128\n");
  file(nodes + "2/properties", "location_id 1536\ndrm_render_minor 129\n");
  file(nodes + "1/mem_banks/0/properties", "heap_type 1\nsize_in_bytes 206158430208\n");
  file(nodes + "1/io_links/0/properties", "type 11\nnode_from 1\nnode_to 2\n");
  file(nodes + "2/io_links/0/properties", "type 2\nnode_from 2\nnode_to 1\n");
  const std::vector<Gpu> gpus = find_gpus(root_);
  EXPECT_EQ(gpus.at(0).memory_mb, 196608U);
  EXPECT_EQ(gpus.at(0).peers, std::vector<std::string>{"0000:06:00.0"});
  EXPECT_TRUE(gpus.at(1).peers.empty());
}

TEST_F(Machine, ACardWithoutUuidOrDeviceFileIsStillToldApart) {
  std::vector<Gpu> host = {Gpu{"", {"nvidia0"}}, Gpu{"", {"nvidia1"}}, Gpu{"", {"nvidia2"}}};
  host[0].state = Gpu::State::kMissing;
  ShepherdSpec spec;
  spec.gpus = {2};
  assign_gpus(host, &spec);
  EXPECT_EQ(rules_against_gpus(spec, root_),
            (std::vector<std::string>{"c 195:0 rwm", "c 195:1 rwm"}));
  std::vector<std::string> env;
  tell_gpus(spec, /*ruled=*/false, &env);
  EXPECT_EQ(env.front(), "CUDA_VISIBLE_DEVICES=1");
}

TEST_F(Machine, WithoutWordsOfADriverDevicesAreCounted) {
  for (const char* name : {"nvidia0", "nvidia1", "nvidiactl", "nvidia-uvm"})
    file(std::string("/dev/") + name, "");
  EXPECT_EQ(found(), " at nvidia0,  at nvidia1");
}

TEST_F(Machine, ThereMayBeNone) { EXPECT_EQ(found(), ""); }

TEST(GpuVariables, AreOnlyThoseOfTheVendor) {
  const auto variables = [](bool amd, bool ruled) {
    ShepherdSpec spec;
    spec.gpus = {1, 2};
    assign_gpus(std::vector<Gpu>(3, Gpu{"", {"card"}, amd}), &spec);
    std::vector<std::string> env;
    tell_gpus(spec, ruled, &env);
    return env;
  };
  using Env = std::vector<std::string>;
  EXPECT_EQ(variables(false, false),
            (Env{"CUDA_VISIBLE_DEVICES=1,2", "CUDA_DEVICE_ORDER=PCI_BUS_ID"}));
  EXPECT_EQ(variables(true, false), (Env{"ROCR_VISIBLE_DEVICES=1,2", "HIP_VISIBLE_DEVICES=0,1"}));
  EXPECT_EQ(variables(true, true), (Env{"ROCR_VISIBLE_DEVICES=0,1", "HIP_VISIBLE_DEVICES=0,1"}));
}

TEST(GpuVariables, NameWholeCardsAsTheSiteChooses) {
  std::vector<Gpu> host;
  for (const std::string bus : {"c", "a", "b"})  // the library counts by address
    host.push_back({"", {"card" + bus}, false, bus, "GPU-" + bus});
  const auto visible = [&host](GpuNames names, bool ruled) {
    ShepherdSpec spec;
    spec.gpus = {0, 2};
    assign_gpus(host, &spec, names);
    std::vector<std::string> env;
    tell_gpus(spec, ruled, &env);
    return env.at(0) + " " + env.at(1);
  };
  const std::string start = "XCE_GPU_UUIDS=GPU-c,GPU-b CUDA_VISIBLE_DEVICES=";
  EXPECT_EQ(visible(GpuNames::kNumbers, false), start + "2,1");
  EXPECT_EQ(visible(GpuNames::kNumbers, true), start + "1,0");
  EXPECT_EQ(visible(GpuNames::kUuids, true), start + "GPU-c,GPU-b");
  host[1].devices.emplace_back("nvidia-caps/nvidia-cap3");  // a MIG instance
  EXPECT_EQ(visible(GpuNames::kNumbers, false), start + "GPU-c,GPU-b");
}

TEST(GpuType, IsTheWordByWhichPeopleKnowTheModel) {
  EXPECT_EQ(gpu_type("Tesla V100-SXM2-16GB"), "v100");
  EXPECT_EQ(gpu_type("NVIDIA L40S"), "l40s");
  EXPECT_EQ(gpu_type("NVIDIA GeForce RTX 3090"), "rtx3090");
  EXPECT_EQ(gpu_type("NVIDIA RTX A6000"), "a6000");
  EXPECT_EQ(gpu_type("NVIDIA TITAN V"), "");
}

}  // namespace
}  // namespace xce::worker
