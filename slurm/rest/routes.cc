#include "slurm/rest/routes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/codes/coded_status.h"
#include "model/codes/site.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_request.h"
#include "slurm/rest/openapi.h"
#include "slurm/rest/update_fields.h"
#include "slurm/rest/writes.h"

namespace xce::slurm::rest {
namespace {

using json::Subject;

constexpr size_t kMaxParameters = 100;

// `flags` asks for hidden items and for details, and XCE always lists all.
constexpr char kListParameters[] = "update_time,flags";

constexpr Route kRoutes[] = {
    {"GET", "slurm", "ping", "get_ping", "List the controllers", Subject::kPings, get_ping},
    {"GET", "slurm", "diag", "get_diag", "Get the scheduler's statistics", Subject::kStatistics,
     get_diag},
    {"GET", "slurm", "licenses", "get_licenses", "List licenses", Subject::kLicenses, get_licenses},
    {"GET", "slurm", "shares", "get_shares", "List the shares and usage of accounts and users",
     Subject::kShares, get_shares, "accounts,users"},
    {"GET", "slurm", "jobs", "get_jobs", "List unfinished and recently finished jobs",
     Subject::kJobs, get_jobs, kListParameters},
    {"GET", "slurm", "jobs/state", "get_jobs_state", "List the states of jobs", Subject::kJobStates,
     get_job_states, "job_id"},
    {"POST", "slurm", "job/submit", "post_job_submit", "Submit a job", Subject::kSubmission,
     submit_job, "", "", /*is_strict=*/false, job_request_schema},
    {"GET", "slurm", "job/{job_id}", "get_job", "Get a job, or all tasks of an array",
     Subject::kJobs, get_jobs, kListParameters},
    {"DELETE", "slurm", "job/{job_id}", "delete_job", "Cancel or signal a job",
     Subject::kCancellation, cancel_job, "signal,flags"},
    {"POST", "slurm", "job/{job_id}", "post_job", "Change, hold or release a job",
     Subject::kJobUpdate, update_job, "", "", /*is_strict=*/true, job_update_schema},
    {"DELETE", "slurm", "jobs", "delete_jobs", "Cancel or signal the jobs that filters select",
     Subject::kCancellations, cancel_jobs,
     "account,flags,job_name,job_state,jobs,nodes,partition,qos,reservation,signal,user_id,"
     "user_name",
     "", /*is_strict=*/true},
    {"GET", "slurm", "nodes", "get_nodes", "List hosts", Subject::kNodes, get_nodes,
     kListParameters},
    {"GET", "slurm", "node/{node_name}", "get_node", "Get a host", Subject::kNodes, get_nodes,
     kListParameters},
    {"POST", "slurm", "node/{node_name}", "post_node", "Change a host's state", Subject::kNothing,
     update_node, "", "", /*is_strict=*/true, node_update_schema},
    {"GET", "slurm", "partitions", "get_partitions", "List queues", Subject::kPartitions,
     get_partitions, kListParameters},
    {"GET", "slurm", "partition/{partition_name}", "get_partition", "Get a queue",
     Subject::kPartitions, get_partitions, kListParameters},
    {"GET", "slurm", "reservations", "get_reservations", "List reservations",
     Subject::kReservations, get_reservations, "update_time"},
    {"GET", "slurm", "reservation/{reservation_name}", "get_reservation", "Get a reservation",
     Subject::kReservations, get_reservations, "update_time"},
    {"GET", "slurmdb", "ping", "get_ping", "List the controllers, which keep the records",
     Subject::kAccountingPings, get_accounting_ping},
    {"GET", "slurmdb", "jobs", "get_jobs", "List the jobs of a period, with their steps",
     Subject::kAccountedJobs, get_accounted_jobs,
     "account,cluster,disable_truncate_usage_time,disable_wait_for_result,end_time,job_name,node,"
     "partition,qos,reservation,show_duplicates,skip_steps,start_time,state,step,users,"
     "whole_hetjob",
     "association,constraints,disable_whole_hetjob,exit_code,groups,job_altered,job_started,reason,"
     "reservation_id,scheduled_by_backfill,scheduled_by_main,scheduled_on_submit,scheduler_unset,"
     "show_batch_script,show_job_environment,usage_time_as_submit_time,wckey,"
     "cpus_max,cpus_min,nodes_max,nodes_min,submit_time,timelimit_max,timelimit_min"},
    {"GET", "slurmdb", "job/{job_id}", "get_job", "Get a job with its steps",
     Subject::kAccountedJobs, get_accounted_jobs},
    {"GET", "slurmdb", "accounts", "get_accounts", "List accounts", Subject::kAccounts,
     get_accounts, "description,WithAssociations,with_assocs", "NoUsersAreCoords,UsersAreCoords"},
    {"GET", "slurmdb", "account/{account_name}", "get_account", "Get an account",
     Subject::kAccounts, get_accounts, "with_assocs"},
    {"GET", "slurmdb", "associations", "get_associations", "List accounts and users with limits",
     Subject::kAssociations, get_associations,
     "account,cluster,default_qos,parent_account,partition,qos,user",
     "id,Filter to only defaults,only_defaults,Exclude limits from parents,without_parent_limits"},
    {"GET", "slurmdb", "qos", "get_qos", "List QOS", Subject::kQos, get_qos, "description,name",
     "id,preempt_mode"},
    {"GET", "slurmdb", "qos/{qos}", "get_single_qos", "Get a QOS", Subject::kQos, get_qos},
    {"GET", "slurmdb", "users", "get_users", "List users", Subject::kUsers, get_users,
     "default_account,with_assocs", "admin_level,default_wckey"},
    {"GET", "slurmdb", "user/{name}", "get_user", "Get a user", Subject::kUsers, get_users,
     "with_assocs"},
    {"GET", "slurmdb", "clusters", "get_clusters", "List this cluster", Subject::kClusters,
     get_clusters, "update_time"},
    {"GET", "slurmdb", "tres", "get_tres", "List the resources that are counted",
     Subject::kResources, get_resources},
};

using Segments = std::vector<std::string>;

Segments segments_of(absl::string_view path) {
  return absl::StrSplit(path, '/', absl::SkipEmpty());
}

// `path` begins with the service and the version.
bool is_route_of(const Route& route, const std::string& method, const Segments& path) {
  const Segments pattern = segments_of(route.path);
  const auto fits = [](const std::string& part, const std::string& given) {
    return part[0] == '{' || part == given;
  };
  return method == route.method && path[0] == route.service &&
         std::equal(pattern.begin(), pattern.end(), path.begin() + 2, path.end(), fits);
}

bool is_among(const char* names, const std::string& name) {
  const Segments all = absl::StrSplit(names, ',', absl::SkipEmpty());
  return std::find(all.begin(), all.end(), name) != all.end();
}

absl::Status check_parameters(const Route& route, Call& call) {
  if (call.request.query.size() > kMaxParameters) {
    return call.reject(absl::StrCat("too many query parameters: the limit is ", kMaxParameters));
  }
  for (const auto& [name, value] : call.request.query) {
    if (is_among(route.parameters, name)) continue;
    if (!route.is_strict && !is_among(route.unsupported, name)) {
      call.warn(absl::StrCat("Ignoring unknown field \"", name, "\""), "#/" + name + "/");
    } else if (route.is_strict || value != "false") {
      return call.reject(absl::StrCat("the parameter ", name, " is not supported"));
    }
  }
  return absl::OkStatus();
}

json::Error error_of_status(int status) {
  switch (status) {
    case kForbidden: return access_denied();
    case kBadToken: return {1007, "Protocol authentication error"};
    case kBadGateway: return {1800, "Unable to contact slurm controller (connect failure)"};
    case kGatewayTimeout: return {5004, "Socket timed out on send/recv operation"};
    case kInternalError:
    case kUnavailable: return {-1, "Unspecified error"};
    default: return invalid_query();
  }
}

int http_status_of(const absl::Status& failure) {
  if (absl::IsPermissionDenied(failure)) return kForbidden;
  if (coded_text_of(failure).is(code::kOperationIdReused)) return kUnprocessable;
  const bool passes = absl::IsResourceExhausted(failure) || absl::IsCancelled(failure);
  return passes ? kUnavailable : kInternalError;
}

absl::StatusOr<json::Content> run_route(const Route& route, Call& call) {
  if (const int status = call.request.refusal_status; status != 0) {
    return call.refuse(status, error_of_status(status), call.request.refusal);
  }
  RETURN_IF_ERROR(check_parameters(route, call));
  return route.handler(call);
}

// Like Slurm's, it has an empty list where a success has one, except for an unknown host or queue.
Answer failure_answer(const Route& route, const absl::Status& failure, Call& call) {
  if (call.document.errors.empty()) {
    const int status = http_status_of(failure);
    call.refuse(status, error_of_status(status), std::string(failure.message())).IgnoreError();
  }
  if (call.request.in_doubt) {
    call.document.errors.back().description += "; an earlier attempt may have been applied";
  }
  const bool is_of_hosts =
      route.subject == Subject::kNodes || route.subject == Subject::kPartitions;
  const bool has_list =
      route.subject != Subject::kSubmission && !(is_of_hosts && !call.argument.empty());
  call.document.content = {has_list ? route.subject : Subject::kNothing};
  return {call.status, true, call.has_asked(), json::document_text(call.document)};
}

Answer success_answer(json::Content content, Call& call) {
  Answer out{call.status, true, call.has_asked()};
  const bool is_first = call.request.cursor.empty();
  if (call.status == kNotModified) return out;
  if (is_first && !call.has_more) {
    call.document.content = std::move(content);
    out.text = json::document_text(call.document);
    return out;
  }
  call.document.content.subject = content.subject;
  const json::DocumentEnds ends = json::document_ends(call.document);
  const char* const comma = call.cursor.has_items && !content.items.empty() ? "," : "";
  out.text =
      absl::StrCat(is_first ? ends.head : "", comma, content.items, call.has_more ? "" : ends.tail);
  call.cursor.has_items = call.cursor.has_items || !content.items.empty();
  if (call.has_more) out.cursor = call.cursor.text();
  return out;
}

}  // namespace

absl::Span<const Route> routes() { return kRoutes; }

Answer plain_answer(int status, std::string text) {
  return {status, false, false, std::move(text) + "\n"};
}

absl::StatusOr<Answer> answer(xcecli_ctx_t ctx, const Request& request) {
  const Segments path = segments_of(request.path);
  if (request.method == "GET" &&
      (path == segments_of("openapi") || path == segments_of("openapi/v3"))) {
    return Answer{kOk, true, false, openapi_text()};
  }
  const std::optional<int> version = path.size() > 2 ? json::find_version(path[1]) : std::nullopt;
  const Route* const route = std::find_if(
      std::begin(kRoutes), std::end(kRoutes),
      [&](const Route& one) { return version && is_route_of(one, request.method, path); });
  if (!version || route == std::end(kRoutes)) {
    return plain_answer(kNotFound, "No such operation. See /openapi/v3 for the available ones.");
  }
  Call call(ctx, request, *version);
  call.operation = absl::StrCat(route->service, "_", route->name);
  call.document.plugin = path[0] == "slurm" ? "slurmctld" : "slurmdbd";
  if (absl::EndsWith(route->path, "}")) call.argument = path.back();
  absl::StatusOr<json::Content> content = run_route(*route, call);
  if (content.ok()) return success_answer(*std::move(content), call);
  const absl::Status& failure = content.status();
  if (is_outage(failure)) return call.has_written ? absl::UnknownError(failure.message()) : failure;
  return failure_answer(*route, failure, call);
}

}  // namespace xce::slurm::rest
