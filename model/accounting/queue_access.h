// Whether a job's account and QOS may use a queue. PURE.
#ifndef XCE_MODEL_ACCOUNTING_QUEUE_ACCESS_H_
#define XCE_MODEL_ACCOUNTING_QUEUE_ACCESS_H_

#include <string>

#include "model/accounting/inheritance.h"
#include "model/types/coded_text.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce {

// Empty if they may. `chain` is that of the user in the account.
CodedText queue_refusal(const Queue& queue, const AccountChain& chain, const std::string& user,
                        const std::string& account, const std::string& qos);

// The same for a job that waits already. It also checks the user, unless the queue lists groups.
CodedText refusal_at_start(const Queue& queue, const AccountChain& chain, const std::string& user,
                           const std::string& account, const std::string& qos);
// Whether the job starts in spite of that.
inline bool needs_no_access(const JobSpec& spec) {
  return spec.options->access_by_operator || (spec.uid == 0 && spec.user == "root");
}

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_QUEUE_ACCESS_H_
