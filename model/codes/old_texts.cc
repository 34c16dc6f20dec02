#include "model/codes/old_texts.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/codes/client.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"
#include "model/codes/steps.h"
#include "model/codes/worker.h"

namespace xce {
namespace {

// The wording is that of released programs, so it never changes. Keep the first words of a pattern
// literal where possible: most texts are then rejected at once.
constexpr OldText kOldTexts[] = {
    {code::kOperationIdReused.name, "this operation id was used for another request{}"},
    {code::kStepJobStarting.name, "job {job} is STARTING: {}"},
    {code::kOutputFileUnwritable.name,
     "cannot write {file} on host {host}: {error}; submit with another output file (-o)"},
    {code::kErrorFileUnwritable.name,
     "cannot write {file} on host {host}: {error}; submit with another error file (-e)"},
    {code::kOutputDiskFull.name, "cannot write {file}: No space left on device; free {}"},
    {code::kStepHostUnreachable.name, "host {host} of job {job} does not answer now{}"},
    {code::kHostUnreachable.name, "host {host} is unreachable{}"},
    {code::kHostLost.name, "host {host} was lost"},
    {code::kKilledOnUnreachableHost.name,
     "killed by {user} while its host {host} was unreachable{}"},
    {code::kAbandonedOnUnreachableHost.name, "{cause} while its host {host} was unreachable{}"},
    {code::kTimeLimitPassedOnUnreachableHost.name,
     "its time limit passed while host {host} was unreachable"},
    // Questions that an older scheduler does not understand.
    {code::kUnknownSchedulerCommand.name, "the scheduler knows these questions: {}"},
    {code::kUnknownJsonKey.name, "there is no '{key}' here; known are {known}"},
    {code::kUnknownJsonKey.name, "there is no '{key}' here; the known keys are {known}"},
    // No host can run the job, or its dependency has failed.
    {code::kNoHostJoined.name, "no host has joined{}"},
    {code::kNoHostAcceptingJobs.name, "no host is accepting jobs: {summary}"},
    {code::kNoHostAcceptingJobs.name, "no host takes jobs now: {summary}"},
    {code::kRequestedHostsUnavailable.name,
     "the requested hosts are not accepting jobs: {summary}"},
    {code::kRequestedHostsUnavailable.name,
     "the hosts that it asks for take no jobs now: {summary}"},
    {code::kNoHostMatches.name, "no host matches the job's host list{}"},
    {code::kNoHostMatches.name, "no host is as it asks for{}"},
    {code::kNoHostHasMemory.name, "no host has {memory} of memory (the largest has {largest}){}"},
    {code::kNoHostHasCpus.name, "no host has {cpus} cpus (the largest has {largest}){}"},
    {code::kNoHostHasCpus.name, "no host has {cpus} cpu (the largest has {largest}){}"},
    {code::kNoHostHasGres.name, "no host has {count} {gres} (the largest has {largest}){}"},
    {code::kNoHostHasWorkerRelease.name, "no host has a worker of release {release} or later{}"},
    {code::kNoHostHasAllResources.name, "no single host has {resources}"},
    {code::kTooFewSuitableHosts.name,
     "needs {hosts} hosts with {resources}: only {available} {verb} {}"},
    {code::kDependencyJobUnknown.name, "dependency can never be met: {kind} {job} is not known{}"},
    {code::kDependencyJobCompleted.name, "dependency can never be met: {kind} {job} completed{}"},
    {code::kDependencyJobFailed.name, "dependency can never be met: job {job} failed{}"},
    {code::kDependencyTaskFailed.name,
     "dependency can never be met: a task of array {job} failed{}"},
    {code::kDependencyJobKilled.name, "dependency can never be met: job {job} was killed{}"},
    {code::kDependencyTaskKilled.name,
     "dependency can never be met: a task of array {job} was killed{}"},
    {code::kDependencyJobTimedOut.name,
     "dependency can never be met: job {job} reached its time limit{}"},
    {code::kDependencyTaskTimedOut.name,
     "dependency can never be met: a task of array {job} reached its time limit{}"},
    {code::kDependencyJobLost.name,
     "dependency can never be met: job {job} was lost with its host{}"},
    {code::kDependencyTaskLost.name,
     "dependency can never be met: a task of array {job} was lost with its host{}"},
    // Limits, for which Slurm has words.
    {code::kUserTimeBudgetNeedsLimit.name,
     "the {resource} budget of user {user} in {kind} '{name}' requires{}"},
    {code::kTimeBudgetNeedsLimit.name, "the {resource} budget of {kind} '{name}' requires{}"},
    {code::kOverUserTimeBudget.name,
     "the {resource} budget of user {user} in {kind} '{name}' is {limit} minutes{}"},
    {code::kOverTimeBudget.name, "the {resource} budget of {kind} '{name}' is {limit} minutes{}"},
    {code::kAtUserRunningJobLimit.name, "user {user} {}runs as many jobs as one user{}"},
    {code::kOverUserUsageLimit.name, "user {user} can use only as many {resource}s as one user{}"},
    {code::kAtUserUsageLimit.name, "user {user} {} as many {resource}s as one user{}"},
    {code::kAtRunningJobLimit.name, "{kind} '{name}' {}runs as many jobs as it{}"},
    {code::kOverUsageLimit.name,
     "{kind} '{name}' cannot get as many {resource}s as this job needs{}"},
    {code::kAtUsageLimit.name, "{kind} '{name}' {} as many {resource}s as it{}"},
    {code::kOverUserTotalLimit.name,
     "{}jobs would exceed the limit of {resource}={} for user {user} in {}"},
    {code::kOverTotalLimit.name, "{}jobs would exceed the limit of {resource}={}"},
    {code::kOverUserJobSizeLimit.name,
     "the job would exceed the limit of {resource}={} for user {user} in {}"},
    {code::kOverJobSizeLimit.name, "the job would exceed the limit of {resource}={}"},
    {code::kOverJobHostLimit.name, "a job may have {} host{} in {kind} '{name}'{}"},
    {code::kOverJobTimeLimit.name, "{} job needs a time limit of {limit_s} s or less{}"},
    // Unknown names, for which xce suggests a known one.
    {code::kNotEnoughLicenses.name, "the cluster has {total} licences of {license},{}"},
    {code::kJobReservationDeleted.name, "there is no reservation '{reservation}' any more"},
    {code::kQueueNotFound.name, "there is no queue '{queue}'; see 'xce queues' to list them"},
    {code::kReservationQueueNotFound.name, "there is no queue '{queue}'; check the names"},
    {code::kRequiredHostUnknown.name, "there is no host '{host}'; see 'xce hosts' for host names"},
    {code::kReservationHostNotFound.name,
     "there is no host '{host}'; run 'xce hosts' to see all the hosts"},
    {code::kJobReservationNotFound.name,
     "there is no reservation '{reservation}' that this job may use; it may have ended, or belong "
     "to other users"},
    {code::kJobQosNotFound.name, "there is no QOS '{qos}': choose another QOS, or leave it out"},
    {code::kAssociationNotDefined.name,
     "there is no account {account} user {user} defined in this cluster"},
    {code::kAccountNotDefined.name, "there is no account {account} defined in this cluster"},
    {code::kQosNotDefined.name, "there is no qos {qos} defined in this cluster"},
    {code::kLicenseNotDefined.name, "there is no license {license} defined in this cluster"},
    {code::kTrialQueueUnknown.name, "there is no queue '{queue}'"},
    {code::kLostHostUnknown.name, "there is no host '{host}'"},
    {code::kNoSuchQueue.name, "there is no queue '{queue}'{}"},
    {code::kNoSuchHost.name, "there is no host '{host}'{}"},
    {code::kReservationNotFound.name, "there is no reservation '{reservation}'{}"},
    {code::kAccountNotFound.name, "there is no account '{account}'{}"},
    {code::kQosNotFound.name, "there is no QOS '{qos}'{}"},
    {code::kAccountAccessDenied.name, "user {user} may not use account '{account}'{}"},
};

// Removes and returns the words of `pattern` before its next placeholder.
std::string_view take_words(std::string_view* pattern) {
  const std::string_view words = pattern->substr(0, pattern->find('{'));
  pattern->remove_prefix(words.size());
  return words;
}

// Where `words` begin in `text`, or npos. The last words of a pattern must end the text.
size_t find_words(std::string_view text, std::string_view words, bool last) {
  if (!last) return text.find(words);
  const size_t start = text.size() - std::min(text.size(), words.size());
  return text.substr(start) == words ? start : std::string_view::npos;
}

// The arguments of the row's code, if the text matches.
std::optional<std::vector<std::string>> match_old_text(const OldText& old, std::string_view text) {
  std::string_view pattern = old.pattern;
  const std::string_view first = take_words(&pattern);
  if (text.substr(0, first.size()) != first) return std::nullopt;
  text.remove_prefix(first.size());
  std::vector<std::pair<std::string_view, std::string_view>> found;
  while (!pattern.empty()) {
    const std::string_view name = pattern.substr(1, pattern.find('}') - 1);
    pattern.remove_prefix(name.size() + 2);
    const std::string_view words = take_words(&pattern);
    const size_t end = find_words(text, words, pattern.empty());
    if (end == std::string_view::npos) return std::nullopt;
    found.emplace_back(name, text.substr(0, end));
    text.remove_prefix(end + words.size());
  }
  if (!text.empty()) return std::nullopt;
  std::vector<std::string> arguments;
  for (const std::string_view name : argument_names(*find_code(old.code))) {
    const auto value = std::find_if(found.begin(), found.end(),
                                    [name](const auto& each) { return each.first == name; });
    arguments.emplace_back(value == found.end() ? std::string_view() : value->second);
  }
  return arguments;
}

bool lacks_code(const CodedText& value) { return !value.empty() && value.code().empty(); }

}  // namespace

absl::Span<const OldText> old_texts() { return kOldTexts; }

CodedText with_code(CodedText value) {
  if (!lacks_code(value)) return value;
  for (const OldText& old : old_texts()) {
    if (auto arguments = match_old_text(old, value.text())) {
      return {value.text(), old.code, *std::move(arguments)};
    }
  }
  return value;
}

void add_codes(Job* job) {
  job->reason = with_code(std::move(job->reason));
  const std::vector<Attempt>& earlier = job->attempts->earlier;
  if (std::none_of(earlier.begin(), earlier.end(),
                   [](const Attempt& attempt) { return lacks_code(attempt.reason); })) {
    return;
  }
  AttemptLog log = job->attempts;
  for (Attempt& attempt : log.earlier) attempt.reason = with_code(std::move(attempt.reason));
  job->attempts = std::move(log);
}

}  // namespace xce
