#include "controller/state/operations/jobs/admission/mistakes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/utf8.h"
#include "controller/state/operations/jobs/admission/doubtful_requests.h"
#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/host_search.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "controller/state/tables/job_facts.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/inheritance.h"
#include "model/codes/jobs.h"
#include "model/codes/mistakes.h"
#include "model/codes/racks.h"
#include "model/fit/parts.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"

namespace xce::state {
namespace {

constexpr size_t kMaxShownPathBytes = 200, kMaxShownResources = 10;

bool is_variable_at(absl::string_view text, size_t at) {
  if (at + 1 >= text.size() || text[at] != '$') return false;
  return absl::ascii_isalpha(text[at + 1]) || text[at + 1] == '{' || text[at + 1] == '(';
}

bool has_shell_variable(absl::string_view text) {
  for (size_t at = 0; at < text.size(); ++at)
    if (is_variable_at(text, at)) return true;
  return false;
}

// The directory exists, so its names may be odd. Only "~" and "$HOME" as whole names are doubted.
bool is_unexpanded_directory(const std::string& path) {
  for (const absl::string_view name : absl::StrSplit(path, '/'))
    if (name == "~" || is_variable_at(name, 0)) return true;
  return absl::StartsWith(path, "~");
}

// Slurm writes a file such as "$SLURM_JOB_ID.out" under that name, and many scripts have one.
bool is_unexpanded_file(const JobSpec& spec, absl::string_view path) {
  if (!spec.work_dir.empty()) absl::ConsumePrefix(&path, spec.work_dir + "/");
  const size_t slash = path.rfind('/');
  const absl::string_view directory = path.substr(0, slash == path.npos ? 0 : slash);
  return absl::StartsWith(directory, "~") ||
         absl::StrContains(absl::StrCat(directory, "/"), "/~/") ||
         has_shell_variable(spec.options->slurm ? directory : path);
}

// "" if the job's environment has no absolute HOME.
std::string home_in_environment(const JobSpec& spec) {
  std::string home;
  if (spec.body == nullptr) return home;
  for (const std::string& entry : spec.body->env.list())
    if (absl::StartsWith(entry, "HOME=/")) home = entry.substr(5);
  return home;
}

Result settle_path(const JobSpec& spec, bool is_file, std::string* path) {
  const auto shown = [path] { return utf8::cut(*path, kMaxShownPathBytes); };
  const bool is_in_home = absl::StartsWith(*path, "~/") || (!is_file && *path == "~");
  const std::string rest = path->substr(is_in_home ? 1 : 0);
  if (is_file ? is_unexpanded_file(spec, rest) : is_unexpanded_directory(rest))
    return refuse(code::kPathNotExpanded(shown()));
  if (!is_in_home) return {};
  const std::string home = home_in_environment(spec);
  if (home.empty()) return refuse(code::kHomeUnknown(shown()));
  *path = (is_file ? absl::StrReplaceAll(home, {{"%", "%%"}}) : home) + rest;
  if (path->size() > kMaxTextBytes) return refuse(code::kFieldTooLong("path", kMaxTextBytes));
  return {};
}

std::string stored_spelling(const Tables& tables, PolicyKind kind, const std::string& typed) {
  for (const auto& [key, policy] : tables.policies.all()) {
    if (!spend_on_search(tables, 1)) break;
    const std::string& name =
        kind == PolicyKind::kQos ? policy.qos.name : policy.association.account;
    if (policy.kind == kind && absl::EqualsIgnoreCase(name, typed)) return name;
  }
  return typed;
}

Result check_excluded_hosts(const Tables& tables, const JobSpec& spec) {
  constexpr uint64_t kWorkPerName = 4;
  const absl::StatusOr<HostNames> names = HostNames::parse(spec.options->refused_hosts);
  if (!names.ok() || !spend_on_search(tables, kWorkPerName * names->expansion_work(kMaxNodes)))
    return {};
  for (const std::string& name : names->expand(kMaxNodes))
    if (tables.hosts.find(name) == nullptr && tables.policies.pool_of_host(name) == nullptr)
      return refuse(code::kExcludedHostUnknown(name));
  return {};
}

// What the cluster offers, to tell the user which request is at fault.
struct OfferedResources {
  std::set<std::string> names;  // of generic resources, in the whole cluster
  uint64_t queue_cpus = 0;

  bool has_kind_of(const std::string& wanted) const {
    const auto kind = [](const std::string& name) { return name.substr(0, name.find(':')); };
    return std::count(wanted.begin(), wanted.end(), ':') < 2 &&
           std::any_of(names.begin(), names.end(),
                       [&](const std::string& name) { return kind(name) == kind(wanted); });
  }
  std::string text() const {
    std::string text;
    size_t count = 0;
    for (const std::string& name : names) {
      if (count++ == kMaxShownResources) return text + ", ...";
      absl::StrAppend(&text, text.empty() ? "" : ", ", name);
    }
    return text.empty() ? "none" : text;
  }
};

OfferedResources offered_resources(const Tables& tables, const Queue& queue) {
  OfferedResources offered;
  const JobSpec any_job;
  const HostChoice choice = tables.choices.of(any_job, queue).value_or(HostChoice());
  HostSearch search(tables, choice, any_job);
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    spend_on_search(tables, host.gres.size());
    for (const Gres& gres : host.gres) offered.names.insert(gres.name);
    if (search.allows(host)) offered.queue_cpus += host.cpus;
    return Look::kSuitable;
  });
  return offered;
}

// A refusal that names what the hosts lack; empty if there is no single cause.
CodedText lacking_resource(const Tables& tables, const Queue& queue, const JobSpec& spec) {
  const OfferedResources offered = offered_resources(tables, queue);
  if (tables.work.is_spent()) return {};
  const JobOptions& options = spec.options;
  for (const std::vector<Gres>* list : {&spec.gres.get(), &options.task_gres, &options.total_gpus})
    for (const Gres& gres : *list)
      if (!offered.has_kind_of(gres.name)) return code::kResourceUnknown(gres.name, offered.text());
  const uint64_t cpus = uint64_t{std::max({1U, options.tasks, spec.nodes})} * spec.cpus;
  if (cpus > offered.queue_cpus)
    return code::kQueueHasTooFewCpus(cpus, queue.name, offered.queue_cpus);
  const CodedText lack = shortage_of_hosts(tables, spec);
  const std::vector<std::string>& facts = lack.arguments();
  if (lack.is(code::kUnfitCpus, code::kUnfitEligibleCpus)) return code::kHostsLackCpus(facts[0]);
  if (lack.is(code::kUnfitMemory, code::kUnfitEligibleMemory)) return code::kHostsLackMemory();
  if (lack.is(code::kUnfitGres, code::kUnfitEligibleGres))
    return code::kHostsLackResource(facts[0], facts[1], offered.text());
  return {};
}

Result check_job_fits(const Tables& tables, const Queue& queue, const JobSpec& spec) {
  if (!may_not_fit(spec) && queue.hosts.empty() && !tables.hosts.all().empty()) return {};
  Result result = check_hosts(tables, spec, /*must_fit=*/true);
  if (result.status == 0) {
    const CodedText doubt = doubtful_request_warning(tables, spec);
    if (!doubt.is(code::kRequiredHostsBreakRackRules)) return {};
    return refuse(code::kRequiredHostsInWrongRacks(doubt.arguments()[0]));
  }
  const bool is_shortage =
      result.message.is(code::kResourcesUnavailable, code::kTooFewEligibleHosts,
                        code::kRequiredHostTooSmall, code::kNoContiguousHosts);
  if (!is_shortage || fit::has_parts(spec)) return result;
  const CodedText lack = lacking_resource(tables, queue, spec);
  // Slurm's commands have words of their own for the first two.
  const bool says_more = lack.is(code::kResourceUnknown, code::kQueueHasTooFewCpus) ||
                         (!lack.empty() && result.message.is(code::kResourcesUnavailable));
  return says_more ? refuse(with_stopped_pool(tables, spec, lack)) : result;
}

bool asks_same_of_hosts(const JobSpec& a, const JobSpec& b) {
  const auto amounts = [](const JobSpec& spec) {
    const JobOptions& options = spec.options;
    return std::tie(spec.queue, spec.cpus, spec.nodes, spec.memory_mb, options.tasks,
                    options.memory_per_cpu_mb, options.features, options.wanted_hosts,
                    options.refused_hosts);
  };
  return amounts(a) == amounts(b) && std::equal(a.gres.begin(), a.gres.end(), b.gres.begin(),
                                                b.gres.end(), [](const Gres& x, const Gres& y) {
                                                  return x.name == y.name && x.count == y.count;
                                                });
}

}  // namespace

Result settle_paths(const JobSpec* before, JobSpec& spec) {
  const auto is_doubtful = [](const std::string& path) {
    return path.find_first_of("~$") != path.npos;
  };
  if (is_doubtful(spec.work_dir) && (before == nullptr || before->work_dir != spec.work_dir)) {
    std::string path = spec.work_dir;
    if (Result r = settle_path(spec, /*is_file=*/false, &path); r.status) return r;
    spec.work_dir = std::move(path);
  }
  for (const auto file : {&JobSpec::stdin_path, &JobSpec::stdout_path, &JobSpec::stderr_path}) {
    if (!is_doubtful((spec.*file).get())) continue;
    std::string path = (spec.*file).get();
    if (before != nullptr && (before->*file).get() == path) continue;
    if (Result r = settle_path(spec, /*is_file=*/true, &path); r.status) return r;
    spec.*file = std::move(path);
  }
  return {};
}

void respell_names(const Tables& tables, JobSpec& spec) {
  if (!spec.options->slurm) return;
  const std::string account = spec.account.get();
  if (!account.empty() && account != "root" && tables.policies.account(account) == nullptr)
    spec.account = stored_spelling(tables, PolicyKind::kAssociation, account);
  const std::string& qos = spec.options->qos;
  if (qos.empty() || qos == kNormalQos || tables.policies.qos(qos) != nullptr) return;
  JobOptions options = spec.options;
  options.qos = stored_spelling(tables, PolicyKind::kQos, qos);
  spec.options = std::move(options);
}

void await_whole_jobs(const Tables& tables, JobSpec& spec) {
  if (!spec.options->slurm || spec.dependencies.empty()) return;
  std::vector<Dependency> dependencies = spec.dependencies.get();
  for (Dependency& dependency : dependencies)
    if (const Job* const whole = tables.jobs.find_by_part(dependency.job))
      dependency.job = whole->id;
  spec.dependencies = std::move(dependencies);
}

Result check_against_hosts(const Tables& tables, const JobSpec* before, const JobSpec& spec) {
  if (before != nullptr && (tables.work.is_spent() || asks_same_of_hosts(*before, spec))) return {};
  const JobOptions& options = spec.options;
  const bool has_hosts = !tables.hosts.all().empty() || tables.policies.has(PolicyKind::kPool);
  if (!options.must_fit && (options.wait_for_hosts || !has_hosts)) return {};
  Result result;
  if (!options.refused_hosts.empty() &&
      (before == nullptr || before->options->refused_hosts != options.refused_hosts))
    result = check_excluded_hosts(tables, spec);
  if (result.status == 0) result = check_job_fits(tables, tables.queues.at(spec.queue), spec);
  if (result.status != 0 && before == nullptr && !options.must_fit && !options.slurm)
    result.message = extended(result.message, code::kWaitForHostsAdvice());
  return result;
}

}  // namespace xce::state
