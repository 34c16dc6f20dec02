// The GPUs of a host, and how a job is confined to its own: by variables for the vendor's libraries,
// and by device rules where a cgroup can enforce them. Standard library only. Thread-safe.
#ifndef XCE_WORKER_GPU_GPUS_H_
#define XCE_WORKER_GPU_GPUS_H_

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "worker/common/job_files.h"

namespace xce::worker {

// A card, or a MIG instance or partition of one. Its identity is its UUID and PCI address. Jobs
// refer to it by a number that is tied to these (worker/gpu/gpu_numbers.h).
struct Gpu {
  // kReplaced: its card now has other devices, as after a new MIG layout.
  enum class State : uint8_t { kPresent, kMissing, kReplaced };

  std::string type;                  // "h100", "1g.10gb"; "" if unknown
  std::vector<std::string> devices;  // the files below /dev that it needs, the card's first
  bool amd = false;
  std::string bus = {};   // PCI address, if the driver reports it
  std::string uuid = {};  // likewise
  State state = State::kPresent;
  // These describe it, and are not compared.
  std::string model = {};
  uint64_t memory_mb = 0;               // 0: unknown
  std::vector<std::string> peers = {};  // the PCI addresses that it reaches over NVLink or XGMI

  bool present() const { return state == State::kPresent; }
  bool is_mig_instance() const { return !amd && devices.size() > 1; }

  friend bool operator==(const Gpu& a, const Gpu& b) {
    return std::tie(a.type, a.devices, a.amd, a.bus, a.uuid, a.state) ==
           std::tie(b.type, b.devices, b.amd, b.bus, b.uuid, b.state);
  }
};
// The cards that the drivers report, in the order in which the vendor's library numbers them.
// `root` is prepended to /proc, /sys and /dev.
std::vector<Gpu> find_gpus(const std::string& root = "");
// Whether the host has NVIDIA's driver, or a data center GPU that may still lack its driver.
bool has_gpu_hardware(const std::string& root);
// Whether the driver no longer lists this NVIDIA card. It does not wait for a hung driver.
bool has_left_driver(const Gpu& gpu, const std::string& root);
// The type by which users ask for a model: "NVIDIA H100 80GB HBM3" is an "h100".
std::string gpu_type(const std::string& model);

// How CUDA_VISIBLE_DEVICES and ROCR_VISIBLE_DEVICES name whole GPUs.
enum class GpuNames : uint8_t { kNumbers, kUuids };

// Fills in the spec's GPU fields from `spec->gpus` and the host's list. An index beyond the list,
// which only a configured GPU can have, is taken to be /dev/nvidiaINDEX.
void assign_gpus(const std::vector<Gpu>& host, ShepherdSpec* spec,
                 GpuNames names = GpuNames::kNumbers);

// Rules for devices.deny, such as "c 195:1 rwm", for the GPUs that the job does not have. NVIDIA's
// files in `dev` are created on first use, so they need not exist.
std::vector<std::string> rules_against_gpus(const ShepherdSpec& spec,
                                            const std::string& dev = "/dev");

// Adds the variables of the host's GPU vendor. A job without GPUs gets an empty list, because the
// libraries show every GPU if the variable is unset. `ruled`: the rules above are in force.
void tell_gpus(const ShepherdSpec& spec, bool ruled, std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPUS_H_
