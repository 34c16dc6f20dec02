// The commands of `xce`: how each registers itself, and what several of them do alike. Main thread.
#ifndef XCE_CLI_COMMANDS_H_
#define XCE_CLI_COMMANDS_H_

#include <CLI/CLI.hpp>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/session.h"
#include "frontend/session/terminal.h"
#include "common/base/status_macros.h"
#include "model/json/json.h"
#include "model/text/parse.h"
#include "model/text/table.h"

namespace xce::cli {

// Everything after the script of `xce submit script.sh a b` or after `--`: never options of ours.
struct Tail {
  bool after_dashes = false;
  std::vector<std::string> words;
};

struct Context {
  Connection connection;
  bool json = false;
  Tail tail;
};

// An exit code, or an error whose code becomes one (see exit_code.h).
using Run = std::function<absl::StatusOr<int>(const Context&)>;

struct Command {
  CLI::App* app = nullptr;
  Run run;
  bool takes_tail = false;  // a script or command with arguments follows its options
  // Own failures are at 120+code, so that a job's exit code can be told from them.
  std::function<bool()> own_codes = [] { return false; };
};

class Registry {
 public:
  explicit Registry(CLI::App* root) : root_(root) {}
  // A new command of `parent` (nullptr: of xce itself); examples are lines for its --help.
  Command& add(const std::string& name, const std::string& help, const std::string& examples,
               CLI::App* parent = nullptr);
  // The same for a command with options, which live as long as it does.
  template <typename Options, typename RunWith>
  std::pair<Command&, Options&> add_with(const std::string& name, const std::string& help,
                                         const std::string& examples, RunWith run,
                                         CLI::App* parent = nullptr) {
    const auto options = std::make_shared<Options>();
    Command& command = add(name, help, examples, parent);
    command.run = [options, run](const Context& context) { return run(context, *options); };
    return {command, *options};
  }
  std::list<Command>& commands() { return commands_; }
  CLI::App* root() { return root_; }

 private:
  CLI::App* root_;
  std::list<Command> commands_;
};

void register_submit(Registry* registry);        // submit
void register_run(Registry* registry);           // run
void register_alloc(Registry* registry);         // alloc
void register_serve(Registry* registry);         // serve, serve list show scale allow stop
void register_jobs(Registry* registry);          // jobs, job
void register_top(Registry* registry);           // top
void register_history(Registry* registry);       // history
void register_report(Registry* registry);        // report
void register_ledger(Registry* registry);        // ledger correct, ledger corrections
void register_wait(Registry* registry);          // wait
void register_why(Registry* registry);           // why
void register_logs(Registry* registry);          // logs
void register_cp(Registry* registry);            // cp
void register_control(Registry* registry);       // kill hold release suspend resume modify
void register_requeue(Registry* registry);       // requeue
void register_checkpoint(Registry* registry);    // checkpoint, progress
void register_queues(Registry* registry);        // queues, queue add modify ...
void register_reservations(Registry* registry);  // reservation create modify list delete
void register_limits(Registry* registry);        // limits, limits set reset
void register_policies(Registry* registry);      // account, qos, license
void register_config(Registry* registry);        // config export diff apply
void register_import(Registry* registry);        // import
void register_topology(Registry* registry);      // topology show import clear
void register_pools(Registry* registry);         // pools, pool add modify ...
void register_cluster(Registry* registry);       // hosts drain undrain host cluster
void register_members(Registry* registry, CLI::App* cluster);  // add remove replace backup
void register_host_weight(Registry* registry, CLI::App* host);
void register_slurm_release(Registry* registry, CLI::App* cluster);
void register_cluster_name(Registry* registry, CLI::App* cluster);
void register_pki(Registry* registry);                         // pki init, pki issue
void register_up(Registry* registry);                          // up
void register_down(Registry* registry);                        // down
void register_setup(Registry* registry);                       // setup
void register_doctor(Registry* registry);                      // doctor
void register_codes(Registry* registry);                       // codes
void register_token(Registry* registry, CLI::App* pki);        // pki token
void register_join(Registry* registry, CLI::App* pki);         // join, pki renew, pki serve
void register_login(Registry* registry);                       // login, logout
void register_ssh(Registry* registry);                         // ssh
void register_roles(Registry* registry, CLI::App* cluster);    // role, cluster privacy
void register_tokens(Registry* registry);                      // token list revoke
void register_audit(Registry* registry);                       // audit
void register_blocking(Registry* registry);                    // block, unblock

// The name of this process's user, or its uid if it has none.
std::string user_name();

// "2026-11-30 14:30:05", on this machine's clock and in its time zone.
std::string local_time(int64_t ms, const char* format = "%Y-%m-%d %H:%M:%S");
// Prints one JSON value and a line end; indented on a terminal.
void print_json(const Json& json);
// An option whose text `parse` turns into *to; what it says against the text is an error of usage.
template <typename To, typename Parse>
CLI::Option* add_parsed(CLI::App* app, const std::string& names, To* to, const Parse& parse,
                        const std::string& help, const std::string& type) {
  const std::string name = names.substr(names.rfind(',') + 1);
  const auto read = [name, to, parse](const std::string& text) {
    auto value = parse(text);
    if (!value.ok()) throw CLI::ValidationError(name, std::string(value.status().message()));
    *to = *std::move(value);
  };
  return app->add_option_function<std::string>(names, read, help)->type_name(type);
}
// For add_parsed: a whole number, a text that is not empty, names with commas.
template <typename Number>
std::function<absl::StatusOr<Number>(const std::string&)> number(int64_t min, int64_t max) {
  return [=](const std::string& text) -> absl::StatusOr<Number> {
    ASSIGN_OR_RETURN(const int64_t value, parse_number(text, min, max));
    return static_cast<Number>(value);
  };
}
absl::StatusOr<std::string> parse_text(const std::string& text);
absl::StatusOr<std::vector<std::string>> parse_names(const std::string& text);
// The jobs that a command is about, as its arguments.
CLI::Option* add_job_refs(CLI::App* app, std::vector<JobRef>* refs, const char* help);

// A change of one thing that has a name.
struct Change {
  Op op;
  std::string what;  // "drain n1"
  std::string done;  // "Drained n1", for the person
};
// Makes the changes, one after the other. After an error it goes on, and returns the last one.
// names: what they change; in JSON the list `key` of those that were changed.
absl::StatusOr<int> change_each(const Context& context, Session& session, const char* key,
                                const std::vector<std::string>& names, bool quiet,
                                const std::function<Change(const std::string& name)>& change);
absl::StatusOr<int> change_each(const Context& context, const char* key,
                                const std::vector<std::string>& names, bool quiet,
                                const std::function<Change(const std::string& name)>& change);

// Prints a list that the controllers hold: a table, or in JSON the list `key`. read: an operation
// of libxce/client/operations.h. optional_column: the title of one that is left out if empty.
template <typename T, typename Read, typename Row>
absl::StatusOr<int> show_list(const Context& context, const char* key, const Read& read,
                              std::vector<Column> columns, const Row& row, const char* none = "",
                              const char* optional_column = "") {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const std::vector<T> items,
                   session->read<std::vector<T>>(std::string("cannot list ") + key, read));
  if (context.json) {
    Json list = Json::array();
    for (const T& item : items) list.push_back(json_of(item));
    print_json(Json{{key, list}});
    return kOk;
  }
  Table table(std::move(columns));
  for (const T& item : items) table.add_row(row(item));
  if (*optional_column != '\0') table.remove_if_empty(optional_column);
  print(table.render(terminal_width(), use_colour()));
  if (items.empty() && *none != '\0') complain(none);
  return kOk;
}

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_H_
