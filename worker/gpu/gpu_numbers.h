// The numbers by which the controllers assign a host's GPUs. A number stands for one device until
// the host reboots: a device that is gone keeps its entry, and a new one gets the next number.
// These functions do no I/O.
#ifndef XCE_WORKER_GPU_GPU_NUMBERS_H_
#define XCE_WORKER_GPU_GPU_NUMBERS_H_

#include <string>
#include <vector>

#include "model/types/host.h"
#include "model/types/host_names.h"
#include "worker/gpu/gpus.h"

namespace xce::worker {

// Returns the list `known`, updated for the devices that the host has now.
std::vector<Gpu> number_gpus(std::vector<Gpu> known, const std::vector<Gpu>& found);

// The list's form on disk. A damaged list, or one from another boot, is read as empty.
std::string encode_gpus(const std::vector<Gpu>& gpus, const std::string& boot_id);
std::vector<Gpu> decode_gpus(const std::string& bytes, const std::string& boot_id);
// The list that running jobs were started with, for when the saved one is missing or damaged.
std::vector<Gpu> gpus_known_to(const std::vector<ShepherdSpec>& running);

// The resources of a host with the `gres` setting `configured`. That setting names and limits the
// GPUs, but adds none. The controllers count each name separately, so a GPU that a running job
// holds under another name is left out. So is one whose file is not among `devices`, if any are given.
std::vector<Gres> offered_gres(const std::vector<Gres>& configured, const std::vector<Gpu>& gpus,
                               const std::vector<ShepherdSpec>& running,
                               const HostNames& devices = {});
// The same for a host without any GPU that the worker could detect: the setting is trusted.
std::vector<Gres> unverified_gres(const std::vector<Gres>& configured);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_NUMBERS_H_
