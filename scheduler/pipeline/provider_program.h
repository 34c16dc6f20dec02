// Providers that are programs on the scheduler's machine.
#ifndef XCE_SCHEDULER_PIPELINE_PROVIDER_PROGRAM_H_
#define XCE_SCHEDULER_PIPELINE_PROVIDER_PROGRAM_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "scheduler/pipeline/provider.h"

namespace xce::sched {

// /etc/xce/providers, and the folders of the shipped providers relative to this program.
std::vector<std::string> default_provider_dirs();

class ProviderProgram : public Provider {
 public:
  // Returns the text of a new host's join file. Several threads call it at once.
  using MakeCredential = std::function<absl::StatusOr<std::string>(const ProviderInstance&)>;

  ProviderProgram(std::vector<std::string> dirs, MakeCredential make_credential)
      : dirs_(std::move(dirs)), make_credential_(std::move(make_credential)) {}

  ProviderAnswer call(const ProviderCall& call, const std::atomic<bool>& stop) override;

 private:
  absl::StatusOr<std::string> find(const std::string& provider) const;

  const std::vector<std::string> dirs_;
  const MakeCredential make_credential_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_PROVIDER_PROGRAM_H_
