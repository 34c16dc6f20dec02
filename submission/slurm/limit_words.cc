#include "submission/slurm/limit_words.h"

#include <string_view>

#include "model/codes/coded_status.h"
#include "model/codes/host_choice.h"
#include "model/codes/job_limits.h"
#include "model/codes/oversized.h"
#include "model/codes/site.h"
#include "submission/slurm/words.h"

namespace xce::slurm {

std::string refusing_limit_word(const absl::Status& status) {
  const CodedText refusal = coded_text_of(status);
  const bool of_user = !argument_of(refusal, "user").empty();
  if (refusal.is(code::kAccountSubmitLimit, code::kAccountPendingLimit, code::kAccountAllowsNoJobs))
    return of_user ? "AssocMaxSubmitJobLimit" : "AssocGrpSubmitJobsLimit";
  if (refusal.is(code::kQosSubmitLimit, code::kQosPendingLimit, code::kQosAllowsNoJobs,
                 code::kQueuePendingLimit))
    return of_user ? "QOSMaxSubmitJobPerUserLimit" : "QOSGrpSubmitJobsLimit";
  constexpr struct {
    code::Code<5> refusal;
    const char* word;
  } kPerJobLimits[] = {{code::kAccountJobCpuLimit, "AssocMaxCpuPerJobLimit"},
                       {code::kAccountJobGpuLimit, "AssocMaxGRESPerJob"},
                       {code::kAccountJobHostLimit, "AssocMaxNodePerJobLimit"},
                       {code::kAccountJobMemoryLimit, "AssocMaxMemPerJob"},
                       {code::kAccountJobTimeLimit, "AssocMaxWallDurationPerJobLimit"},
                       {code::kQosJobCpuLimit, "QOSMaxCpuPerJobLimit"},
                       {code::kQosJobGpuLimit, "QOSMaxGRESPerJob"},
                       {code::kQosJobHostLimit, "QOSMaxNodePerJobLimit"},
                       {code::kQosJobMemoryLimit, "QOSMaxMemoryPerJob"},
                       {code::kQosJobTimeLimit, "QOSMaxWallDurationPerJobLimit"}};
  for (const auto& limit : kPerJobLimits)
    if (refusal.is(limit.refusal)) return limit.word;
  if (refusal.is(code::kJobBelowMinimum)) {
    const std::string_view resource = argument_of(refusal, "resource");
    if (resource == "hosts") return "QOSMinNode";
    return resource == "CPUs" ? "QOSMinCpuNotSatisfied" : "QOSMinGRES";
  }
  const char* const word = refusal.is(code::kAccountJobBudget)            ? "AssocMax{job_budget}"
                           : refusal.is(code::kQosJobBudget)              ? "QOSMax{job_budget}"
                           : refusal.is(code::kJobExceedsAccountBudget)   ? "AssocGrp{budget}"
                           : refusal.is(code::kJobExceedsQosBudget)       ? "QOSGrp{budget}"
                           : refusal.is(code::kJobExceedsAccountLimit)    ? "AssocGrp{total}"
                           : refusal.is(code::kJobExceedsLimitPerAccount) ? "Max{per_account}"
                           : !refusal.is(code::kJobExceedsQosLimit)       ? ""
                           : of_user                                      ? "QOSMax{per_user}"
                                                                          : "QOSGrp{total}";
  return word_for_resource(word, argument_of(refusal, "resource"));
}

bool is_final_refusal(const absl::Status& status) {
  return retry_class_of(coded_text_of(status), Retry::kLater) == Retry::kNever;
}

}  // namespace xce::slurm
