// A context (xcecli_ctx_t): one client identity, one connection to the primary, many calls in
// flight. It composes requests and reads replies; where and when they are sent is the engine's
// business (engine.h), on the context's own thread (loop.h). Threads: any.
#ifndef XCE_LIBXCE_CLIENT_CONTEXT_H_
#define XCE_LIBXCE_CLIENT_CONTEXT_H_

#include <capnp/serialize.h>
#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <type_traits>
#include <vector>

#include "libxce/failover/loop.h"
#include "model/types/access.h"
#include "model/types/coded_text.h"
#include "model/types/host.h"
#include "common/net/digest.h"
#include "model/schema/client.capnp.h"
#include "xce/client.h"

namespace xce::files {
class OutputStreams;
}

namespace xce::client {

// The name of the user that this process runs as, or its number when it has no name. nullopt: the
// host's name services do not tell (within 5 s).
std::optional<std::string> effective_user();

// Of a message's canonical form, which is the same in every version that knows its fields; never 0.
template <typename Reader>
uint64_t canonical_hash(const Reader& from) {
  const auto words = capnp::canonicalize(from);
  const auto bytes = words.asBytes();
  return net::digest128({reinterpret_cast<const char*>(bytes.begin()), bytes.size()})[0] | 1;
}

// For whom an apiserver asks; see xcecli_act_for.
struct Person {
  std::string user;  // empty: nobody
  uint32_t uid = 0, gid = 0;
  bool administrator = false;
  bool without_roles = false;
  Bearer bearer = {};
};
inline constexpr size_t kMaxPersonName = 255;  // bytes

struct CallOptions {
  int deadline_ms = 0;  // 0: the context's
  Person person;
  std::optional<xce_op_id_t> op_id;  // of a write
};

// One operation, described: what to send and what to do with the answer.
struct Operation {
  Category category = Category::kRead;
  std::function<void(wire::Op::Builder)> encode;
  // Takes the answer of status 0; its value is the call's result. May throw kj::Exception. Empty:
  // 0.
  std::function<int(wire::Reply::Reader)> accept;
  std::string after;  // of a list: the name behind which it is to begin
  bool stale_ok = false;
  uint64_t hash = 0;  // tells writes under one operation id apart; 0: that of the message
  // Of a write; set by run() before it calls encode.
  std::optional<xce_op_id_t> chosen;  // its caller's own operation id
  uint64_t number = 0;                // that no other write of this client, or of that id, has
  // Results.
  bool maybe_applied = false;    // an earlier attempt of this write may have been applied
  xce_why_t why = XCE_WHY_NONE;  // of a refusal
  uint32_t refused_item = 0;     // of a refusal: which part of the request, from 1; 0: all of it
  CodedText failure;             // if the call has failed
  xce_submitted_t dup = {};  // of E_XCE_DUP_JOB: the job of that key; existing: of the same body
};

class Context {
 public:
  // tls: null for plain connections.
  Context(const xce_client_config_t& config, std::shared_ptr<net::TlsCredentials> tls);
  Context(const xce_client_config_t& config, const MakeDriver& make_driver);
  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  int start();  // the thread; 0, -EALREADY or what is wrong
  void stop();
  // Runs an operation; its result, with the details in *error.
  int run(Operation* op, const CallOptions& options, xce_error_t* error);

  int set_reconnect_handler(xcecli_reconnect_cb cb, void* arg);
  int set_disconnect_handler(xcecli_disconnect_cb cb, void* arg);
  // On the context's handler thread; null: none. It may throw what reading the event throws.
  using PushHandler = std::function<void(uint64_t revision, wire::Event::Reader event)>;
  void set_push_handler(PushHandler handler);
  void await_pushes();  // see Driver
  // On the thread that stops the context, once its calls are being ended; at its end, too.
  void set_stop_handler(std::function<void()> handler);
  // Runs a call of this context that goes by way of `other`: stopping this one stops both.
  int call_by(Context* other, const std::function<int()>& call);

  void set_load(const HostLoad& load);  // for later hellos

  uint64_t generation();
  int more_patience_ms();
  std::string current_master();
  std::string slurm_release();  // see HelloReply
  std::string cluster_name();   // the same
  uint32_t poll_ms();           // the same
  std::string stats_json();
  const uint64_t* client_id() const { return client_id_; }
  const char* name() const { return config_.name; }
  xce_host_role_t role() const { return config_.role; }
  const xce_client_config_t& config() const { return config_; }
  uint64_t uid() const { return uid_; }  // in this process: addresses are reused, this is not
  void put_hello(wire::Hello::Builder hello) const;  // who this client says it is

 private:
  template <typename Function>
  struct Handler {
    Function function = nullptr;
    void* arg = nullptr;
  };

  bool forked() const;
  Engine::Settings engine_settings();
  Driver::Callbacks callbacks();
  void encode(Operation* op, const CallOptions& options, capnp::MessageBuilder* message);
  std::shared_ptr<Loop::Call> new_call();
  int finish(Operation* op, const Loop::Call& call, xce_error_t* error);
  int take_answer(Operation* op, const Loop::Call& call);
  int fail(Operation* op, xce_error_t* error, int status, const CodedText& message = {});
  std::string own_frame(uint64_t seq) const;
  void on_push(const Words& words, absl::FunctionRef<bool()> is_interrupted);
  // In a child process the lock may be held for ever.
  template <typename Read>
  auto look(Read read) {
    std::invoke_result_t<Read, const Engine&> value{};
    if (!forked()) loop_->read_engine([&](const Engine& engine) { value = read(engine); });
    return value;
  }
  // What *member is now: the program's code runs without the lock.
  template <typename T>
  T handler(const T* member) {
    std::lock_guard<std::mutex> lock(mu_);
    return *member;
  }

  const xce_client_config_t config_;
  const uint64_t uid_;
  const pid_t pid_;
  uint64_t client_id_[2];
  std::string user_;
  std::atomic<uint64_t> calls_{0}, failures_{0}, next_number_{1};
  std::shared_mutex calling_;  // shared by the threads in run()

  mutable std::mutex load_mutex_;
  HostLoad load_;

  std::mutex mu_;  // guards what follows but loop_
  Handler<xcecli_reconnect_cb> reconnect_;
  Handler<xcecli_disconnect_cb> disconnect_;
  std::shared_ptr<const PushHandler> push_;  // null: none
  std::function<void()> on_stop_;
  bool stopped_ = false;
  std::set<Context*> called_by_;

  std::unique_ptr<Driver> loop_;
};

// This thread's newest error, which xcecli_last_error copies.
xce_error_t* last_error();
// Makes libxce's own refusal of a call that newest error. Returns `status`.
int refuse(int status, const CodedText& message);
// Keeps the code of that newest error, for last_failure().
void set_last_failure(const CodedText& failure);

}  // namespace xce::client

// A context as programs hold it: runs operations with what this thread has set for its calls, and
// keeps their errors for it.
struct xcecli_ctx final : public xce::client::Context {
  using Context::Context;
  int run(xce::client::Operation* op);
  int thread_deadline_ms() const;  // as set by xcecli_set_deadline()

  std::once_flag has_output_streams;
  std::shared_ptr<xce::files::OutputStreams> output_streams;  // see file_calls.h
};

#endif  // XCE_LIBXCE_CLIENT_CONTEXT_H_
