#include "scheduler/pipeline/trial_job.h"

#include "model/codes/bounded_work.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"
#include "model/fit/parts.h"
#include "model/json/trial_job.h"
#include "model/types/host_list_bounds.h"
#include "scheduler/pipeline/calendar_time.h"

namespace xce::sched {
namespace {

const Queue& queue_named(const View& view, const std::string& name) {
  for (const auto& [id, record] : view.queues())
    if (name.empty() ? record.queue.is_default : record.queue.name == name) return record.queue;
  throw BadRequest(code::kTrialQueueUnknown(name));
}

// A primary with a submit filter also passes on jobs that it would refuse. The policy does not
// expect these.
void check_bounds(const JobSpec& spec) {
  constexpr size_t kMostHosts = 10'000, kMostTextBytes = 4096, kShownBytes = 60;
  const JobOptions& options = spec.options.get();
  if (spec.step) throw BadRequest(code::kTrialJobIsStep());
  if (spec.nodes > kMostHosts)
    throw BadRequest(code::kTooManyHostsRequested(kMostHosts, spec.nodes));
  for (const std::string* const text : {&options.wanted_hosts, &options.refused_hosts}) {
    if (text->size() > kMostTextBytes)
      throw BadRequest(code::kFieldTooLong("host list", kMostTextBytes));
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

Job read_trial_job(const View& view, const std::string& text) {
  JsonRequest question = parse_request(text.c_str());
  for (const char* const key : {"compatibility", "kept_meanings"})  // from a primary of 0.7
    if (question.is_object()) question.erase(key);
  Job job;
  JobSpec& spec = job.spec = read_submission(question);
  fit::count_hosts_of_parts(&spec);
  check_bounds(spec);
  if (const CodedText why = fit::check_parts(spec); !why.empty()) throw BadRequest(why);
  // The view may not have a new queue yet.
  spec.queue = queue_named(view, spec.queue).name;
  for (const std::string& name : spec.options->queues) queue_named(view, name);
  for (const std::string& name : fit::queues_of_parts(spec)) queue_named(view, name);
  begin_by_calendar(&job);
  return job;
}

}  // namespace xce::sched
