// The tables and the dump that sacctmgr prints. No I/O.
#ifndef XCE_SLURM_COMMANDS_ACCOUNTS_SHOW_H_
#define XCE_SLURM_COMMANDS_ACCOUNTS_SHOW_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "slurm/commands/accounts.h"
#include "slurm/json/contents.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// The table of what the request is about. InvalidArgument: it names what is not there.
absl::StatusOr<std::string> shown(const AccountRequest& request, const Given& given,
                                  const std::vector<Policy>& all);

// "show tres": the resources that can be counted. words: those after "tres".
absl::StatusOr<std::string> shown_resources(const std::vector<std::string>& words,
                                            const Given& given, const std::vector<Host>& hosts,
                                            const std::vector<Policy>& all);

// The same two for a JSON document, which has no columns to choose.
absl::StatusOr<json::Content> shown_content(const AccountRequest& request, const Given& given,
                                            const std::vector<Policy>& all, int version);
absl::StatusOr<json::Content> shown_resources_content(const std::vector<std::string>& words,
                                                      const std::vector<Host>& hosts,
                                                      const std::vector<Policy>& all, int version);

// All QOS, accounts and users, in the format that `xce import --accounts` reads. `omitted` gets the
// users whose names that format cannot hold.
std::string dumped(const std::vector<Policy>& all, const AccessPolicy& access,
                   std::vector<std::string>* omitted);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ACCOUNTS_SHOW_H_
