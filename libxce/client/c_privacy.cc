// xce/privacy.h, over the rules of model/access/privacy.h.
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "libxce/client/ops.h"
#include "model/access/privacy.h"
#include "model/codes/client.h"
#include "model/json/access.h"
#include "model/types/push.h"
#include "xce/privacy.h"

struct xce_viewer {
  xce::Viewer viewer;
};

namespace xce::client {
namespace {

using authz::Sight;
using authz::SubjectKind;

static_assert(XCE_SUBJECT_PUBLIC == static_cast<int>(SubjectKind::kPublic) &&
              XCE_SUBJECT_JOB == static_cast<int>(SubjectKind::kJob) &&
              XCE_SUBJECT_ASSOCIATION == static_cast<int>(SubjectKind::kAssociation) &&
              XCE_SUBJECT_POOL_HOST == static_cast<int>(SubjectKind::kPoolHost) &&
              XCE_SUBJECT_SUMS == static_cast<int>(SubjectKind::kSums));
static_assert(XCE_SEES_NOTHING == static_cast<int>(Sight::kNothing) &&
              XCE_SEES_REDACTED == static_cast<int>(Sight::kRedacted) &&
              XCE_SEES_ALL == static_cast<int>(Sight::kAll));

int refuse_null() { return refuse(-EINVAL, code::kNullArgument()); }

// Null for a gap, and for what is internal to the daemons.
const Event* change_of(const xce_event_t& event) {
  return std::get_if<Event>(static_cast<const Push*>(event.push));
}

}  // namespace
}  // namespace xce::client

extern "C" {

int xce_viewer_new(const char* access, const char* user, bool admin, xce_viewer_t** out) {
  if (out != nullptr) *out = nullptr;
  if (access == nullptr || user == nullptr || out == nullptr) return xce::client::refuse_null();
  auto made = std::make_unique<xce_viewer>();
  try {
    made->viewer = xce::read_viewer(xce::parse_request(access));
  } catch (const xce::BadRequest& bad) {
    return xce::client::refuse(-EINVAL, bad.reason());
  }
  made->viewer.user = user;
  if (admin) made->viewer.role = xce::SiteRole::kAdministrator;
  *out = made.release();
  return 0;
}

void xce_free_viewer(xce_viewer_t* viewer) { delete viewer; }

xce_sight_t xce_viewer_sees(const xce_viewer_t* viewer, const xce_subject_t* subject) {
  if (viewer == nullptr || subject == nullptr || subject->user == nullptr ||
      subject->account == nullptr || subject->kind > XCE_SUBJECT_SUMS)
    return XCE_SEES_NOTHING;
  const std::string user = subject->user, account = subject->account;
  return static_cast<xce_sight_t>(xce::authz::sight_of(
      viewer->viewer, {static_cast<xce::authz::SubjectKind>(subject->kind), user, account}));
}

bool xce_viewer_sees_same(const xce_viewer_t* one, const xce_viewer_t* other) {
  return one != nullptr && other != nullptr && xce::authz::see_same(one->viewer, other->viewer);
}

int xce_event_subject(const xce_event_t* event, xce_subject_t* out) {
  if (event == nullptr || out == nullptr) return xce::client::refuse_null();
  *out = {XCE_SUBJECT_PUBLIC, "", ""};
  if (const xce::Event* const change = xce::client::change_of(*event)) {
    const xce::authz::Subject subject = xce::authz::subject_of(*change);
    *out = {static_cast<xce_subject_kind_t>(subject.kind), subject.user.c_str(),
            subject.account.c_str()};
  }
  return 0;
}

int xce_event_redacted_json(const xce_event_t* event, char** out) {
  if (out != nullptr) *out = nullptr;
  if (event == nullptr || out == nullptr) return xce::client::refuse_null();
  const xce::Event* const change = xce::client::change_of(*event);
  if (change == nullptr) return 0;
  if (std::holds_alternative<xce::Job>(*change)) return xce_event_public_json(event, out);
  std::optional<xce::Event> redacted = xce::authz::without_usage_or_owner(*change);
  if (!redacted) return 0;
  const xce::Push push(*std::move(redacted));
  xce_event_t copy = *event;
  copy.push = &push;
  return xce_event_json(&copy, out);
}

}  // extern "C"
