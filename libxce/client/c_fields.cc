// xce/fields.h. A set of fields is a JSON object, so a field that is added to the model is
// available to C programs without any change here.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "common/base/utf8.h"
#include "libxce/client/c_values.h"
#include "libxce/client/context.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/json/json.h"
#include "submission/inheritance/inheritance.h"
#include "xce/fields.h"

struct xce_fields {
  xce::Json values = xce::Json::object();
};

namespace xce::client {
namespace {

int refuse_null() { return refuse(-EINVAL, code::kNullArgument()); }

int set_field(xce_fields_t* fields, const char* name, Json value) {
  if (fields == nullptr || name == nullptr) return refuse_null();
  if (!utf8::is_valid(name)) return refuse(-EILSEQ, code::kFieldNameNotUtf8());
  fields->values[name] = std::move(value);
  return 0;
}

// `more` and `from` may be null.
int submit_with_fields(xcecli_ctx_t ctx, const xce_job_spec_t* spec, const xce_fields_t* more,
                       const Inheritance* from, xce_submitted_t* out) {
  if (ctx == nullptr || spec == nullptr || !is_readable(*spec)) return refuse_null();
  JobSpec merged = spec_from_c(*spec);
  try {
    if (more != nullptr) read_spec_fields(parse_request(json_text(more->values).c_str()), &merged);
  } catch (const BadRequest& bad) {
    return refuse(-EINVAL, bad.reason());
  }
  if (from != nullptr) inherit(*from, &merged);
  Result result;
  const int rc = write(ctx, merged, &result);
  if (rc >= 0 && out != nullptr) *out = {result.job, result.count, result.existing};
  return rc;
}

// Null if there is nothing at `path`.
const Json* find_field(const Json& values, const char* path) {
  try {
    return &values.at(Json::json_pointer(absl::StrCat("/", path)));
  } catch (const Json::exception&) {
    return nullptr;
  }
}

// Stores read(field) in *out if has_type(field).
template <typename T, typename HasType, typename Read>
int get_field(const xce_fields_t* fields, const char* path, T* out, const char* type_name,
              const HasType& has_type, const Read& read) {
  if (fields == nullptr || path == nullptr || out == nullptr) return refuse_null();
  const Json* const field = find_field(fields->values, path);
  if (field == nullptr) return refuse(-ENOENT, code::kNoSuchField(path));
  if (field->is_null()) return refuse(-ENODATA, code::kFieldIsNull(path));
  if (!has_type(*field)) return refuse(-EINVAL, code::kFieldHasOtherType(path, type_name));
  *out = read(*field);
  return 0;
}

bool is_int64(const Json& field) {
  return field.is_number_unsigned() ? field.get<uint64_t>() <= INT64_MAX
                                    : field.is_number_integer();
}

int give_fields(Json values, xce_fields_t** out) {
  *out = new (std::nothrow) xce_fields{};
  if (*out == nullptr) return refuse(-ENOMEM, code::kGenericOutOfMemory());
  (*out)->values = std::move(values);
  return 0;
}

template <typename T>
Json json_of_item(const T& item) {
  return json_of(item);
}
Json json_of_item(const Job& job) {
  const JobBody* const body = job.spec.body.get();
  return json_of(job, body != nullptr && (!body->script.empty() || !body->args.empty()));
}

// `result` was converted from a std::vector<T>.
template <typename T>
int give_item(const void* result, size_t index, xce_fields_t** out) {
  if (out != nullptr) *out = nullptr;
  if (result == nullptr || out == nullptr) return refuse_null();
  const auto& items = arena_of(result)->source<std::vector<T>>();
  if (index >= items.size())
    return refuse(-ERANGE, code::kResultIndexOutOfRange(index, items.size()));
  return give_fields(json_of_item(items[index]), out);
}

}  // namespace
}  // namespace xce::client

using namespace xce::client;  // NOLINT: the C functions are thin wrappers over this namespace
using xce::Json;

extern "C" {

xce_fields_t* xce_fields_new(void) { return new (std::nothrow) xce_fields{}; }
void xce_free_fields(xce_fields_t* fields) { delete fields; }

int xce_fields_set_int(xce_fields_t* fields, const char* name, int64_t value) {
  return set_field(fields, name, value);
}

int xce_fields_set_bool(xce_fields_t* fields, const char* name, bool value) {
  return set_field(fields, name, value);
}

int xce_fields_set_text(xce_fields_t* fields, const char* name, const char* value) {
  if (name == nullptr || value == nullptr) return refuse_null();
  if (!xce::utf8::is_valid(value)) return refuse(-EILSEQ, xce::code::kFieldNotUtf8(name));
  return set_field(fields, name, value);
}

int xce_fields_set_json(xce_fields_t* fields, const char* name, const char* json) {
  if (name == nullptr || json == nullptr) return refuse_null();
  if (*json == '\0') return refuse(-EINVAL, xce::code::kFieldJsonEmpty(name));
  try {
    return set_field(fields, name, Json(xce::parse_request(json)));
  } catch (const xce::BadRequest& bad) {
    return refuse(-EINVAL, xce::code::kFieldJsonInvalid(name, bad.what()));
  }
}

int xce_fields_get_int(const xce_fields_t* fields, const char* path, int64_t* out) {
  return get_field(fields, path, out, "a signed 64-bit integer", is_int64,
                   [](const Json& field) { return field.get<int64_t>(); });
}

int xce_fields_get_bool(const xce_fields_t* fields, const char* path, bool* out) {
  return get_field(
      fields, path, out, "a boolean", [](const Json& field) { return field.is_boolean(); },
      [](const Json& field) { return field.get<bool>(); });
}

int xce_fields_get_text(const xce_fields_t* fields, const char* path, const char** out) {
  return get_field(
      fields, path, out, "a string", [](const Json& field) { return field.is_string(); },
      [](const Json& field) { return field.get_ref<const std::string&>().c_str(); });
}

int xce_fields_get_count(const xce_fields_t* fields, const char* path, size_t* out) {
  return get_field(
      fields, path, out, "a list", [](const Json& field) { return field.is_array(); },
      [](const Json& field) { return field.size(); });
}

int xce_job_fields(const xce_job_page_t* page, size_t index, xce_fields_t** out) {
  return give_item<xce::Job>(page, index, out);
}

int xce_host_fields(const xce_host_t* hosts, size_t index, xce_fields_t** out) {
  return give_item<xce::Host>(hosts, index, out);
}

int xce_queue_fields(const xce_queue_t* queues, size_t index, xce_fields_t** out) {
  return give_item<xce::Queue>(queues, index, out);
}

int xce_event_fields(const xce_event_t* event, xce_fields_t** out) {
  if (out != nullptr) *out = nullptr;
  if (event == nullptr || out == nullptr) return refuse_null();
  const auto* const push = static_cast<const xce::Push*>(event->push);
  Json values = push == nullptr ? Json() : xce::json_of(event->revision, *push);
  if (values.is_null()) return refuse(-ENODATA, xce::code::kEventHasNoFields());
  return give_fields(std::move(values), out);
}

int xcecli_jobsub_with(xcecli_ctx_t ctx, const xce_job_spec_t* spec, const xce_fields_t* more,
                       xce_submitted_t* out) {
  return more == nullptr ? refuse_null() : submit_with_fields(ctx, spec, more, nullptr, out);
}

int xcecli_jobsub_here(xcecli_ctx_t ctx, const xce_job_spec_t* spec, const xce_fields_t* more,
                       xce_submitted_t* out) {
  const absl::StatusOr<xce::Inheritance> own = xce::own_inheritance();
  if (!own.ok()) return refuse(-EINVAL, xce::coded_text_of(own.status()));
  return submit_with_fields(ctx, spec, more, &*own, out);
}

int xcecli_call(xcecli_ctx_t ctx, const char* operation, const xce_fields_t* request,
                xce_fields_t** answer) {
  if (answer != nullptr) *answer = nullptr;
  if (ctx == nullptr || operation == nullptr) return refuse_null();
  const std::string text = request == nullptr ? "{}" : xce::json_text(request->values);
  char* reply = nullptr;
  if (const int rc = xcecli_json(ctx, operation, text.c_str(), &reply); rc < 0) return rc;
  const std::unique_ptr<char, void (*)(char*)> owner(reply, xce_free_json);
  return answer == nullptr ? 0 : give_fields(xce::parse_json<Json>(reply), answer);
}

}  // extern "C"
