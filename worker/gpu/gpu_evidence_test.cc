#include "worker/gpu/gpu_evidence.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "model/types/gpu_devices.h"
#include "worker/gpu/gpu_links.h"

namespace xce::worker {
namespace {

TEST(CardAddress, IsTheSameInEveryToolsSpelling) {
  for (const char* address : {"00000000:3B:00.0", "0000:3b:00.7", "0000:3b:00"})
    EXPECT_EQ(card_address(address), "0000:3b:00");
  EXPECT_EQ(card_address("00000018:01:00.0"), "0018:01:00");
  EXPECT_EQ(card_address("00010000:01:00.0"), "10000:01:00");
  for (const char* other : {"", "3", "3b:00.0", "../../3b:00", "0000:3g:00"})
    EXPECT_EQ(card_address(other), "") << other;
}

TEST(GpuFindings, AreLinesThatNameACard) {
  EXPECT_EQ(parse_gpu_findings("GPU 00000000:3B:00.0: hot: 99 C\nGPU 0000:3b:00.0: slow\n"),
            (CardFaults{{"0000:3b:00", {"health check: hot: 99 C", ""}}}));
  EXPECT_EQ(parse_gpu_findings("GPU 0000:3b:00.0: warning: hot\nGPU 0000:3b:00.0: lost\n"),
            (CardFaults{{"0000:3b:00", {"health check: lost", "health check: hot"}}}));
  EXPECT_FALSE(parse_gpu_findings("GPU 0000:3b:00.0: hot\nthe fan is broken\n"));
  EXPECT_FALSE(parse_gpu_findings("GPU 3: hot\n"));
  const auto findings = parse_gpu_findings("GPU 0000:3b:00.0: " + std::string(999, '\xff'));
  EXPECT_EQ(findings->begin()->second.fault.size(), kMaxDeviceTextBytes);
}

TEST(NvlinkPeers, ComeFromTheMatrix) {
  const std::string listing =
      "GPU 0: A (UUID: GPU-a)\n  MIG 1g Device 0: (UUID: MIG-x)\nGPU 1: B (UUID: GPU-b)\n"
      "GPU 2: C (UUID: GPU-c)\n";
  const std::string matrix =
      "\t\033[4mGPU0\tGPU1\tGPU2\tNIC0\tCPU Affinity\033[0m\nGPU0\t X \tSYS\tNV4\tPIX\t0-7\n"
      "GPU1\tSYS\t X \tNODE\tSYS\t8-15\nGPU2\tNV4\tNODE\t X \tSYS\t0-7\nNIC0\tPIX\tSYS\tSYS\t X \n"
      "\nLegend:\n\n  X    = Self\n";
  using Peers = std::map<std::string, std::vector<std::string>>;
  EXPECT_EQ(parse_nvlink_peers(matrix, listing),
            (Peers{{"GPU-a", {"GPU-c"}}, {"GPU-b", {}}, {"GPU-c", {"GPU-a"}}}));
  EXPECT_EQ(parse_nvlink_peers("Failed to run topology matrix\n", listing), Peers());
}

TEST(NvlinkDomain, NeedsOneFabricBetweenHosts) {
  const std::string uuid = "7d1c2a90-0000-4000-8000-000000000001";
  EXPECT_EQ(parse_nvlink_domain(uuid + ", 5\n" + uuid + ", 5\n[N/A], [N/A]\n"), uuid + ".5");
  EXPECT_EQ(parse_nvlink_domain(uuid + ", 5\n" + uuid + ", 6\n"), "");
  EXPECT_EQ(parse_nvlink_domain("00000000-0000-0000-0000-000000000000, 0\n"), "");
  EXPECT_EQ(parse_nvlink_domain("nvidia-smi does not respond"), std::nullopt);
}

}  // namespace
}  // namespace xce::worker
