// The hostile user of the soak: an ordinary user with the ordinary protocol who sends what hurt
// once (docs/admin/security.md), and any other request that the schema has words for. He works and rests
// by turns, so that others' waits can be compared. I/O, a thread of his own.
#ifndef XCE_E2E_SOAK_MALLORY_H_
#define XCE_E2E_SOAK_MALLORY_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "controller/service/testing/test_client.h"
#include "e2e/framework/client.h"
#include "model/wire/testing/hostile.h"

namespace xce::e2e {

class Mallory {
 public:
  static constexpr char kName[] = "mallory";

  // ports: of the controllers, on this machine. tls: his certificate.
  Mallory(std::vector<uint16_t> ports, const ClientTls& tls, std::string work_dir, uint64_t seed);
  ~Mallory() { stop(); }

  void start();
  void stop();
  void work(bool on) { works_ = on; }
  bool works() const { return works_; }
  // Ends what he has left, by an administrator's client; a thousand records a call.
  static void kill_jobs(Client* administrator);
  size_t sent() const { return sent_; }
  size_t done() const { return done_; }  // of these: with success

 private:
  using Fill = std::function<void(wire::Request::Builder)>;

  void run();
  bool connect();
  bool call(const Fill& fill);
  void attack();
  void any_request(wire::Request::Builder request);

  const std::vector<uint16_t> ports_;
  const std::string work_dir_;
  std::shared_ptr<const net::TlsContext> tls_;
  wire::Hostile hostile_;
  std::unique_ptr<service::testing::TestClient> client_;
  uint64_t op_seq_ = 0, newest_ = 1;
  size_t port_ = 0;
  std::atomic<bool> works_{false}, stopping_{false};
  std::atomic<size_t> sent_{0}, done_{0};
  std::thread thread_;
};

}  // namespace xce::e2e

#endif  // XCE_E2E_SOAK_MALLORY_H_
