// What a viewer sees of usage, accounts and hosts on a cluster with private data. For jobs, see
// Viewer::sees_job(). PURE.
#ifndef XCE_MODEL_ACCESS_PRIVACY_H_
#define XCE_MODEL_ACCESS_PRIVACY_H_

#include <string>

#include "model/types/access.h"
#include "model/types/coded_text.h"
#include "model/types/host.h"
#include "model/types/policy.h"

namespace xce::authz {

// `user` is empty for the account itself. Members see the totals of their accounts, which limit
// their own jobs. Usage names accounts and their members, so it is hidden with them.
bool sees_usage(const Viewer& viewer, const std::string& account, const std::string& user);
bool sees_account(const Viewer& viewer, const std::string& account, const std::string& user);

bool sees_policy(const Viewer& viewer, const Policy& policy);
// These remove the hidden parts of a record that the viewer sees.
void remove_hidden(const Viewer& viewer, Policy* policy);
void remove_hidden(const Viewer& viewer, Host* host);

// The reason without what it says about another job. Most reasons say nothing, and stay.
CodedText without_other_jobs(const CodedText& reason);

}  // namespace xce::authz

#endif  // XCE_MODEL_ACCESS_PRIVACY_H_
