// xce serve: creates, updates, lists, scales and stops services.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/files/uploading.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/help.h"
#include "libxce/client/access.h"
#include "libxce/client/services.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr char kServeExamples[] =
    "  xce serve --name llm --replicas 2 --gpus 1 --ready /health -- ./server\n"
    "  xce serve --name web -- python3 -m http.server '$PORT'\n"
    "  xce serve list\n"
    "  xce serve show llm\n"
    "  xce serve scale llm 4\n"
    "  xce serve allow llm bob,eve\n"
    "  xce serve stop llm\n"
    "Each replica is a job with these options, and must serve HTTP on the port $PORT. To update a "
    "service, give the whole command again with the same --name. Its replicas are then replaced "
    "one at a time.";

struct ServeOptions {
  SubmitOptions job;
  UploadOptions upload;
  client::ServiceSettings service;
};

size_t ready_replicas(const ServiceRecord& service) {
  return std::count_if(service.replicas.begin(), service.replicas.end(),
                       [](const ServiceReplica& one) { return one.phase == ReplicaPhase::kReady; });
}

std::string service_state(const ServiceRecord& service) {
  if (service.stopping) return "stopping";
  for (const ServiceReplica& replica : service.replicas)
    if (replica.revision != service.revision) return "updating";
  if (ready_replicas(service) >= service.wanted) return service.wanted == 0 ? "idle" : "ready";
  return service.crashes > 1 ? "backing off" : "starting";
}

std::string service_note(const ServiceRecord& service) {
  if (!service.reason.empty()) return service.reason.text();
  for (const ServiceReplica& replica : service.replicas)
    if (is_waiting(replica.job_state) && !replica.job_reason.empty())
      return absl::StrCat("job ", replica.job, ": ", replica.job_reason);
  return "";
}

absl::StatusOr<int> list_services(const Context& context) {
  const auto row = [](const ServiceRecord& service) -> std::vector<Cell> {
    return {service.name,
            service.user,
            absl::StrCat(ready_replicas(service), "/", service.wanted),
            service_state(service),
            absl::StrCat(service.revision),
            service_note(service)};
  };
  return show_list<ServiceRecord>(context, "services", client::services,
                                  {{"NAME"},
                                   {"USER", Align::kLeft, 20},
                                   {"READY"},
                                   {"STATE"},
                                   {"REVISION"},
                                   {"WHY", Align::kLeft, 80}},
                                  row, "no services found", "WHY");
}

// An empty `user` is the caller.
absl::StatusOr<ServiceRecord> find_service(Session& session, std::string user,
                                           const std::string& name) {
  if (user.empty()) {
    const auto own_rights = [](xcecli_ctx_t ctx, AccessInfo* out) {
      return client::access_info(ctx, {}, out);
    };
    user = client::caller_name(session.read<AccessInfo>("", own_rights).value_or(AccessInfo()));
  }
  ASSIGN_OR_RETURN(const auto all, session.read<std::vector<ServiceRecord>>("cannot list services",
                                                                            client::services));
  for (const ServiceRecord& service : all)
    if (service.user == user && service.name == name) return service;
  return absl::NotFoundError(absl::StrCat("user ", printable(user), " has no service ",
                                          printable(name), " that you may see"));
}

std::string host_name_of(const ServiceRecord& service) { return service.label + ".localhost"; }

std::string replica_table(const ServiceRecord& service) {
  Table table({{"JOB"}, {"REVISION"}, {"STATE"}, {"HOST"}, {"PORT"}, {"WHY", Align::kLeft, 80}});
  for (const ServiceReplica& replica : service.replicas) {
    const bool waits = is_waiting(replica.job_state);
    table.add_row(
        {absl::StrCat(replica.job), absl::StrCat(replica.revision),
         waits ? "waiting" : kEnumNames<ReplicaPhase>.at(static_cast<size_t>(replica.phase)),
         replica.host, replica.port == 0 ? "" : absl::StrCat(replica.port),
         waits ? replica.job_reason : ""});
  }
  table.remove_if_empty("WHY");
  return table.render(terminal_width(), use_colour());
}

absl::StatusOr<int> show_service(const Context& context, const ServiceControl& which) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const ServiceRecord service, find_service(*session, which.user, which.name));
  if (context.json) {
    print_json(json_of(service));
    return kOk;
  }
  std::vector<std::string> callers = service.allowed_users;
  callers.insert(callers.begin(), service.user);
  Sheet sheet(absl::StrCat("Service ", service.name, ", revision ", service.revision));
  sheet.line("State", absl::StrCat(service_state(service), " (", ready_replicas(service), " of ",
                                   service.wanted, " ready)"));
  sheet.line("Last failure", printable(service.reason.text()));
  if (service.retry_ms > session->now_ms().value_or(0))
    sheet.line("Next start", local_time(service.retry_ms));
  if (service.restarts != 0) sheet.line("Restarts", absl::StrCat(service.restarts));
  sheet.line("Host name", host_name_of(service));
  sheet.line("Callers", printable(absl::StrJoin(callers, ", ")));
  sheet.line("Ready check", printable(service.ready_path));
  print(sheet.text());
  if (!service.replicas.empty()) print("\n" + replica_table(service));
  return kOk;
}

absl::StatusOr<int> run_serve(const Context& context, const ServeOptions& options) {
  if (context.tail.words.empty() && !options.job.has("--name")) return list_services(context);
  Submission job;
  RETURN_IF_ERROR(prepare(context, options.job, &job));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  RETURN_IF_ERROR(find_awaited(*session, &job));
  ASSIGN_OR_RETURN(JobSpec spec, job.spec());
  RETURN_IF_ERROR(upload_for_new_job(*session, options.upload, /*quiet=*/false, &spec));
  Result result;
  RETURN_IF_ERROR(
      session->write("cannot serve", client::service_definition(spec, options.service), &result)
          .status());
  const absl::StatusOr<ServiceRecord> service = find_service(*session, "", spec.name);
  if (context.json) {
    print_json(service.ok() ? json_of(*service)
                            : Json{{"name", spec.name}, {"revision", result.count}});
  } else if (result.count > 1) {
    print(absl::StrCat("Updating service ", spec.name, " to revision ", result.count, "\n"));
  } else {
    print(absl::StrCat("Created service ", spec.name,
                       service.ok() ? " with the host name " + host_name_of(*service) : "", "\n"));
  }
  return kOk;
}

absl::StatusOr<int> change_service(const Context& context, const ServiceControl& control) {
  const std::string name = printable(control.name);
  std::string done = "Stopping service " + name;
  if (control.action == ServiceAction::kScale)
    done = absl::StrCat("Scaling service ", name, " to ",
                        count_words(control.replicas, "replica", "replicas"));
  if (control.action == ServiceAction::kAllow)
    done = absl::StrCat("Service ", name, " can be called by its owner",
                        control.allowed_users.empty() ? " only" : " and ",
                        printable(absl::StrJoin(control.allowed_users, ", ")));
  return change_each(context, "services", {control.name}, /*quiet=*/false, [&](const std::string&) {
    return Change{control, "change service " + name, done};
  });
}

}  // namespace

void register_serve(Registry* registry) {
  auto [serve, options] = registry->add_with<ServeOptions>(
      "serve", "keep a server running behind a stable address", kServeExamples, run_serve);
  CLI::App* const group = serve.app;
  const auto add = [&](const char* name, const char* help, const char* example, auto run) {
    auto [command, control] = registry->add_with<ServiceControl>(name, help, example, run, group);
    add_parsed(command.app, "NAME", &control.name, parse_text, "the service", "")->required();
    add_parsed(command.app, "-u,--user", &control.user, parse_text,
               "owner of the service (default: you)", "NAME");
    return std::pair{command.app, &control};
  };
  registry->add("list", "list the services that you may call or change", "  xce serve list", group)
      .run = list_services;
  add("show", "show a service and its replicas", "  xce serve show llm", show_service);
  const auto [scale, scaled] =
      add("scale", "change the number of replicas", "  xce serve scale llm 4", change_service);
  scaled->action = ServiceAction::kScale;
  add_parsed(scale, "REPLICAS", &scaled->replicas, number<uint32_t>(0, UINT32_MAX),
             "0 keeps the service without any jobs", "")
      ->required();
  const auto [allow, allowed] = add(
      "allow", "set the users who may call a service",
      "  xce serve allow llm bob,eve\n  xce serve allow llm            only you", change_service);
  allowed->action = ServiceAction::kAllow;
  add_parsed(allow, "USERS", &allowed->allowed_users, parse_names,
             "users besides the owner, separated by commas", "");
  add("stop", "stop a service and remove it", "  xce serve stop llm", change_service)
      .second->action = ServiceAction::kStop;

  add_submit_options(group, &options.job);
  add_upload_options(group, &options.upload);
  client::ServiceSettings& service = options.service;
  add_parsed(group, "--replicas", &service.replicas, number<uint32_t>(1, UINT32_MAX),
             "number of replicas (default: unchanged, or 1)", "N");
  add_parsed(group, "--ready", &service.ready_path, parse_text,
             "path that a ready replica answers with success (default: it only has to listen)",
             "PATH");
  add_parsed(group, "--allow", &service.allowed_users, parse_names,
             "other users who may call the service (default: unchanged, or none)", "USERS");
  serve.takes_tail = true;
  use_job_help(group, "SCRIPT [ARGS...] | [OPTIONS] -- COMMAND [ARGS...] | SUBCOMMAND");
}

}  // namespace xce::cli
