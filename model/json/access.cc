#include "model/json/access.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "model/access/roles.h"
#include "model/json/forms.h"

namespace xce {
namespace {

constexpr std::array<const char*, 4> kScopeNames = {"none", "own", "account", "all"};

}  // namespace

Json access_json(const AccessInfo& info) {
  Json out = Json::object(), rights = Json::object();
  write_fields(info.viewer, &out);
  write_fields(info.policy, &out);
  for (const authz::RightRow& row : authz::rights()) {
    authz::Scope scope = authz::scope_of(info.viewer.role, row.right);
    if (!info.viewer.coordinated.empty())  // an operator may be a coordinator too
      scope = std::max(scope, authz::scope_of(SiteRole::kCoordinator, row.right));
    if (scope != authz::Scope::kNone)
      append(&rights, row.name, kScopeNames.at(static_cast<size_t>(scope)));
  }
  append(&out, "rights", std::move(rights));
  append(&out, "token", name_of(info.token));
  return out;
}

Json access_schema() {
  Json properties = Json::object(), rights = Json::object();
  describe_fields<Viewer>(&properties);
  describe_fields<AccessPolicy>(&properties);
  rights["type"] = "object";
  rights["description"] = "the caller's rights, each of which covers own, account or all";
  rights["additionalProperties"]["type"] = "string";
  append(&properties, "rights", std::move(rights));
  append(&properties, "token", JsonForm<TokenState>::schema({}));
  return object_schema(std::move(properties));
}

Viewer read_viewer(const JsonRequest& from) {
  Viewer viewer;
  JsonReader(from).read_fields(&viewer);
  return viewer;
}

ConfigChange read_access_change(const JsonRequest& from) {
  JsonReader in(from);
  AccessPolicy added, removed;
  in.read_member({"add"}, &added);
  in.read_member({"remove"}, &removed);
  in.finish();
  if (added.empty() && removed.empty()) refuse({"add"}, "or remove must have an entry");
  ConfigChange change;
  change.put.access = std::move(added);
  change.remove.access = std::move(removed);
  return change;
}

TokenControl read_token_control(const JsonRequest& from) {
  JsonReader in(from);
  TokenControl control;
  if (!in.read_member({"action"}, &control.action)) refuse({"action"}, "must be given");
  in.read_fields(&control.token);
  in.finish();
  return control;
}

}  // namespace xce
