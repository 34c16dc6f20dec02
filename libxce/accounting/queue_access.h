// Whether a job's account and QOS may use a queue. PURE.
#ifndef XCE_LIBXCE_ACCOUNTING_QUEUE_ACCESS_H_
#define XCE_LIBXCE_ACCOUNTING_QUEUE_ACCESS_H_

#include <string>

#include "libxce/accounting/inheritance.h"
#include "libxce/model/coded_text.h"
#include "libxce/model/host.h"

namespace xce {

// Empty if they may. `chain` is that of the user in the account.
CodedText queue_refusal(const Queue& queue, const AccountChain& chain, const std::string& user,
                        const std::string& account, const std::string& qos);

}  // namespace xce

#endif  // XCE_LIBXCE_ACCOUNTING_QUEUE_ACCESS_H_
