// What a viewer sees on a cluster with private data. The controllers, the scheduler and, through
// xce/privacy.h, the API server all use these rules. PURE.
#ifndef XCE_MODEL_ACCESS_PRIVACY_H_
#define XCE_MODEL_ACCESS_PRIVACY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "model/types/access.h"
#include "model/types/coded_text.h"
#include "model/types/event.h"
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

enum class SubjectKind : uint8_t { kPublic, kJob, kAssociation, kPoolHost, kSums };
// Data and its owners, either of which may be empty. It refers to the texts.
struct Subject {
  SubjectKind kind;
  const std::string& user;
  const std::string& account;
};
Subject subject_of(const Event& event);

// A redacted job lacks its private fields (model/wire/redaction.h); for other subjects, see
// without_usage_or_owner().
enum class Sight : uint8_t { kNothing, kRedacted, kAll };
Sight sight_of(const Viewer& viewer, const Subject& subject);
// Whether both get the same of every subject.
bool see_same(const Viewer& one, const Viewer& other);
// An association without its usage, or a pool's host without its job. Empty if the event has
// neither.
std::optional<Event> without_usage_or_owner(const Event& event);

// The reason without what it says about another job. Most reasons say nothing, and stay.
CodedText without_other_jobs(const CodedText& reason);

}  // namespace xce::authz

#endif  // XCE_MODEL_ACCESS_PRIVACY_H_
