// xcecli_json: the operations by name, with JSON in and out. A language binds this one function
// instead of every struct.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "common/base/utf8.h"
#include "common/calendar/time_text.h"
#include "libxce/client/access.h"
#include "libxce/client/corrections.h"
#include "libxce/client/file_calls.h"
#include "libxce/client/job_changes_json.h"
#include "libxce/client/json_mistakes.h"
#include "libxce/client/json_settings.h"
#include "libxce/client/listed_reservations.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "libxce/client/parse_submission.h"
#include "libxce/client/plan_json.h"
#include "libxce/client/report_json.h"
#include "libxce/client/services.h"
#include "libxce/client/site_reports_json.h"
#include "libxce/client/sorted_jobs.h"
#include "libxce/client/usage_report.h"
#include "libxce/client/why_json.h"
#include "libxce/client/workload_json.h"
#include "model/codes/cli.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/mistakes.h"
#include "model/json/access.h"
#include "model/json/array_description.h"
#include "model/json/json.h"
#include "model/json/pools.h"
#include "model/wire/redaction.h"
#include "submission/inheritance/inheritance.h"
#include "submission/native/options.h"

namespace xce::client {
namespace {

struct JsonCall {
  xcecli_ctx_t ctx;  // null: the request is only checked
  const JsonRequest request;
  Json answer = Json::object();
  std::string text = "";  // the answer, if the operation has written it out itself
};

// ---- reads --------------------------------------------------------------------------------------

template <typename T>
int list(JsonCall* call, const char* name, int (*ask)(xcecli_ctx_t, std::vector<T>*)) {
  read_nothing(call->request);
  if (call->ctx == nullptr) return 0;
  std::vector<T> items;
  if (const int rc = ask(call->ctx, &items); rc < 0) return rc;
  Json& rows = call->answer[name] = Json::array();
  for (const T& item : items) rows.push_back(json_of(item));
  return 0;
}

// Pools have their own list.
int policies_but_pools(xcecli_ctx_t ctx, std::vector<Policy>* out) {
  const int rc = policies(ctx, out);
  const auto is_pool = [](const Policy& policy) { return policy.kind == PolicyKind::kPool; };
  out->erase(std::remove_if(out->begin(), out->end(), is_pool), out->end());
  return rc;
}

int pool_list(JsonCall* call) {
  read_nothing(call->request);
  if (call->ctx == nullptr) return 0;
  std::vector<Policy> all_policies;
  std::vector<Host> all_hosts;
  int rc = policies(call->ctx, &all_policies);
  const auto has_hosts = [](const Policy& policy) { return policy.pool->status.hosts != 0; };
  if (rc >= 0 && std::any_of(all_policies.begin(), all_policies.end(), has_hosts))
    rc = hosts(call->ctx, &all_hosts);
  if (rc >= 0)
    call->answer["pools"] = pools_json(all_policies, all_hosts, absl::ToUnixMillis(absl::Now()));
  return rc;
}

int scheduler_plan(JsonCall* call) {
  read_nothing(call->request);
  return call->ctx == nullptr ? 0 : read_plan(call->ctx, &call->answer);
}

int why_job_waits(JsonCall* call) {
  const JobId id = read_id(call->request);
  return call->ctx == nullptr ? 0 : explain_job(call->ctx, id, &call->answer);
}

int limit_list(JsonCall* call) {
  const std::string user = read_user(call->request);
  if (call->ctx == nullptr) return 0;
  std::vector<LimitUse> items;
  if (const int rc = limits(call->ctx, user, &items); rc < 0) return rc;
  Json& rows = call->answer["limits"] = Json::array();
  for (const LimitUse& item : items) rows.push_back(json_of(item));
  return 0;
}

constexpr std::chrono::seconds kSortWithin{20};  // so that nobody keeps the controllers busy

using AskForJobs = int (*)(xcecli_ctx_t, const JobFilter&, JobPage*, bool);

// A page that would be too large has fewer rows. Any other mistake in the filter is found out by
// that, too.
int page_of(JsonCall* call, AskForJobs ask, JobQuery query, JobPage* page) {
  uint32_t& limit = query.filter.limit;
  int rc = ask(call->ctx, query.filter, page, query.stale_ok);
  while (rc == -E_XCE_INVALID && limit != 1) {
    limit = limit == 0 ? 256 : limit / 2;
    rc = ask(call->ctx, query.filter, page, query.stale_ok);
  }
  return rc;
}

// Takes a text that stands beside the filter out of the request.
std::string take_text(JsonRequest* from, const char* name) {
  const auto found = from->find(name);
  if (found == from->end()) return "";
  if (!found->is_string()) throw BadRequest(code::kInvalidJsonValue(name, "must be a string"));
  std::string text = *found;
  from->erase(found);
  return text;
}

int job_list(JsonCall* call, AskForJobs ask) {
  JsonRequest request = call->request;
  const Sorting sorting{take_text(&request, "sort"), take_text(&request, "page_token")};
  const JobQuery query = read_job_query(request);
  const ReadJobs read = [&](const JobFilter& filter, JobPage* out) {
    return call->ctx == nullptr ? 0 : page_of(call, ask, {filter, query.stale_ok}, out);
  };
  SortedPage sorted;
  JobPage& page = sorted.page;
  const bool by_id = sorting.by.empty() && sorting.token.empty();
  const int rc = by_id ? read(query.filter, &page)
                       : sorted_jobs(sorting, query.filter, kSortWithin, read, &sorted);
  if (rc < 0 || call->ctx == nullptr) return rc;
  if (!sorted.next.empty()) call->answer["next_page_token"] = sorted.next;
  call->answer["total"] = page.total;
  if (page.deleted_until_ms != 0) call->answer["deleted_until_ms"] = page.deleted_until_ms;
  call->answer["next_after_id"] = page.next_after_id;
  call->answer["revision"] = page.revision;
  call->text = "{\"jobs\":[";
  for (const Job& job : page.jobs) {
    if (&job != &page.jobs.front()) call->text += ',';
    append_json_text(job, query.filter.full, &call->text);
  }
  absl::StrAppend(&call->text, "],", json_text(call->answer).substr(1));
  return 0;
}

int job_info(JsonCall* call) {
  const JobId id = read_id(call->request);
  if (call->ctx == nullptr) return 0;
  JobPage page;
  if (const int rc = job(call->ctx, id, &page); rc < 0) return rc;
  if (page.jobs.empty()) return refuse(-E_XCE_NOENT, code::kNoSuchJob(id));
  call->answer = json_of(page.jobs[0], true);
  return 0;
}

int array_info(JsonCall* call) {
  JobQuery query;
  query.filter.array_id = read_id(call->request);
  if (call->ctx == nullptr) return 0;
  ArrayDescription array;
  do {
    JobPage page;
    if (const int rc = page_of(call, jobs, query, &page); rc < 0) return rc;
    for (const Job& task : page.jobs) array.add(task);
    query.filter.after_id = page.next_after_id;
  } while (query.filter.after_id != 0);
  if (array.empty()) return refuse(-E_XCE_NOENT, code::kNoSuchArray(query.filter.array_id));
  call->answer = array.json();
  return 0;
}

int job_output(JsonCall* call) {
  const auto request = read_json<OutputRequest>(call->request);
  if (call->ctx == nullptr) return 0;
  OutputChunk chunk;
  if (const int rc = output(call->ctx, request, &chunk); rc < 0) return rc;
  if (chunk.status != 0)
    return refuse(-std::abs(chunk.status),
                  chunk.message.empty() ? CodedText(xce_strerror(chunk.status)) : chunk.message);
  call->answer = json_of(chunk);
  return 0;
}

int cluster(JsonCall* call) {
  read_nothing(call->request);
  if (call->ctx == nullptr) return 0;
  ClusterStatus status;
  const int rc = cluster_status(call->ctx, &status);
  if (rc >= 0) call->answer = json_of(status);
  return rc;
}

int workload_sums(JsonCall* call) {
  read_nothing(call->request);
  if (call->ctx == nullptr) return 0;
  WorkloadPage sums;
  std::vector<Host> all_hosts;
  std::vector<Queue> all_queues;
  std::vector<Policy> all_policies;
  int rc = workload(call->ctx, &sums);
  if (rc >= 0) rc = hosts(call->ctx, &all_hosts);
  if (rc >= 0) rc = queues(call->ctx, &all_queues);
  if (rc >= 0) rc = policies(call->ctx, &all_policies);
  if (rc < 0) return rc;
  call->answer = workload_json(sums, all_hosts, all_queues);
  call->answer["pools"] =
      pools_json(all_policies, all_hosts, absl::ToUnixMillis(absl::Now()), PoolHosts::kCounted);
  return rc;
}

int report_usage(JsonCall* call) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  const ReportRequest request = read_report_request(call->request, now_ms);
  if (call->ctx == nullptr) return 0;
  report::Report usage;
  const int rc = usage_report(call->ctx, request.query, now_ms, &usage);
  if (rc >= 0) call->answer = report_json(usage, request.csv);
  return rc;
}

int report_site(JsonCall* call, const report::Topic& topic) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  bool csv = false;
  const report::SiteQuery query = read_site_report_request(topic, call->request, now_ms, &csv);
  if (call->ctx == nullptr) return 0;
  report::SiteReport site;
  const int rc = site_report(call->ctx, query, now_ms, &site);
  if (rc >= 0) call->answer = site_report_json(site, csv);
  return rc;
}

int list_host_periods(JsonCall* call) {
  bool csv = false;
  const HostHistoryQuery query =
      read_host_history_request(call->request, absl::ToUnixMillis(absl::Now()), &csv);
  if (call->ctx == nullptr) return 0;
  HostHistory found;
  const int rc = host_history(call->ctx, query, &found);
  if (rc >= 0) call->answer = host_history_json(found, csv);
  return rc;
}

int correction_list(JsonCall* call) {
  const CorrectionFilter filter = read_correction_filter(call->request);
  if (call->ctx == nullptr) return 0;
  std::vector<LedgerCorrection> list;
  const int rc = corrections(call->ctx, filter, &list);
  if (rc >= 0) call->answer = corrections_json(list);
  return rc;
}

int access_rights(JsonCall* call) {
  const auto token = read_json<ApiToken>(call->request);
  if (call->ctx == nullptr) return 0;
  AccessInfo info;
  const int rc = access_info(call->ctx, token, &info);
  if (rc >= 0) call->answer = access_json(info);
  return rc;
}

int token_list(JsonCall* call) {
  const std::string user = read_user(call->request);
  if (call->ctx == nullptr) return 0;
  std::vector<ApiToken> list;
  if (const int rc = tokens(call->ctx, user, &list); rc < 0) return rc;
  Json& rows = call->answer["tokens"] = Json::array();
  for (const ApiToken& token : list) rows.push_back(json_of(token));
  return 0;
}

int audit_denial(JsonCall* call) {
  AuditDenial denial;
  read_texts(call->request, {{"what", &denial.what}, {"why", &denial.why}});
  return call->ctx == nullptr ? 0 : report_denial(call->ctx, denial);
}

int parse_time(JsonCall* call) {
  constexpr size_t kMaxQuotedBytes = 64;
  std::string text;
  read_texts(call->request, {{"text", &text}});
  const auto time_ms = parse_time_ms(text, absl::ToUnixMillis(absl::Now()), kUtcZone);
  if (!time_ms) throw BadRequest(code::kInvalidReportTime(text.substr(0, kMaxQuotedBytes)));
  // In a filter, 0 would mean no bound.
  const absl::Time time = absl::FromUnixMillis(std::max<int64_t>(*time_ms, 1));
  call->answer["time"] = absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", time, absl::UTCTimeZone());
  return 0;
}

// ---- writes -------------------------------------------------------------------------------------

void add_notice(const CodedText& notice, Json* answer) {
  if (notice.empty()) return;
  Json coded = Json::object();
  write_code("reason", notice, &coded);
  (*answer)["notices"].push_back(notice.text());
  (*answer)["notice_codes"].push_back(std::move(coded));
}

void add_mistakes(const std::vector<std::string>& mistakes, Json* answer) {
  for (const std::string& mistake : mistakes) add_notice(code::kLikelyMistake(mistake), answer);
}

// The fields that a job would inherit from this process. JSON can carry only UTF-8.
int inheritance(JsonCall* call) {
  const absl::StatusOr<Inheritance> own = own_inheritance();
  if (!own.ok()) return refuse(-EINVAL, coded_text_of(own.status()));
  if (!utf8::is_valid(own->directory))
    return refuse(-EINVAL, code::kCurrentDirectoryGone("its name is not in UTF-8"));
  JobSpec spec;
  inherit_umask_and_limits(*own, &spec);
  call->answer = {{"work_dir", own->directory},
                  {"env", Json::array()},
                  {"umask", absl::StrFormat("%03o", own->umask)},
                  {"resource_limits", spec.options->resource_limits}};
  for (const std::string& entry : own->environment) {
    if (!utf8::is_valid(entry))
      return refuse(-EILSEQ,
                    code::kVariableNotUtf8(absl::CHexEscape(entry.substr(0, entry.find('=')))));
    call->answer["env"].push_back(entry);
  }
  return 0;
}

int submit(JsonCall* call) {
  JobSpec spec = read_job_to_submit(call->request);
  // Defaults differ between releases, but a repeated request must have the same hash in all.
  spec.body_hash = body_hash(spec);
  if (call->request.value("create_output_dirs", JsonRequest()).is_null())
    cli::create_output_dirs(&spec);
  if (call->ctx == nullptr) {
    call->answer = json_of(spec);
    return 0;
  }
  Result result;
  const int rc = write(call->ctx, spec, &result);
  Submitted made{result.job, result.count, result.existing};
  if (rc == -E_XCE_DUP_JOB && last_error()->same_body) {  // the same submission again
    made = {last_error()->job, 1, true};
    *last_error() = {};
  } else if (rc < 0) {
    return rc;
  }
  const bool array = !spec.array.empty();
  if (array) made.count = static_cast<uint32_t>(spec.array.size());
  call->answer = json_of(made, array || (spec.step != nullptr && made.count > 1));
  add_notice(result.message, &call->answer);
  return 0;
}

// The fields of a submission, with "replicas", "ready_path" and "allowed_users".
int submit_service(JsonCall* call) {
  JsonRequest job = call->request, own = JsonRequest::object();
  for (const char* key : {"replicas", "allowed_users"}) {
    if (job.contains(key)) own[key] = job[key];
    job.erase(key);
  }
  const auto counts = read_json<ServiceControl>(own);
  if (counts.replicas == 0 && own.contains("replicas") && !own["replicas"].is_null())
    throw BadRequest(code::kInvalidJsonValue("replicas", "must be at least 1"));
  ServiceSettings settings{counts.replicas, take_text(&job, "ready_path"), counts.allowed_users};
  JobSpec spec = read_job_to_submit(job);
  if (job.value("create_output_dirs", JsonRequest()).is_null()) cli::create_output_dirs(&spec);
  if (call->ctx == nullptr) return 0;
  Result result;
  const int rc = write(call->ctx, service_definition(spec, std::move(settings)), &result);
  if (rc < 0) return rc;
  call->answer = {{"name", spec.name}, {"revision", result.count}};
  add_notice(result.message, &call->answer);
  return 0;
}

int dry_run(JsonCall* call) {
  const JobSpec spec = read_job_to_submit(call->request);
  if (call->ctx == nullptr) return 0;
  return std::min(explain_submission(call->ctx, spec, &call->answer), 0);
}

int change(JsonCall* call, const Op& op) {
  if (call->ctx == nullptr) return 0;
  Result result;
  const int rc = write(call->ctx, op, &result);
  if (rc < 0) return rc;
  call->answer["changed"] = rc;
  // A control succeeds if any of its jobs accepts it. The message describes the others.
  add_notice(result.message, &call->answer);
  if (rc != 0 || !std::holds_alternative<JobControl>(op))
    add_mistakes(warnings_about_write(call->ctx, op), &call->answer);
  return rc;
}

int job_change(JsonCall* call, bool is_dry_run) {
  ChangeAnswer made;
  const int rc = change_jobs_json(call->ctx, call->request, is_dry_run, &made);
  call->answer = std::move(made.json);
  for (const CodedText& notice : made.notices) add_notice(notice, &call->answer);
  if (made.applied) add_mistakes(warnings_about_write(call->ctx, *made.applied), &call->answer);
  return rc;
}

int member_control(JsonCall* call) {
  const auto control = read_json<MemberControl>(call->request);
  return call->ctx == nullptr ? 0 : change_members(call->ctx, control);
}

const struct {
  const char* name;
  int (*run)(JsonCall*);
} kOperations[] = {
    {"joblist", [](JsonCall* c) { return job_list(c, jobs); }},
    {"jobhist", [](JsonCall* c) { return job_list(c, history); }},
    {"jobinfo", job_info},
    {"arrayinfo", array_info},
    {"joblog", job_output},
    {"joboutput", [](JsonCall* c) { return copy_output_json(c->ctx, c->request, &c->answer); }},
    {"login", [](JsonCall* c) { return login_json(c->request, &c->answer); }},
    {"upload", [](JsonCall* c) { return upload_json(c->ctx, c->request, &c->answer); }},
    {"workerlist", [](JsonCall* c) { return list(c, "hosts", hosts); }},
    {"queuelist", [](JsonCall* c) { return list(c, "queues", queues); }},
    {"reservationlist", [](JsonCall* c) { return list(c, "reservations", listed_reservations); }},
    {"policylist", [](JsonCall* c) { return list(c, "policies", policies_but_pools); }},
    {"poollist", pool_list},
    {"userlist", [](JsonCall* c) { return list(c, "users", users); }},
    {"reslist", [](JsonCall* c) { return list(c, "resources", resources); }},
    {"limitlist", limit_list},
    {"report", report_usage},
    {"utilization", [](JsonCall* c) { return report_site(c, report::utilization_topic()); }},
    {"efficiency", [](JsonCall* c) { return report_site(c, report::efficiency_topic()); }},
    {"failures", [](JsonCall* c) { return report_site(c, report::failures_topic()); }},
    {"hosthistory", list_host_periods},
    {"correctionlist", correction_list},
    {"plan", scheduler_plan},
    {"why", why_job_waits},
    {"dryrun", dry_run},
    {"clusterstatus", cluster},
    {"parse_submission",
     [](JsonCall* c) {
       c->answer = parse_submission(c->request, cluster_name(c->ctx));
       return 0;
     }},
    {"parse_time", parse_time},
    {"workload", workload_sums},
    {"inheritance", inheritance},
    {"jobsub", submit},
    {"jobctrl", [](JsonCall* c) { return change(c, read_json<JobControl>(c->request)); }},
    {"jobmodify", [](JsonCall* c) { return change(c, read_job_change(c->request)); }},
    {"jobchange", [](JsonCall* c) { return job_change(c, false); }},
    {"jobchange_dryrun", [](JsonCall* c) { return job_change(c, true); }},
    {"queuectrl",
     [](JsonCall* c) { return change(c, read_queue_control(settled_queue(c->request))); }},
    {"hostctrl", [](JsonCall* c) { return change(c, read_json<HostControl>(c->request)); }},
    {"reservationctrl",
     [](JsonCall* c) {
       return change(c, read_reservation_control(settled_reservation(c->request)));
     }},
    {"policyctrl",
     [](JsonCall* c) { return change(c, read_policy_control(settled_policy(c->request))); }},
    {"poolctrl", [](JsonCall* c) { return change(c, read_pool_control(c->request)); }},
    {"limitctrl",
     [](JsonCall* c) { return change(c, read_limit_control(settled_limits(c->request))); }},
    {"ledgerctrl",
     [](JsonCall* c) {
       return change(c, read_correction(c->request, absl::ToUnixMillis(absl::Now())));
     }},
    {"access", access_rights},
    {"accessctrl", [](JsonCall* c) { return change(c, read_access_change(c->request)); }},
    {"weightctrl",
     [](JsonCall* c) {
       ConfigChange weights;
       weights.put.host_weights.push_back(read_json<HostWeight>(c->request));
       return change(c, std::move(weights));
     }},
    {"servicelist", [](JsonCall* c) { return list(c, "services", services); }},
    {"servicesub", submit_service},
    {"servicectrl", [](JsonCall* c) { return change(c, read_json<ServiceControl>(c->request)); }},
    {"tokenlist", token_list},
    {"tokenctrl", [](JsonCall* c) { return change(c, read_token_control(c->request)); }},
    {"auditdenial", audit_denial},
    {"memberctrl", member_control},
    {"schemas",
     [](JsonCall* c) {
       c->answer = json_schemas();
       return 0;
     }},
};

int give_text(const std::string& text, char** out) {
  *out = static_cast<char*>(std::malloc(text.size() + 1));
  if (*out == nullptr) return -ENOMEM;
  std::memcpy(*out, text.c_str(), text.size() + 1);
  return static_cast<int>(text.size());
}

int give(const Json& json, char** out) { return give_text(json_text(json), out); }

}  // namespace
}  // namespace xce::client

using namespace xce::client;  // NOLINT: the C ABI below is a thin skin over it

extern "C" {

int xcecli_json(xcecli_ctx_t ctx, const char* operation, const char* request, char** answer) {
  if (operation == nullptr || answer == nullptr) return -EINVAL;
  *answer = nullptr;
  for (const auto& [name, run] : kOperations) {
    if (std::strcmp(name, operation) != 0) continue;
    try {
      JsonCall call{ctx, xce::parse_request(request)};
      const int rc = run(&call);
      if (rc < 0) return rc;
      return call.text.empty() ? give(call.answer, answer) : give_text(call.text, answer);
    } catch (const xce::BadRequest& bad) {
      return refuse(-EINVAL, bad.reason());
    }
  }
  return refuse(-EINVAL, xce::code::kUnknownJsonOperation(operation));
}

int xce_event_json(const xce_event_t* event, char** out) {
  if (event == nullptr || out == nullptr) return -EINVAL;
  *out = nullptr;
  if (event->push == nullptr) return 0;
  const xce::Json json = xce::json_of(event->revision, *static_cast<const xce::Push*>(event->push));
  return json.is_null() ? 0 : give(json, out);
}

int xce_event_public_json(const xce_event_t* event, char** out) {
  if (event == nullptr || out == nullptr) return -EINVAL;
  *out = nullptr;
  const auto* const change = std::get_if<xce::Event>(static_cast<const xce::Push*>(event->push));
  const auto* const job = std::get_if<xce::Job>(change);
  if (job == nullptr || !xce::has_private_fields(*job)) return 0;
  xce::Job visible = *job;
  xce::remove_private_fields(&visible);
  return give(xce::json_of(event->revision, xce::Push(xce::Event(std::move(visible)))), out);
}

void xce_free_json(char* text) { std::free(text); }

}  // extern "C"
