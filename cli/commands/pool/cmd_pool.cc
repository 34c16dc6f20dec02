// xce pools, and xce pool add|modify|remove|show|stop|forget|adopt: hosts that start on demand.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/admin/host_maintenance.h"
#include "cli/commands/config/config_session.h"
#include "cli/commands/pool/pool_options.h"
#include "cli/commands/pool/pool_text.h"
#include "cli/commands/settings/add_settings.h"
#include "frontend/review/review.h"
#include "model/codes/coded_status.h"
#include "model/codes/pools.h"
#include "model/json/pools.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

absl::Status no_such_pool(const std::string& name) {
  return coded_status(absl::StatusCode::kNotFound, code::kPoolNotDefined(printable(name)));
}

// ---- showing

Json hosts_json(const std::vector<const Host*>& hosts) {
  Json list = Json::array();
  for (const Host* host : hosts) list.push_back(json_of(*host));
  return list;
}

// An empty name lists all pools.
absl::StatusOr<int> show_pools(const Context& context, const std::string& name) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(auto policies,
                   session->read<std::vector<Policy>>("cannot list pools", client::policies));
  ASSIGN_OR_RETURN(const auto hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  const auto is_other = [&name](const Policy& policy) {
    return policy.kind != PolicyKind::kPool || (!name.empty() && policy.pool->name != name);
  };
  policies.erase(std::remove_if(policies.begin(), policies.end(), is_other), policies.end());
  std::vector<Pool> pools(policies.size());
  std::transform(policies.begin(), policies.end(), pools.begin(),
                 [](const Policy& policy) { return policy.pool.get(); });
  if (name.empty()) {
    if (context.json) {
      print_json(Json{{"pools", pools_json(policies, hosts, now_ms)}});
    } else {
      print(pools_table(pools, hosts, now_ms).render(terminal_width(), use_colour()));
      if (pools.empty()) complain("there are no pools; see 'xce pool add --help'");
    }
  } else if (pools.empty()) {
    return no_such_pool(name);
  } else if (context.json) {
    const PoolHostLists found = hosts_of_pool(pools[0], hosts);
    print_json(Json{{"pool", pools_json(policies, hosts, now_ms)[0]},
                    {"hosts", hosts_json(found.members)},
                    {"outsiders", hosts_json(found.outsiders)}});
  } else {
    print(pool_details(pools[0], hosts, now_ms, terminal_width(), use_colour()));
  }
  return kOk;
}

// ---- the definition

struct PoolFlags {
  std::string name;
  GivenOptions given;
  bool quiet = false;
};

// `edit` gets the stored pool, or null. The write is conditional on the digest of all settings,
// because a pool's modify_index also changes with each of its hosts.
absl::StatusOr<int> store_pool(const Context& context, const PoolFlags& flags, const char* verb,
                               const char* done,
                               const std::function<absl::StatusOr<Pool>(const Pool*)>& edit) {
  constexpr int kMaxAttempts = 100;  // an attempt fails only if another change has succeeded
  const std::string what = absl::StrCat("cannot ", verb, " pool ", printable(flags.name));
  ASSIGN_OR_RETURN(const auto session, open_for_config(context));
  const SettingsReview review(*session, flags.quiet);
  for (int attempt = 1;; ++attempt) {
    const auto page = session->read<ConfigPage>(what, client::configuration);
    if (absl::IsPermissionDenied(page.status()))
      return coded_status(absl::StatusCode::kPermissionDenied, code::kPoolChangeDenied());
    RETURN_IF_ERROR(page.status());
    const std::vector<Pool>& pools = page->configuration.pools;
    const auto old = std::find_if(pools.begin(), pools.end(),
                                  [&flags](const Pool& one) { return one.name == flags.name; });
    ConfigChange change;
    change.base_digest = page->digest;
    ASSIGN_OR_RETURN(change.put.pools.emplace_back(), edit(old == pools.end() ? nullptr : &*old));
    const auto send = [&change](xcecli_ctx_t ctx) {
      uint32_t refused_item = 0;
      return client::change_configuration(ctx, change, &refused_item);
    };
    absl::Status status = session->call(what, send).status();
    if (status.ok()) break;
    if (!absl::IsAborted(status) || attempt == kMaxAttempts) return status;
  }
  if (context.json)
    print_json(Json{{"pools", std::vector{flags.name}}});
  else if (!flags.quiet)
    print(absl::StrCat(done, " pool ", flags.name, "\n"));
  review.report();
  return kOk;
}

absl::StatusOr<int> run_pool_add(const Context& context, const PoolFlags& flags) {
  ASSIGN_OR_RETURN(const Pool pool, new_pool(flags.name, flags.given));
  const auto add = [&pool](const Pool* old) -> absl::StatusOr<Pool> {
    if (old == nullptr) return pool;
    return absl::AlreadyExistsError(
        absl::StrCat("pool ", pool.name, " already exists; use 'modify' to change it"));
  };
  ASSIGN_OR_RETURN(const int code, store_pool(context, flags, "add", "Added", add));
  if (pool.memory_mb == 0 && !flags.quiet && !context.json) {
    complain(absl::StrCat("the pool starts no host for a job that asks for memory; set its hosts' ",
                          "memory with 'xce pool modify ", pool.name, " --mem SIZE'"));
  }
  return code;
}

absl::StatusOr<int> run_pool_modify(const Context& context, const PoolFlags& flags) {
  if (flags.given.empty())
    return absl::InvalidArgumentError("nothing to change; see 'xce pool modify --help'");
  return store_pool(context, flags, "modify", "Modified", [&flags](const Pool* old) {
    return old == nullptr ? no_such_pool(flags.name) : modified_pool(*old, flags.given);
  });
}

absl::StatusOr<int> run_pool_remove(const Context& context, const PoolFlags& flags) {
  return change_each(context, "pools", {flags.name}, flags.quiet, [](const std::string& name) {
    Pool pool;
    pool.name = name;
    Policy policy;
    policy.kind = PolicyKind::kPool;
    policy.pool = std::move(pool);
    return Change{PolicyControl{/*remove=*/true, policy}, "remove pool " + printable(name),
                  "Removed pool " + name};
  });
}

void add_pool_options(CLI::App* app, PoolFlags* flags, bool is_new) {
  add_settings<Pool>(app, &flags->given);
  const auto add_repeatable = [&](const char* name, const char* type, const char* help) {
    const auto take = [flags, name](const CLI::results_t& texts) {
      for (const std::string& text : texts) flags->given.push_back({name, text});
      return true;
    };
    app->add_option(name, take, help)->type_name(type)->take_all();
  };
  add_repeatable(
      "--set", "KEY=VALUE",
      "a setting of the provider; repeatable. All users can read it, so do not put secrets here");
  if (!is_new) add_repeatable("--unset", "KEY", "remove a setting of the provider; repeatable");
  app->get_option("--provider")->required(is_new);
  app->get_option("--cpus")->required(is_new);
}

void register_pool_definitions(Registry* registry, CLI::App* group) {
  const auto add_command = [&](const char* verb, const char* help, const char* examples, auto run) {
    auto [command, flags] = registry->add_with<PoolFlags>(verb, help, examples, run, group);
    command.app->add_option("NAME", flags.name, "name of the pool")->required();
    command.app->add_flag("--quiet", flags.quiet, "print nothing");
    return std::pair(command.app, &flags);
  };
  const auto [add, added] = add_command(
      "add", "add a pool (administrators only); --max defaults to the number of --hosts",
      "  xce pool add rack1 --provider scripts --hosts 'n[1-8]' --cpus 64 --mem 250G \\\n"
      "      --set resume_program=/etc/xce/on.sh --set suspend_program=/etc/xce/off.sh\n"
      "All users can read a pool's settings. See docs/admin/pools.md for details.",
      run_pool_add);
  add_pool_options(add, added, /*is_new=*/true);
  const auto [modify, modified] = add_command(
      "modify", "change only the given settings, and end a back-off (administrators only)",
      "  xce pool modify gpu --max 16 --idle 30m\n"
      "  xce pool modify gpu --unset subnet --idle default",
      run_pool_modify);
  add_pool_options(modify, modified, /*is_new=*/false);
  add_command("remove", "remove a pool that has no hosts (administrators only)",
              "  xce pool modify gpu --min 0 --max 0    and when its hosts have stopped:\n"
              "  xce pool remove gpu",
              run_pool_remove);
}

// ---- the hosts

struct InstanceFlags {
  std::string pool;
  std::vector<std::string> lists;
};

struct InstanceVerb {
  InstanceAction action;
  const char *name, *help, *examples;
  const char *done, *consequence;  // before and after the host's name
};
constexpr InstanceVerb kInstanceVerbs[] = {
    {InstanceAction::kDrain, "stop",
     "stop hosts of a pool once their jobs have ended (operators and administrators)",
     "  xce pool stop gpu-3", "Stopping ", " as soon as it has no jobs"},
    {InstanceAction::kForget, "forget",
     "remove stopping hosts without the provider's confirmation (administrators only)",
     "  xce pool forget gpu-3    first make sure that the instance is gone", "Forgot ", ""},
    {InstanceAction::kAdopt, "adopt",
     "hand running hosts over to the pool that has their names (administrators only)",
     "  xce pool adopt rack1 'n[1-8]'", "Adopted ", ": the pool stops it when it is idle"}};

absl::StatusOr<int> change_instances(const Context& context, const InstanceVerb& verb,
                                     const InstanceFlags& flags) {
  ASSIGN_OR_RETURN(const auto names, expand_host_lists(flags.lists));
  return change_each(context, "hosts", names, false, [&](const std::string& name) {
    return Change{PoolControl{0, {InstanceChange{verb.action, name, flags.pool}}},
                  absl::StrCat(verb.name, " ", printable(name)),
                  absl::StrCat(verb.done, printable(name), verb.consequence)};
  });
}

}  // namespace

void register_pools(Registry* registry) {
  registry
      ->add("pools", "list the pools, which start hosts on demand; 'xce pool show' has the details",
            "  xce pools")
      .run = [](const Context& context) { return show_pools(context, ""); };
  Command& group = registry->add(
      "pool", "manage pools: show, add, modify, remove, stop, forget, adopt",
      "  xce pool show gpu\n  xce pool modify gpu --max 16\nSee docs/admin/pools.md for details.");
  group.app->require_subcommand(1);
  auto [show, name] = registry->add_with<std::string>("show", "show a pool's settings and hosts",
                                                      "  xce pool show gpu", show_pools, group.app);
  show.app->add_option("NAME", name, "the pool (default: list all pools)");
  register_pool_definitions(registry, group.app);
  for (const InstanceVerb& verb : kInstanceVerbs) {
    const auto run = [&verb](const Context& context, const InstanceFlags& flags) {
      return change_instances(context, verb, flags);
    };
    auto [command, flags] =
        registry->add_with<InstanceFlags>(verb.name, verb.help, verb.examples, run, group.app);
    if (verb.action == InstanceAction::kAdopt)
      command.app->add_option("POOL", flags.pool, "name of the pool")->required();
    command.app->add_option("HOST", flags.lists, "hosts, or lists such as n[1-8]")->required();
  }
}

}  // namespace xce::cli
