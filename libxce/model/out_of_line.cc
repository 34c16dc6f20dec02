#include "libxce/model/out_of_line.h"

#include <type_traits>

#include "libxce/model/command.h"
#include "libxce/model/host.h"
#include "libxce/model/job.h"
#include "libxce/model/policy.h"
#include "libxce/model/reply.h"

namespace xce {

XCE_DEFINE_OUT_OF_LINE(JobOptions);
XCE_DEFINE_OUT_OF_LINE(JobSpec);
XCE_DEFINE_OUT_OF_LINE(AttemptLog);
XCE_DEFINE_OUT_OF_LINE(Job);
XCE_DEFINE_OUT_OF_LINE(HostAttrs);
XCE_DEFINE_OUT_OF_LINE(Host);
XCE_DEFINE_OUT_OF_LINE(Queue);
XCE_DEFINE_OUT_OF_LINE(Policy);
XCE_DEFINE_OUT_OF_LINE(JobFilter);
XCE_DEFINE_OUT_OF_LINE(Configuration);
XCE_DEFINE_OUT_OF_LINE(Command);
XCE_DEFINE_OUT_OF_LINE(ClusterStatus);

bool JobOptions::empty() const {
// NOLINTNEXTLINE(bugprone-macro-parentheses): decltype needs the bare name
#define XCE_IS_DEFAULT(member, Name) &&member == decltype(member)()
  return true XCE_JOB_OPTIONS_FIELDS(XCE_IS_DEFAULT);
#undef XCE_IS_DEFAULT
}

bool AttemptLog::empty() const {
  const auto is_default = [](const auto& value) -> bool {
    using Value = std::decay_t<decltype(value)>;
    if constexpr (std::is_scalar_v<Value>)
      return value == Value();
    else
      return value.empty();
  };
#define XCE_IS_DEFAULT(member, Name) &&is_default(member)
  return true XCE_ATTEMPT_LOG_FIELDS(XCE_IS_DEFAULT);
#undef XCE_IS_DEFAULT
}

}  // namespace xce
