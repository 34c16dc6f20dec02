#include "slurm/rest/openapi.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/json_parse.h"
#include "slurm/rest/routes.h"

namespace xce::slurm::rest {
namespace {

constexpr char kOpenApiBase[] = R"({
  "openapi": "3.0.3",
  "info": {"title": "Slurm REST API", "description": "Slurm's REST API, as served by XCE"},
  "servers": [{"url": "/"}],
  "security": [{"user": [], "token": []}, {"token": []}, {"bearerAuth": []}],
  "components": {"securitySchemes": {
    "user": {"type": "apiKey", "in": "header", "name": "X-SLURM-USER-NAME"},
    "token": {"type": "apiKey", "in": "header", "name": "X-SLURM-USER-TOKEN"},
    "bearerAuth": {"type": "http", "scheme": "bearer", "bearerFormat": "JWT"}}}})";

JsonRequest parameter_json(absl::string_view name, const char* place) {
  JsonRequest parameter = JsonRequest::object({{"name", std::string(name)}, {"in", place}});
  parameter["required"] = std::string_view(place) == "path";
  parameter["schema"]["type"] = "string";
  return parameter;
}

JsonRequest parameters_json(const Route& route) {
  JsonRequest all = JsonRequest::array();
  if (const absl::string_view path = route.path; absl::EndsWith(path, "}")) {
    const size_t name = path.find('{') + 1;
    all.push_back(parameter_json(path.substr(name, path.size() - name - 1), "path"));
  }
  for (const absl::string_view name : absl::StrSplit(route.parameters, ',', absl::SkipEmpty())) {
    all.push_back(parameter_json(name, "query"));
  }
  if (std::string_view(route.method) != "GET") {
    all.push_back(parameter_json("Idempotency-Key", "header"));
  }
  return all;
}

JsonRequest operation_json(const Route& route, int version, JsonRequest* named) {
  JsonRequest operation;
  operation["operationId"] = absl::StrCat(route.service, "_v00", version, "_", route.name);
  operation["summary"] = route.summary;
  operation["tags"].push_back(route.service);
  operation["parameters"] = parameters_json(route);
  if (route.body_schema != nullptr) {
    operation["requestBody"]["content"]["application/json"]["schema"] = route.body_schema(named);
  }
  for (const char* status : {"200", "default"}) {
    JsonRequest& response = operation["responses"][status];
    response["description"] = status[0] == '2' ? "The result" : "The errors";
    response["content"]["application/json"]["schema"] =
        json::document_schema(route.subject, version, named);
  }
  return operation;
}

// Slurm writes the paths of lists with a final slash. Either form works.
std::string documented_path(const Route& route, int version) {
  const bool is_list =
      !absl::EndsWith(route.path, "}") && route.subject != json::Subject::kSubmission;
  return absl::StrCat("/", route.service, "/", json::version_name(version), "/", route.path,
                      is_list ? "/" : "");
}

JsonRequest openapi_json() {
  JsonRequest document = parse_json<JsonRequest>(kOpenApiBase);
  JsonRequest named = JsonRequest::object();
  for (int version = json::kFirstVersion; version <= json::kLastVersion; ++version) {
    for (const Route& route : routes()) {
      document["paths"][documented_path(route, version)][absl::AsciiStrToLower(route.method)] =
          operation_json(route, version, &named);
    }
  }
  document["components"]["schemas"] = std::move(named);
  document["info"]["version"] =
      "Slurm-" + slurm::version_text(json::release_for(json::kLastVersion, Release()));
  return document;
}

}  // namespace

const std::string& openapi_text() {
  static const auto* const kText = new std::string(openapi_json().dump());
  return *kText;
}

}  // namespace xce::slurm::rest
