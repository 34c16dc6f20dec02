// How a member of a value looks in JSON, by its C++ type: writing, reading and schema of each type
// stand together. Private to model/json. PURE.
#ifndef XCE_MODEL_JSON_FORMS_H_
#define XCE_MODEL_JSON_FORMS_H_

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/codes/client.h"
#include "model/codes/requests.h"
#include "model/failures/explanation.h"
#include "model/json/json.h"
#include "model/json/object_text.h"
#include "model/types/fields.h"
#include "model/types/gpu_fractions.h"
#include "model/types/packed_step.h"
#include "model/types/reservation.h"

namespace xce {

// What the type of a member does not tell.
enum Special : unsigned {
  kHidden = 1,     // not in JSON
  kNone = 2,       // 0 is null
  kMayBeNull = 4,  // json_of its struct decides
  kMoment = 8,     // milliseconds since the epoch, as RFC 3339: x_ms is x_time
  kDuration = 16,  // an int64_t x_ms that is no moment; negative: null
  kFromOne = 32,   // a number of at least 1
  kDigits = 64,    // 64 random bits, as text: JavaScript would round the number
  kUmask = 128,    // JobSpec::umask, as "022"
  kStates = 256,   // JobFilter::states, from a list of names
  kPairs = 512,    // KEY=VALUE texts; an object is taken, too
  kBytes = 1024,   // any bytes, as Base64
  kText = 2048,    // a text that may hold zero bytes
  kObject = 4096,  // with kPairs: written as an object
  kMicros = 8192,  // millionths, as a decimal number
  kReadOnly = 16384,  // a request may have it, so that an answer can be sent back; it is ignored
  kLimit = 32768,     // a request may say "unlimited" for 0
};

struct JsonField {
  std::string name;
  unsigned special = 0;
  uint64_t most = 0;       // largest number, longest text in bytes; 0: what its type holds
  std::string words = "";  // for readers of the schema

  bool is(unsigned what) const { return (special & what) != 0; }
};

// By the names of struct and member; the schema has the exceptions.
JsonField json_field(const char* type, const char* member, bool is_int64);

[[noreturn]] inline void refuse(const JsonField& field, const std::string& what) {
  throw BadRequest(code::kInvalidJsonValue(field.name, what));
}

// The words for values of an enum. "?": of none that requests may have.
template <typename E, size_t N>
const char* pick_name(const char* const (&names)[N], E value) {
  return static_cast<size_t>(value) < N ? names[static_cast<size_t>(value)] : "?";
}
inline const char* name_of(Desired value) { return schema_name(value); }
inline const char* name_of(JobAction value) {
  return pick_name({"kill", "suspend", "resume", "hold", "release", "requeue", "modify",
                    "requeue_hold", "notified", "checkpoint", "progress"},
                   value);
}
inline const char* name_of(QueueAction value) { return schema_name(value); }
inline const char* name_of(RebootPhase value) { return schema_name(value); }
inline const char* name_of(AfterReboot value) { return schema_name(value); }
inline const char* name_of(HostAction value) {
  if (value == HostAction::kFenced) return "fenced";
  if (value == HostAction::kReboot) return "reboot";
  if (value == HostAction::kCancelReboot) return "cancel_reboot";
  return pick_name({"drain", "resume", "remove", "remove_lost"}, value);
}
inline const char* name_of(ReservationAction value) { return schema_name(value); }
inline const char* name_of(MemberControl::Action value) {
  return pick_name({"add", "remove", "replace", "transfer"}, value);
}
inline const char* name_of(Stream value) { return schema_name(value); }
inline const char* name_of(Launch value) { return schema_name(value); }
inline const char* name_of(SignalTo value) { return schema_name(value); }
inline const char* name_of(DeadDependency value) { return schema_name(value); }
inline const char* name_of(StepShare value) { return schema_name(value); }
inline const char* name_of(Steps value) { return schema_name(value); }
inline const char* name_of(PolicyKind value) { return schema_name(value); }
inline const char* name_of(SiteRole value) { return schema_name(value); }
inline const char* name_of(TokenState value) { return schema_name(value); }
inline const char* name_of(TokenAction value) { return schema_name(value); }
inline const char* name_of(ServiceAction value) { return schema_name(value); }
inline const char* name_of(ReplicaPhase value) { return schema_name(value); }
inline const char* name_of(DeletedPart value) { return schema_name(value); }
inline const char* name_of(Effect value) { return schema_name(value); }
inline const char* name_of(HostCondition value) { return schema_name(value); }
inline const char* name_of(LedgerBook value) { return schema_name(value); }

// ---- the fields of a struct ---------------------------------------------------------------------

// Calls visit(field, member) for each field of the list that is in JSON.
#define XCE_VISIT_JSON_FIELD(member, Name)                                                    \
  {                                                                                           \
    using Value = std::decay_t<decltype(plain(of.member))>;                                   \
    static const JsonField field = json_field(type, #member, std::is_same_v<Value, int64_t>); \
    if (!field.is(kHidden)) visit(field, of.member);                                          \
  }
#define XCE_EACH_JSON_FIELD(Struct, FIELDS)                                         \
  template <typename T, typename Visit>                                             \
  std::enable_if_t<std::is_same_v<std::remove_const_t<T>, Struct>> each_json_field( \
      T& of, const Visit& visit) {                                                  \
    constexpr const char* type = #Struct;                                           \
    FIELDS(XCE_VISIT_JSON_FIELD)                                                    \
  }

template <typename T, typename Enable = void>
struct JsonForm;

// The fields of these are those of the struct that holds them.
template <typename T>
constexpr bool is_merged =
    std::is_same_v<T, HostAttrs> || std::is_same_v<T, JobOptions> || std::is_same_v<T, Queue> ||
    std::is_same_v<T, Reservation> || std::is_same_v<T, Limits> ||
    std::is_same_v<T, Recovery> || std::is_same_v<T, AttemptLog> ||
    std::is_same_v<T, std::shared_ptr<const Step>>;

// These are null when they are empty.
template <typename T>
constexpr bool may_be_absent =
    std::is_same_v<T, TaskFailure> || std::is_same_v<T, OutputStart> ||
    std::is_same_v<T, AvoidedHosts> || std::is_same_v<T, HostReboot> ||
    std::is_same_v<T, GpuUsage> || std::is_same_v<T, Hardware> || std::is_same_v<T, Topology> ||
    std::is_same_v<T, Instance> || std::is_same_v<T, Scheduling> ||
    std::is_same_v<T, EarlierOutput> || std::is_same_v<T, HostLoad>;

inline void append(Json* to, const std::string& name, Json value) {
  auto& members = to->get_ref<Json::object_t&>();
  if (members.size() == members.capacity()) {  // the vector would copy each value as it grows
    Json::object_t grown;
    grown.reserve(2 * members.size() + 4);
    for (auto& [key, member] : members) grown.emplace_back(key, std::move(member));
    members.swap(grown);
  }
  members.emplace_back(name, std::move(value));  // looks for no twin
}

// An object of any size, whose keys come from users: Json's operator[] searches all keys. The last
// value of a repeated key counts.
Json object_of(std::vector<std::pair<std::string, Json>> members);

// `To` is Json or ObjectText.
template <typename T, typename To>
void write_fields(const T& from, To* to);
void write_code(const std::string& name, const CodedText& value, ObjectText* to);
template <typename T, typename To>
void write_member(const JsonField& field, const T& value, To* to) {
  if constexpr (std::is_same_v<To, ObjectText> && std::is_same_v<T, std::string>) {
    if (!field.is(kBytes)) return to->add_string(field.name, value);
  }
  if constexpr (std::is_same_v<T, std::shared_ptr<const Step>>)
    write_fields(value == nullptr ? Step{} : *unpacked(value), to);
  else if constexpr (is_merged<T>)
    write_fields(value, to);
  else
    append(to, field.name, JsonForm<T>::write(field, value));
  if constexpr (std::is_same_v<T, CodedText>) write_code(field.name, value, to);
}

// What may be changed of a job, a queue and limits, by the bits of the masks in client.capnp.
// They are functions so that programs do not compute them when they start.
std::vector<std::string> job_change_keys();
std::vector<std::string> queue_change_keys();
std::vector<std::string> limit_change_keys();
std::vector<std::string> reservation_change_keys();

// Keeps account of which keys of an object are understood.
class JsonReader {
 public:
  explicit JsonReader(const JsonRequest& from, const std::string& what = "the request");
  // Null: not given, or null.
  const JsonRequest* find(const std::string& key);
  template <typename T>
  void read_fields(T* to);
  // True: the member was there.
  template <typename T>
  bool read_member(const JsonField& field, T* member);
  // Refuses the keys that nothing has asked for.
  void finish() const;

 private:
  const JsonRequest& from_;
  std::set<std::string> known_;
};

template <typename T>
void describe_fields(Json* properties);
inline Json object_schema(Json properties) {
  return {
      {"type", "object"}, {"additionalProperties", false}, {"properties", std::move(properties)}};
}

// ---- simple types -------------------------------------------------------------------------------

Json write_number(const JsonField& field, uint64_t value, bool negative);
uint64_t read_number(const JsonField& field, const JsonRequest& from, int64_t least, uint64_t most);
Json describe_number(const JsonField& field, int64_t least, uint64_t most);

template <typename T>
struct JsonForm<T, std::enable_if_t<std::is_integral_v<T> && !std::is_same_v<T, bool>>> {
  static constexpr int64_t kLeast = std::numeric_limits<T>::min();
  static constexpr uint64_t kMost = std::numeric_limits<T>::max();
  static Json write(const JsonField& field, T value) {
    return field.special == 0 ? Json(value) : write_number(field, value, value < T{0});
  }
  static void read(const JsonField& field, const JsonRequest& from, T* to) {
    *to = static_cast<T>(read_number(field, from, kLeast, kMost));
  }
  static Json schema(const JsonField& field) { return describe_number(field, kLeast, kMost); }
};

template <>
struct JsonForm<bool> {
  static Json write(const JsonField&, bool value) { return value; }
  static void read(const JsonField& field, const JsonRequest& from, bool* to) {
    if (!from.is_boolean()) refuse(field, "must be true or false");
    *to = from.get<bool>();
  }
  static Json schema(const JsonField&) { return {{"type", "boolean"}}; }
};

template <>
struct JsonForm<std::string> {
  static Json write(const JsonField& field, const std::string& value) {
    return field.is(kBytes) ? absl::Base64Escape(value) : value;
  }
  static void read(const JsonField& field, const JsonRequest& from, std::string* to) {
    if (!from.is_string()) refuse(field, "must be a text");
    *to = from.get<std::string>();
    if (field.most != 0 && to->size() > field.most)
      refuse(field,
             absl::StrCat("is too long (", to->size(), " bytes; the limit is ", field.most, ")"));
    if (!field.is(kText) && to->find('\0') != std::string::npos)
      refuse(field, "must not contain a zero byte (only 'script' may contain one)");
  }
  static Json schema(const JsonField& field) {
    Json out = {{"type", "string"}};
    if (field.most != 0 && !field.is(kText)) out["maxLength"] = field.most;
    return out;
  }
};

// The text alone: write_code() and describe_code() add the two keys beside it.
template <>
struct JsonForm<CodedText> : JsonForm<std::string> {
  static void read(const JsonField& field, const JsonRequest& from, CodedText* to) {
    std::string text;
    JsonForm<std::string>::read(field, from, &text);
    *to = std::move(text);
  }
};
void describe_code(const std::string& name, Json* properties);

// Only hidden fields have these types, but the visitors are compiled for those fields too.
inline const char* name_of(Compatibility value) { return schema_name(value); }
inline const char* name_of(BaseRelease value) { return schema_name(value); }

template <typename T>
struct JsonForm<T, std::enable_if_t<std::is_enum_v<T>>> {
  // Those that have a word. The primary's own host actions have none, and lie between the others.
  static std::vector<T> values() {
    std::vector<T> all;
    for (int i = 0; *name_of(static_cast<T>(i)) != '?'; ++i) all.push_back(static_cast<T>(i));
    if constexpr (std::is_same_v<T, HostAction>)
      for (const T value : {T::kFenced, T::kReboot, T::kCancelReboot}) all.push_back(value);
    return all;
  }
  static std::vector<std::string> words() {
    std::vector<std::string> all;
    for (const T value : values()) all.emplace_back(name_of(value));
    return all;
  }
  static Json write(const JsonField&, T value) { return name_of(value); }
  static void read(const JsonField& field, const JsonRequest& from, T* to) {
    const std::vector<std::string> all = words();
    for (size_t i = 0; i < all.size(); ++i) {
      if (from != all[i]) continue;
      *to = values()[i];
      return;
    }
    refuse(field, absl::StrCat("must be one of ", absl::StrJoin(all, ", ")));
  }
  static Json schema(const JsonField&) { return {{"type", "string"}, {"enum", words()}}; }
};

// ---- lists and structs --------------------------------------------------------------------------

constexpr size_t kMostJsonItems = 100000;

inline void check_items(const JsonField& field, const JsonRequest& from) {
  if (from.size() > kMostJsonItems)
    refuse(field, absl::StrCat("has too many items (", from.size(), "; the limit is ",
                               kMostJsonItems, ")"));
}

Json write_pairs(const std::vector<std::string>& pairs);

template <typename T>
struct JsonForm<std::vector<T>> {
  static Json write(const JsonField& field, const std::vector<T>& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      if (field.is(kObject)) return write_pairs(value);
    }
    Json out = Json::array();
    for (const T& item : value) out.push_back(JsonForm<T>::write(field, item));
    return out;
  }
  static void read(const JsonField& field, const JsonRequest& from, std::vector<T>* to) {
    to->clear();
    check_items(field, from);
    if constexpr (std::is_same_v<T, std::string>) {
      if (field.is(kPairs) && from.is_object()) {
        for (const auto& [key, value] : from.items()) {
          if (field.is(kObject) && key.find('=') != std::string::npos)
            refuse(field, "must not have '=' in a key");
          JsonForm<T>::read(field, value, &to->emplace_back());
          to->back() = absl::StrCat(key, "=", to->back());
        }
        return;
      }
    }
    if (!from.is_array()) refuse(field, "must be a list");
    for (const JsonRequest& item : from) JsonForm<T>::read(field, item, &to->emplace_back());
  }
  static Json schema(const JsonField& field) {
    JsonField item = field;
    item.words = "";
    const Json list = {{"type", "array"}, {"items", JsonForm<T>::schema(item)}};
    if (!field.is(kPairs)) return list;
    const Json pairs = {{"type", "object"}, {"additionalProperties", {{"type", "string"}}}};
    return field.is(kObject) ? pairs : Json{{"oneOf", {pairs, list}}};
  }
};

// Generic resources: {"gpu": 2}.
template <>
struct JsonForm<std::vector<Gres>> {
  static Json write(const JsonField&, const std::vector<Gres>& value) {
    std::vector<std::pair<std::string, Json>> members;
    for (const Gres& gres : value) members.emplace_back(gres.name, gres.count);
    return object_of(std::move(members));
  }
  static void read(const JsonField& field, const JsonRequest& from, std::vector<Gres>* to) {
    if (!from.is_object()) refuse(field, "must be an object, such as {\"gpu\": 2}");
    check_items(field, from);
    to->clear();
    for (const auto& [name, count] : from.items()) {
      Gres& gres = to->emplace_back();
      JsonForm<std::string>::read(field, name, &gres.name);
      JsonForm<uint32_t>::read(field, count, &gres.count);
    }
  }
  static Json schema(const JsonField&) {
    return {{"type", "object"}, {"additionalProperties", {{"type", "integer"}}}};
  }
};

bool says_no_limit(const JsonRequest& value);
// "unlimited" also holds against a bit in zero_limits that was read before.
void clear_zero_limits(const JsonRequest& from, Quota* to);

template <typename T>
struct JsonForm<T, std::enable_if_t<is_listed<T>::value>> {
  static Json write(const JsonField& field, const T& value) {
    if constexpr (may_be_absent<T>) {
      if (field.is(kNone) && value.empty()) return nullptr;
    }
    Json out = Json::object();
    write_fields(value, &out);
    return out;
  }
  static void read(const JsonField& field, const JsonRequest& from, T* to) {
    JsonReader in(from, field.name);
    in.read_fields(to);
    in.finish();
    if constexpr (std::is_same_v<T, Quota>) clear_zero_limits(from, to);
  }
  static Json schema(const JsonField& field) {
    Json properties = Json::object();
    describe_fields<T>(&properties);
    Json out = object_schema(std::move(properties));
    if (may_be_absent<T> && field.is(kNone)) out["nullable"] = true;
    return out;
  }
};

XCE_LISTED_STRUCTS(XCE_EACH_JSON_FIELD)

// The counts in `gres` are integers, so the fraction of a GPU has a key beside it.
template <typename T>
constexpr bool has_gpu_fraction = std::is_same_v<T, JobSpec> || std::is_same_v<T, Alloc>;
void read_gpu_fraction(const JsonRequest& from, JobSpec* to);

template <typename T>
constexpr bool has_explanation =
    std::is_same_v<T, Job> || std::is_same_v<T, Attempt> || std::is_same_v<T, TaskFailure>;

// Whether this kMayBeNull field is null.
bool lacks_value(const Job& job, const JsonField& field);

template <typename T, typename To>
void write_fields(const T& from, To* to) {
  each_json_field(from, [&](const JsonField& field, const auto& member) {
    if constexpr (std::is_same_v<T, Job>) {
      if (field.is(kMayBeNull) && lacks_value(from, field)) return append(to, field.name, Json());
    }
    write_member(field, plain(member), to);
  });
  if constexpr (has_explanation<T>) append(to, "explanation", explanation_of(from));
  if constexpr (has_gpu_fraction<T>) {
    const uint32_t ppm = fraction_ppm_in(from.gres);
    append(to, "gpu_fraction", ppm == 0 ? Json() : Json(to_fraction(ppm)));
  }
  if constexpr (std::is_same_v<T, Alloc>) {  // which ones, beside how many
    Json indices = Json::object();
    for (const Gres& gres : from.gres)
      if (!gres.indices.empty()) indices[gres.name] = gres.indices;
    append(to, "gres_indices", std::move(indices));
    Json gpus = Json::array();
    for (const Gres& gres : from.gres) {
      for (size_t i = 0; i < gres.devices.size() && i < gres.indices.size(); ++i) {
        gpus.push_back({{"number", gres.indices[i]}});
        write_fields(gres.devices[i], &gpus.back());
      }
    }
    append(to, "gpu_devices", std::move(gpus));
  }
}

template <typename T>
void JsonReader::read_fields(T* to) {
  each_json_field(*to, [&](const JsonField& field, auto& member) { read_member(field, &member); });
  if constexpr (std::is_same_v<T, JobSpec>) {
    if (const JsonRequest* const fraction = find("gpu_fraction")) read_gpu_fraction(*fraction, to);
  }
}

template <typename T>
bool JsonReader::read_member(const JsonField& field, T* member) {
  using Value = std::decay_t<decltype(plain(*member))>;
  if constexpr (std::is_same_v<Value, std::shared_ptr<const Step>>) {
    Step step = *member == nullptr ? Step{} : **member;
    read_fields(&step);
    if (step.job == 0 && !step.hosts.empty()) throw BadRequest(code::kStepHostsWithoutJob());
    if (step.job != 0) *member = std::make_shared<const Step>(std::move(step));
    return step.job != 0;
  } else if constexpr (is_merged<Value>) {
    Value value = plain(*member);
    read_fields(&value);
    *member = std::move(value);
    return true;
  } else {
    const JsonRequest* const from = find(field.name);
    if (from == nullptr || field.is(kReadOnly)) return false;
    Value value = Value();
    JsonForm<Value>::read(field, *from, &value);
    *member = std::move(value);
    return true;
  }
}

template <typename T>
void describe_fields(Json* properties) {
  T of;
  each_json_field(of, [&](const JsonField& field, const auto& member) {
    using Value = std::decay_t<decltype(plain(member))>;
    if constexpr (std::is_same_v<Value, std::shared_ptr<const Step>>) {
      describe_fields<Step>(properties);
    } else if constexpr (is_merged<Value>) {
      describe_fields<Value>(properties);
    } else {
      Json schema = JsonForm<Value>::schema(field);
      if (!field.words.empty()) schema["description"] = field.words;
      append(properties, field.name, std::move(schema));
      if constexpr (std::is_same_v<Value, CodedText>) describe_code(field.name, properties);
    }
  });
  if constexpr (has_explanation<T>)
    append(properties, "explanation",
           {{"type", "string"},
            {"description", "why it waits or how it ended, for users; the wording may change"}});
  if constexpr (has_gpu_fraction<T>)
    append(properties, "gpu_fraction",
           {{"type", "number"},
            {"nullable", true},
            {"description", "part of the one GPU in gres, such as 0.25; null: whole GPUs"}});
  if constexpr (std::is_same_v<T, Alloc>) {
    append(properties, "gres_indices",
           {{"type", "object"},
            {"description", "indices of the devices allocated to the job, counted from 0"}});
    Json gpu = {{"number", {{"type", "integer"}}}};
    describe_fields<DeviceId>(&gpu);
    append(properties, "gpu_devices",
           {{"type", "array"},
            {"description", "the job's GPUs on this host, if their identities are known"},
            {"items", object_schema(std::move(gpu))}});
  }
}

#undef XCE_VISIT_JSON_FIELD
#undef XCE_EACH_JSON_FIELD

}  // namespace xce

#endif  // XCE_MODEL_JSON_FORMS_H_
