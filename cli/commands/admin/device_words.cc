#include "cli/commands/admin/device_words.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"
#include "model/types/gpu_devices.h"

namespace xce::cli {
namespace {

std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

std::string numa_words(int32_t node) { return node == kUnknownNumaNode ? "-" : absl::StrCat(node); }

// "0-2,4"
std::string peer_words(const std::vector<uint32_t>& peers) {
  std::string words;
  for (size_t first = 0, last = 0; first < peers.size(); first = ++last) {
    while (last + 1 < peers.size() && peers[last + 1] == peers[last] + 1) ++last;
    absl::StrAppend(&words, first == 0 ? "" : ",", peers[first]);
    if (last != first) absl::StrAppend(&words, "-", peers[last]);
  }
  return or_dash(words);
}

Cell state_cell(const GpuDevice& gpu) {
  if (!gpu.fault.empty()) return {"failed", Colour::kRed};
  if (!gpu.warning.empty()) return {"draining", Colour::kYellow};
  return gpu.resource.empty() ? "not offered" : "ok";
}

std::string rendered(const Table& table) {
  return table.rows() == 0 ? "" : "\n" + table.render(terminal_width(), use_colour());
}

}  // namespace

std::string gpu_fault_words(const Hardware& hardware) {
  std::vector<uint32_t> numbers;
  std::string evidence;
  bool any_failed = false;
  for (const GpuDevice& gpu : hardware.gpus) {
    const std::string& why = why_out_of_service(gpu);
    if (why.empty()) continue;
    if (numbers.empty()) evidence = why;
    if (evidence != why) evidence = "several causes";
    any_failed = any_failed || !gpu.fault.empty();
    numbers.push_back(gpu.number);
  }
  if (numbers.empty()) return "";
  const bool one = numbers.size() == 1;
  return absl::StrCat(one ? "GPU " : "GPUs ", peer_words(numbers), one ? " is" : " are",
                      any_failed ? " out of service: " : " draining: ", evidence);
}

void add_hardware(const Hardware& hardware, Sheet* sheet) {
  for (const GpuDevice& gpu : hardware.gpus)
    sheet->line(absl::StrCat("GPU ", gpu.number), printable(why_out_of_service(gpu)));
  sheet->line("Architecture", printable(hardware.architecture));
  sheet->line("NVLink", printable(hardware.nvlink_domain));
}

std::string device_tables(const Hardware& hardware) {
  Table gpus({{"GPU"},
              {"STATE"},
              {"RESOURCE", Align::kLeft, 0, 3},
              {"MODEL", Align::kLeft, 30, 4},
              {"MEMORY", Align::kRight, 0, 2},
              {"PCI ADDRESS"},
              {"NUMA", Align::kRight},
              {"PEERS", Align::kLeft, 0, 1},
              {"UUID"}});
  for (const GpuDevice& gpu : hardware.gpus)
    gpus.add_row({absl::StrCat(gpu.number), state_cell(gpu), or_dash(gpu.resource),
                  or_dash(gpu.model), gpu.memory_mb == 0 ? "-" : memory_words(gpu.memory_mb),
                  or_dash(gpu.pci_address), numa_words(gpu.numa_node), peer_words(gpu.peers),
                  or_dash(gpu.uuid)});
  Table cards({{"NETWORK CARD"}, {"KIND"}, {"PCI ADDRESS"}, {"NUMA"}});
  for (const NetworkCard& card : hardware.network_cards)
    cards.add_row({card.name, card.kind, card.pci_address, numa_words(card.numa_node)});
  return rendered(gpus) + rendered(cards);
}

void add_gpu_identities(const Alloc& alloc, Sheet* sheet) {
  for (const Gres& gres : alloc.gres) {
    for (size_t i = 0; i < gres.devices.size() && i < gres.indices.size(); ++i)
      sheet->line("", printable("  " + gpu_label(gres.indices[i], gres.devices[i])));
  }
}

}  // namespace xce::cli
