// xce_test's commands: each is one libxce call and one line of answer, "ok ..." or "error
// E_XCE_...: ...". I/O; one thread.
//
// The harness of the failover specs: what it prints is what libxce returned, without the comforts
// of `xce`.
#ifndef XCE_CLI_REPL_REPL_H_
#define XCE_CLI_REPL_REPL_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "libxce/client/settings.h"

namespace xce::cli {

class Repl {
 public:
  // The peers are checked by the first command that needs them, or by `set masters`.
  explicit Repl(client::Settings settings) : settings_(std::move(settings)) {}
  ~Repl() { disconnect(); }
  Repl(const Repl&) = delete;
  Repl& operator=(const Repl&) = delete;

  struct Answer {
    bool ok = true;
    std::string text;  // without line end; "" for an empty line or a comment
    bool quit = false;
  };
  // Runs one line.
  Answer execute(const std::string& line);

 private:
  using Words = std::vector<std::string>;
  using Reply = absl::StatusOr<std::string>;  // an error's text begins with its name

  Reply run(const Words& words);
  // Calls op(ctx), connected. What it returned, >= 0, or an error.
  template <typename Op>
  absl::StatusOr<int> call(const Op& op);
  template <typename T, typename Read>
  absl::StatusOr<T> read(const Read& read);
  void disconnect();

  Reply set(const Words& words);
  Reply hello();
  Reply joblist(const Words& words);
  Reply jobinfo(const Words& words);
  Reply jobsub(const Words& words);
  Reply jobctrl(const Words& words);
  Reply clusterconf();

  client::Settings settings_;
  xcecli_ctx_t ctx_ = nullptr;
};

}  // namespace xce::cli

#endif  // XCE_CLI_REPL_REPL_H_
