// How the commands describe the devices of hosts and jobs.
#ifndef XCE_CLI_COMMANDS_ADMIN_DEVICE_WORDS_H_
#define XCE_CLI_COMMANDS_ADMIN_DEVICE_WORDS_H_

#include <string>

#include "model/text/table.h"
#include "model/types/host.h"

namespace xce::cli {

// "GPU 3 is out of service: Xid 79 (...)", or "" if all GPUs are healthy.
std::string gpu_fault_words(const Hardware& hardware);
// Adds the architecture, the NVLink domain and a line for each GPU's fault.
void add_hardware(const Hardware& hardware, Sheet* sheet);
// The tables of GPUs and network cards, each after an empty line; "" without such devices.
std::string device_tables(const Hardware& hardware);

// Adds a line for each GPU of the allocation whose identity is known.
void add_gpu_identities(const Alloc& alloc, Sheet* sheet);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_DEVICE_WORDS_H_
