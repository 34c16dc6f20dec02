#include "scheduler/pipeline/trial_job.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "libxce/codes/bounded_work.h"
#include "libxce/codes/jobs.h"
#include "libxce/codes/scheduler.h"
#include "libxce/codes/site.h"
#include "libxce/fit/part_queues.h"
#include "libxce/fit/parts.h"
#include "libxce/json/json.h"
#include "libxce/model/host_list_bounds.h"
#include "libxce/model/job_queues.h"
#include "scheduler/policy/explain/suggestions.h"

namespace xce::sched {
namespace {

const Queue& queue_named(const View& view, const std::string& name) {
  for (const auto& [id, record] : view.queues())
    if (name.empty() ? record.queue.is_default : record.queue.name == name) return record.queue;
  throw BadRequest(code::kTrialQueueUnknown(name));
}

// What the controllers fill in when a job is submitted.
JobSpec with_defaults(const View& view, JobSpec spec) {
  const Queue& queue = queue_named(view, spec.queue);
  spec.queue = queue.name;
  JobOptions options = spec.options.get();
  if (spec.memory_mb == 0 && options.memory_per_cpu_mb == 0 && !options.all_memory &&
      fit::queues_of_parts(spec).empty())
    options.memory_per_cpu_mb = queue.default_memory_per_cpu_mb;
  const Accounts& accounts = view.rules().accounts();
  accounts.each([&](const Member& who, const Association& member) {
    if (member.user != spec.user ||
        (spec.account.empty() ? !member.is_default : member.account != spec.account.get()))
      return;
    spec.account = member.account;
    if (options.qos.empty()) options.qos = default_qos(accounts.chain(who));
  });
  if (options.qos.empty() && options.slurm) options.qos = kNormalQos;
  spec.options = std::move(options);
  return spec;
}

// Why the job's time limit is too long for the queue, or nothing.
CodedText time_refusal(const Queue& queue, const JobSpec& spec) {
  if (queue.max_time_s == 0 || spec.time_limit_s <= queue.max_time_s) return {};
  return code::kTimeOverQueueLimit(queue.name, queue.max_time_s, spec.time_limit_s);
}

// The controllers refuse the same, so the policy does not expect it.
void check_bounds(const JobSpec& spec) {
  constexpr size_t kMostHosts = 10'000, kMostTextBytes = 4096, kShownBytes = 60;
  const JobOptions& options = spec.options.get();
  if (spec.step) throw BadRequest(code::kTrialJobIsStep());
  if (spec.nodes > kMostHosts)
    throw BadRequest(code::kTooManyHostsRequested(kMostHosts, spec.nodes));
  for (const std::string* const text : {&options.wanted_hosts, &options.refused_hosts}) {
    if (text->size() > kMostTextBytes ||
        !is_cheap_to_search(HostNames::parse(*text).value_or(HostNames())))
      throw BadRequest(code::kHostListTooComplex(text->substr(0, kShownBytes), kMaxHostSearchWork));
  }
  const HostNames wanted = HostNames::parse(options.wanted_hosts).value_or(HostNames());
  if (wanted.expansion_work(kMostHosts + 1) > kMaxVisitsPerName * kMostHosts)
    throw BadRequest(code::kHostListTooRepetitive(options.wanted_hosts.substr(0, kShownBytes)));
  if (const size_t count = wanted.expand(kMostHosts + 1).size(); count > kMostHosts)
    throw BadRequest(code::kTooManyHostsRequested(kMostHosts, count));
  if (const auto choice = HostChoice::of(spec, Queue()); !choice.ok())
    throw BadRequest(code::kTrialJobHasInvalidHosts(std::string(choice.status().message())));
}

}  // namespace

// The controllers would remove a queue whose time limit is too short from a job with several.
JobSpec read_trial_job(const View& view, const std::string& text) {
  JobSpec spec = read_submission(parse_request(text.c_str()));
  fit::count_hosts_of_parts(&spec);
  check_bounds(spec);
  if (const CodedText why = fit::check_parts(spec); !why.empty()) throw BadRequest(why);
  split_queues(&spec);
  const auto find = [&view](const std::string& name) { return &queue_named(view, name); };
  if (fit::has_part_queues(spec)) {
    fit::settle_part_queues(find, &spec);  // `find` throws instead of returning null
    for (const JobSpec& part : fit::parts_of(spec))
      if (const CodedText why = time_refusal(*find(part.queue), spec); !why.empty())
        throw BadRequest(why);
  }
  std::vector<std::string> kept;
  for (const std::string& name : spec.options->queues)
    if (time_refusal(*find(name), spec).empty()) kept.push_back(name);
  if (!kept.empty())
    set_queues(kept, &spec);
  else if (!spec.options->queues.empty())
    throw BadRequest(time_refusal(*find(spec.queue), spec));
  return with_defaults(view, std::move(spec));
}

void check_admission(const View& view, const JobRecord& job) {
  if (job.key.terms && !job.key.terms->reservation.empty() && view.reservation(job.key) == nullptr)
    throw BadRequest(code::kJobReservationNotFound(job.key.terms->reservation));
  std::vector<CodedText> refusals;
  job.each_key([&](const ClassKey& key) { refusals.push_back(admission_refusal(view, key)); });
  if (std::none_of(refusals.begin(), refusals.end(), std::mem_fn(&CodedText::empty)))
    throw BadRequest(refusals.front());
}

}  // namespace xce::sched
