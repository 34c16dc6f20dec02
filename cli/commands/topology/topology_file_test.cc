#include "cli/commands/topology/topology_file.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/commands/topology/full_names.h"

namespace xce::cli {
namespace {

// "a/r1=n[1-2] a/r2=n3 sizes 2,4", or the error.
std::string imported(const std::string& text, const std::string& name = "") {
  const absl::StatusOr<ImportedTopology> result = read_topology_file(text, name);
  if (!result.ok()) return std::string(result.status().message());
  const Topology& topology = result->topology;
  const auto add_rack = [](std::string* out, const Rack& rack) {
    absl::StrAppend(out, rack.location, "=", rack.hosts);
  };
  return absl::StrCat(absl::StrJoin(topology.racks, " ", add_rack),
                      topology.block_sizes.empty() ? "" : " sizes ",
                      absl::StrJoin(topology.block_sizes, ","));
}

constexpr char kTree[] = R"(# two leaves
SwitchName=top Switches=s[2,10]
SwitchName=s10 Nodes=n[5-8] LinkSpeed=100
switchname=s2 nodes=n[1-4]
)";

constexpr char kYaml[] = R"(---
- topology: network
  tree:
    switches:
      - switch: top
        children: s1
      - switch: s1
        nodes: n[1-4]
- topology: nvlink
  cluster_default: true
  block:
    block_sizes: [2, 4]
    blocks:
      - block: b1
        nodes: n[1-2]
      - block: b2
        nodes: n[3-4]
- topology: loop
  ring: {}
)";

TEST(TopologyFile, ReadsATreeInNetworkOrder) {
  EXPECT_EQ(imported(kTree), "top/s2=n[1-4] top/s10=n[5-8]");
}

TEST(TopologyFile, AcceptsAByteOrderMarkAndWindowsLineEnds) {
  for (const char* const text : {kTree, kYaml})
    EXPECT_EQ(imported("\xef\xbb\xbf" + absl::StrReplaceAll(text, {{"\n", "\r\n"}})),
              imported(text));
}

TEST(TopologyFile, MergesRailsAndSpinesButNotRacksThatShareOneHost) {
  EXPECT_EQ(imported("SwitchName=a1 Nodes=n[1-4]\nSwitchName=a2 Nodes=n[1-5]\n"
                     "SwitchName=b1 Nodes=n[4,6-8]\n"
                     "SwitchName=spine2 Switches=a2,b1\nSwitchName=spine1 Switches=a1\n"),
            "spine1/a1=n[1-5] spine1/b1=n[6-8]");
}

TEST(TopologyFile, NeighboringBlocksFormTheLargerOnes) {
  const std::string blocks = "BlockName=b1 Nodes=n[1-2]\nBlockName=b2\nBlockName=b3 Nodes=n[3-5]\n";
  EXPECT_EQ(imported(blocks + "BlockSizes=2"), "b1=n[1-2] b3=n[3-5] sizes 2");
  EXPECT_EQ(imported(blocks), "group4-1/b1=n[1-2] group4-2/b3=n[3-5] sizes 2,4");
}

TEST(TopologyFile, ReadsTheDefaultOrTheNamedTopologyOfAYamlFile) {
  EXPECT_EQ(imported(kYaml), "group4-1/b1=n[1-2] group4-1/b2=n[3-4] sizes 2,4");
  EXPECT_EQ(read_topology_file(kYaml)->warnings.size(), 1U);
  EXPECT_EQ(imported(kYaml, "network"), "top/s1=n[1-4]");
  EXPECT_EQ(imported(kYaml, "loop"),
            "line 18: topology 'loop' is not supported, because it is neither a tree nor made of "
            "blocks");
  EXPECT_EQ(imported(kYaml, "other"), "there is no topology 'other'");
}

TEST(TopologyFile, FindsHostsAndLevelsInTheOutputOfIbnetdiscover) {
  constexpr char kFabric[] = R"(switchguid=0x1(1)
Switch 8 "S-01" # "MF0;leaf1:MQM9701/U1" enhanced port 0 lid 1 lmc 0
[1] "H-11"[1](11) # "n1 mlx5_0" lid 11 4xNDR
[2] "H-12"[1](12) # "n2.example.org HCA-1" lid 12 4xNDR
[3] "H-13"[1](13) # "MT4129 ConnectX7   Mellanox Technologies" lid 13 4xNDR
[8] "S-03"[1] # "Quantum Mellanox Technologies" lid 3 4xNDR

Switch 8 "S-02" # "MF0;leaf2:MQM9701/U1" enhanced port 0 lid 2 lmc 0
[1] "H-21"[1](21) # "n3 mlx5_0" lid 21 4xNDR
[8] "S-03"[2] # "Quantum Mellanox Technologies" lid 3 4xNDR

Switch 8 "S-03" # "Quantum Mellanox Technologies" base port 0 lid 3 lmc 0
[1] "S-01"[8] # "MF0;leaf1:MQM9701/U1" lid 1 4xNDR
[2] "S-02"[8] # "MF0;leaf2:MQM9701/U1" lid 2 4xNDR
[9] "H-31"[1](31) # "Mellanox Technologies Aggregation Node" lid 31 4xNDR

Ca 1 "H-11" # "n1 mlx5_0"
[1](11) "S-01"[1] # lid 11 lmc 0 "MF0;leaf1:MQM9701/U1" lid 1 4xNDR
)";
  EXPECT_EQ(imported(kFabric), "S-03/leaf1=n[1-2] S-03/leaf2=n3");
  EXPECT_EQ(read_topology_file(kFabric)->warnings.size(), 1U);
}

// Two pods of one spine and two leaves below a core, with a management server on one switch.
std::string fabric_with_server_on(const std::string& name) {
  std::map<std::string, std::string> ports;
  const auto add_host = [&ports](const std::string& to, const std::string& host) {
    absl::StrAppend(&ports[to], "[1] \"H-", host, "\"[1] # \"", host, " mlx5_0\"\n");
  };
  const std::vector<std::pair<std::string, std::string>> links = {
      {"a1", "a"}, {"a2", "a"}, {"b1", "b"}, {"b2", "b"}, {"a", "core"}, {"b", "core"}};
  for (const auto& [lower, upper] : links) {
    absl::StrAppend(&ports[lower], "[2] \"S-", upper, "\"[1] # \"", upper, "\"\n");
    absl::StrAppend(&ports[upper], "[2] \"S-", lower, "\"[1] # \"", lower, "\"\n");
    if (upper != "core") add_host(lower, "n" + lower);
  }
  add_host(name, "ufm");
  std::string text;
  for (const auto& [id, lines] : ports)
    absl::StrAppend(&text, "switchguid=0x1(1)\nSwitch 8 \"S-", id, "\" # \"", id, "\"\n", lines);
  return text;
}

TEST(TopologyFile, AServerAboveTheLeavesChangesNoRack) {
  for (const char* name : {"core", "a"}) {
    const std::string text = fabric_with_server_on(name);
    EXPECT_EQ(imported(text), "core/a/a1=na1 core/a/a2=na2 core/b/b1=nb1 core/b/b2=nb2") << name;
    EXPECT_EQ(read_topology_file(text)->warnings,
              std::vector<std::string>{
                  "hosts that are connected only to spine or core switches get no rack: ufm"});
  }
  EXPECT_NE(imported(fabric_with_server_on("a1")).find("ufm"), std::string::npos);
}

TEST(TopologyFile, AShortNameStandsForTheOnlyHostThatHasIt) {
  std::vector<Host> hosts;
  for (const char* name : {"a.example.org", "b", "b.example.org", "c.x", "c.y", "d.example.org"})
    hosts.emplace_back().attrs.name = name;
  Topology topology;
  topology.racks = {{"r1", "a,b,c,d,e"}, {"r2", "d.example.org"}};
  EXPECT_EQ(with_full_host_names(topology, hosts).racks[0].hosts, "a.example.org,b,c,d,e");
}

TEST(TopologyFile, NamesTheCauseOfARefusal) {
  EXPECT_EQ(imported("\nSwitchName=a Node=n1"), "line 2: SwitchName has no setting 'Node'");
  EXPECT_EQ(imported("SwitchName=a Switches=b"), "switch a names b, which is not defined");
  EXPECT_EQ(imported("SwitchName=a Nodes=n1 Switches=b\nSwitchName=b Switches=a"),
            "the switches above a form a loop, or more than 8 levels");
  EXPECT_EQ(imported("BlockName=a Nodes=n1\nBlockName=b Nodes=n1\nBlockSizes=1"),
            "host n1 is in both a and b");
  EXPECT_EQ(imported("BlockSizes=4,6"), "line 1: block size 6 is not a larger multiple of 4");
  EXPECT_FALSE(read_topology_file("SwitchName=a Nodes=n[1-999999999]").ok());
}

}  // namespace
}  // namespace xce::cli
