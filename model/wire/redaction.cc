#include "model/wire/redaction.h"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "model/codes/worker.h"
#include "model/container/container_options.h"
#include "model/schema/client.capnp.h"
#include "model/types/fields.h"

namespace xce {
namespace {

constexpr uint64_t kPublicAnnotation = 0xe41b7c09a35d82f6;

// One bit per field of a list, set if the field is public. `names`: as in the list, such as "WorkDir".
using FieldBits = std::bitset<128>;
FieldBits public_bits(capnp::StructSchema schema, std::initializer_list<const char*> names) {
  FieldBits bits;
  size_t place = 0;
  for (std::string name : names) {
    name[0] = absl::ascii_tolower(name[0]);
    bits.set(place++, is_public(schema.getFieldByName(name)));  // throws if there are too many
  }
  return bits;
}

// each_marked(part, visit) calls visit(is_public, member) for each listed field of a part of a job.
// A new part that is missing here does not compile.
#define XCE_NAME_OF_FIELD(member, Name) #Name,
#define XCE_VISIT_MARKED(member, Name) visit(kBits[place++], part.member);
#define XCE_EACH_MARKED(Struct, FIELDS)                                                        \
  template <typename Part, typename Visit>                                                     \
  std::enable_if_t<std::is_same_v<const Part, const Struct>> each_marked(Part& part,           \
                                                                         const Visit& visit) { \
    static const FieldBits kBits =                                                             \
        public_bits(capnp::Schema::from<wire::Struct>(), {FIELDS(XCE_NAME_OF_FIELD)});         \
    size_t place = 0;                                                                          \
    FIELDS(XCE_VISIT_MARKED)                                                                   \
  }
XCE_EACH_MARKED(Job, XCE_JOB_FIELDS)
XCE_EACH_MARKED(JobSpec, XCE_JOB_SPEC_FIELDS)
XCE_EACH_MARKED(JobOptions, XCE_JOB_OPTIONS_FIELDS)
XCE_EACH_MARKED(JobPart, XCE_JOB_PART_FIELDS)
XCE_EACH_MARKED(Recovery, XCE_RECOVERY_FIELDS)
XCE_EACH_MARKED(Step, XCE_STEP_FIELDS)
XCE_EACH_MARKED(Dependency, XCE_DEPENDENCY_FIELDS)
XCE_EACH_MARKED(DeviceId, XCE_DEVICE_ID_FIELDS)
XCE_EACH_MARKED(GpuUsage, XCE_GPU_USAGE_FIELDS)
XCE_EACH_MARKED(Gres, XCE_GRES_FIELDS)
XCE_EACH_MARKED(Alloc, XCE_ALLOC_FIELDS)
XCE_EACH_MARKED(Usage, XCE_USAGE_FIELDS)
XCE_EACH_MARKED(Attempt, XCE_ATTEMPT_FIELDS)
XCE_EACH_MARKED(AttemptLog, XCE_ATTEMPT_LOG_FIELDS)
XCE_EACH_MARKED(TaskFailure, XCE_TASK_FAILURE_FIELDS)
XCE_EACH_MARKED(OutputStart, XCE_OUTPUT_START_FIELDS)
XCE_EACH_MARKED(FailedLaunch, XCE_FAILED_LAUNCH_FIELDS)
XCE_EACH_MARKED(AvoidedHosts, XCE_AVOIDED_HOSTS_FIELDS)
XCE_EACH_MARKED(JobHosts, XCE_JOB_HOSTS_FIELDS)
XCE_EACH_MARKED(EarlierOutput, XCE_EARLIER_OUTPUT_FIELDS)
#undef XCE_EACH_MARKED
#undef XCE_VISIT_MARKED
#undef XCE_NAME_OF_FIELD

using StepPtr = std::shared_ptr<const Step>;

template <typename T>
bool is_set(const T& value) {
  if constexpr (std::is_scalar_v<T> || std::is_same_v<T, StepPtr>)
    return value != T();
  else
    return !value.empty();
}

// Some reasons quote the container settings, the command or the script. This leaves that out.
CodedText public_reason(const CodedText& reason) {
  const std::vector<std::string>& arguments = reason.arguments();
  if (arguments.size() < 2) return reason;
  constexpr char kHidden[] = "(private)";
  if (reason.is(code::kContainerStartFailed))
    return code::kContainerStartFailed(arguments[0], kHidden);
  for (const auto& each :
       {code::kCommandNotFound, code::kInterpreterNotFound, code::kScriptHasCrlf})
    if (reason.is(each)) return each(kHidden, arguments[1]);
  for (const auto& each : {code::kCommandNotExecutable, code::kInterpreterNotExecutable})
    if (reason.is(each)) return each(kHidden, arguments[1], arguments.back());
  return reason;
}

template <typename T>
bool contains_private(const T& value) {
  bool found = false;
  if constexpr (is_listed<T>::value) {
    each_marked(value, [&found](bool visible, const auto& member) {
      found = found || (visible ? contains_private(member) : is_set(member));
    });
  } else if constexpr (std::is_same_v<T, CodedText>) {
    found = public_reason(value) != value;
  } else if constexpr (is_rare<T>::value) {
    found = !value.empty() && contains_private(value.get());
  } else if constexpr (std::is_same_v<T, StepPtr>) {
    found = value != nullptr && contains_private(*value);
  } else if constexpr (is_vector<T>::value) {
    for (const auto& item : value) found = found || contains_private(item);
  }
  return found;
}

// Parts that copies of a job share are replaced, and only if they have a private field.
template <typename T>
void remove_private(T& value) {
  if constexpr (is_listed<T>::value) {
    each_marked(value, [](bool visible, auto& member) {
      if (visible)
        remove_private(member);
      else
        member = std::decay_t<decltype(member)>();
    });
  } else if constexpr (std::is_same_v<T, CodedText>) {
    value = public_reason(value);
  } else if constexpr (is_rare<T>::value) {
    if (!contains_private(value)) return;
    auto copy = value.get();
    remove_private(copy);
    value = std::move(copy);
  } else if constexpr (std::is_same_v<T, StepPtr>) {
    if (!contains_private(value)) return;
    Step copy = *value;
    remove_private(copy);
    value = std::make_shared<const Step>(std::move(copy));
  } else if constexpr (is_vector<T>::value) {
    for (auto& item : value) remove_private(item);
  }
}

}  // namespace

bool is_public(capnp::StructSchema::Field field) {
  for (const auto annotation : field.getProto().getAnnotations())
    if (annotation.getId() == kPublicAnnotation) return true;
  return false;
}

// The body and the array of a JobSpec are in no list of fields, and private as a whole.
bool has_private_fields(const Job& job) {
  return job.spec.body != nullptr || !job.spec.array.empty() || contains_private(job.spec) ||
         contains_private(job);
}

void remove_private_fields(Job* job) {
  if (has_container(job->spec.options)) {
    JobOptions options = job->spec.options;
    options.hides_container = true;
    job->spec.options = std::move(options);
  }
  job->spec.body = nullptr;
  job->spec.array.clear();
  remove_private(job->spec);
  remove_private(*job);
}

}  // namespace xce
