// How daemons call the controllers: the interface of link.h over a real connection, and the context
// (xcecli_ctx_t) of that connection.
#ifndef XCE_LIBXCE_CLIENT_CONTEXT_LINK_H_
#define XCE_LIBXCE_CLIENT_CONTEXT_LINK_H_

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "libxce/client/link.h"
#include "libxce/client/reflector.h"
#include "libxce/client/settings.h"

namespace xce::client {

struct FreeContext {
  void operator()(xcecli_ctx_t ctx) const { xcecli_ctx_free(ctx); }
};
using ContextPtr = std::unique_ptr<xcecli_ctx, FreeContext>;

// The context of a daemon; logs each candidate. Null: *wrong says which setting cannot be used.
ContextPtr make_context(const Settings& settings, std::string* wrong);

class ContextLink : public Link {
 public:
  // The context stays its maker's.
  explicit ContextLink(xcecli_ctx_t ctx) : ctx_(ctx) {}

  // Takes ctx's reconnect, disconnect and push handlers for good: free it before the reflector.
  void attach(Reflector* reflector) override;
  void stop() override { xcecli_stop(ctx_); }
  void await_pushes() override;
  uint64_t generation() override { return xcecli_generation(ctx_); }
  int more_patience_ms() override;
  std::string current_master() override;
  std::string last_error() override;
  std::string last_trail() override;
  int64_t time_ms() override;
  void set_load(const HostLoad& load) override;

  int hello(xce_hello_t* out, int deadline_ms) override;
  void set_op_key(const std::string& key) override {
    xce_op_id_t id;
    if (xce_op_id_of_key(key.c_str(), &id) == 0) xcecli_set_op_id(ctx_, &id);
  }
  int write(const Op& op, Result* out) override { return client::write(ctx_, op, out); }
  int subscribe(Index from) override { return xcecli_subscribe(ctx_, from); }
  int unsubscribe() override { return xcecli_unsubscribe(ctx_); }
  int jobs(const JobFilter& filter, JobPage* out) override {
    return client::jobs(ctx_, filter, out);
  }
  int history(const JobFilter& filter, JobPage* out) override {
    return client::history(ctx_, filter, out);
  }
  int job(JobId id, JobPage* out) override { return client::job(ctx_, id, out); }
  int hosts(std::vector<Host>* out) override { return client::hosts(ctx_, out); }
  int queues(std::vector<Queue>* out) override { return client::queues(ctx_, out); }
  int reservations(std::vector<Reservation>* out) override {
    return client::reservations(ctx_, out);
  }
  int policies(std::vector<Policy>* out) override { return client::policies(ctx_, out); }
  int ledger(const LedgerQuery& query, LedgerPage* out) override {
    return client::ledger(ctx_, query, out);
  }
  int cluster_status(ClusterStatus* out) override { return client::cluster_status(ctx_, out); }
  int estimates(const EstimateList& all) override { return client::send_estimates(ctx_, all); }
  int answer_output(const OutputChunk& chunk) override {
    return client::answer_output(ctx_, chunk);
  }

 private:
  const xcecli_ctx_t ctx_;
  std::atomic<int64_t> ahead_ms_{0};  // the cluster's time, of the steady clock; 0: not known
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_CONTEXT_LINK_H_
