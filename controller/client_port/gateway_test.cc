// The gateway with TLS: more handshakes at once than it does in a turn, and memory that people's
// connections and their answers hold.
#include "controller/client_port/gateway.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/unique_fd.h"
#include "common/net/exchange.h"
#include "controller/client_port/descriptors.h"
#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "model/tls/pki.h"
#include "model/tls/testing/raw_tls_client.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

class Dialler {
 public:
  Dialler(uint16_t port, std::shared_ptr<const net::TlsContext> context)
      : tls_(std::move(context), net::TlsSession::Side::kClient),
        fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
    flush();
  }
  ~Dialler() { close(fd_); }
  void finish() {  // the handshake
    for (int i = 0; i < 100 && !tls_.established(); ++i) {
      pollfd ready{fd_, POLLIN, 0};
      char buffer[16384];
      if (poll(&ready, 1, 5000) != 1) return;
      const ssize_t n = read(fd_, buffer, sizeof buffer);
      std::string plain;
      if (n <= 0 || !tls_.feed({buffer, static_cast<size_t>(n)}, &plain).ok()) return;
      flush();
    }
  }
  // Sends a long record byte by byte; whether the other side ends the connection meanwhile.
  bool dribble() {
    const std::string record = std::string("\x17\x03\x03\x3f\x01") + std::string(300, 'x');
    return std::any_of(record.begin(), record.end(), [&](char byte) {
      pollfd ended{fd_, POLLRDHUP, 0};
      return send(fd_, &byte, 1, MSG_NOSIGNAL) < 0 || poll(&ended, 1, 10) == 1;
    });
  }
  void give_up() { shutdown(fd_, SHUT_WR); }
  bool established() const { return tls_.established(); }

 private:
  void flush() {
    const std::string out = tls_.take_output();
    EXPECT_EQ(send(fd_, out.data(), out.size(), MSG_NOSIGNAL), static_cast<ssize_t>(out.size()));
  }
  net::TlsSession tls_;
  const int fd_;
};

TEST(Gateway, HandshakesThatArePutOffAreDoneAllTheSame) {
  std::string dir = ::testing::TempDir() + "/gateway.XXXXXX";
  ASSERT_NE(mkdtemp(dir.data()), nullptr);
  ASSERT_TRUE(net::pki_init(dir).ok());
  net::CertIdentity controller, user;
  controller.role = Role::kController;
  controller.name = "1";
  user.role = Role::kUser;
  user.name = "ann";
  auto credentials = net::TlsCredentials::load(*net::pki_issue(dir, controller));
  auto context = net::TlsContext::load(*net::pki_issue(dir, user));
  ASSERT_TRUE(credentials.ok() && context.ok());
  Gateway gateway(Limits{}, *credentials, [](std::vector<Inbound>) {});
  ASSERT_TRUE(gateway.listen("127.0.0.1", 0).ok());
  std::vector<std::unique_ptr<Dialler>> diallers;  // all are there before the first is looked at
  for (int i = 0; i < 60; ++i)
    diallers.push_back(std::make_unique<Dialler>(gateway.port(), *context));
  Dialler impatient(gateway.port(), *context);
  impatient.give_up();
  gateway.start();
  for (auto& dialler : diallers) dialler->finish();
  impatient.finish();
  EXPECT_FALSE(impatient.established()) << "no time is spent on a client that has left";
  for (auto& dialler : diallers) EXPECT_TRUE(dialler->established());
  EXPECT_TRUE(Dialler(gateway.port(), *context).dribble());
  gateway.stop();
  std::filesystem::remove_all(dir);
}

TEST(Gateway, ClosesTheConnectionAfterATlsCloseNotify) {
  std::string dir = ::testing::TempDir() + "/gateway.XXXXXX";
  ASSERT_NE(mkdtemp(dir.data()), nullptr);
  ASSERT_TRUE(net::pki_init(dir).ok());
  auto credentials = net::TlsCredentials::load(*net::pki_issue(dir, {Role::kController, "1"}));
  Limits limits;
  limits.preamble_ms = limits.hello_ms = 3600 * 1000;  // as after hello: no deadline closes it
  Gateway gateway(limits, *credentials, [](std::vector<Inbound>) {});
  ASSERT_TRUE(gateway.listen("127.0.0.1", 0).ok());
  gateway.start();

  const net::Deadline until = net::deadline_in(10000);
  const UniqueFd fd(net::dial("127.0.0.1:" + std::to_string(gateway.port()), until).value());
  net::RawTlsClient client(*net::pki_issue(dir, {Role::kUser, "ann"}));
  const auto flush = [&] {
    const std::string out = client.take_output();
    send(fd.get(), out.data(), out.size(), MSG_NOSIGNAL);
  };
  flush();
  bool established = false;
  while (!established && net::wait_ready(fd.get(), POLLIN, until)) {
    char buffer[16384];
    const ssize_t n = read(fd.get(), buffer, sizeof buffer);
    if (n <= 0) break;
    established = client.handshake({buffer, static_cast<size_t>(n)});
  }
  EXPECT_TRUE(established);
  client.write({net::kClientPreamble, net::kPreambleSize});
  client.close_notify();
  flush();
  EXPECT_TRUE(net::wait_ready(fd.get(), POLLRDHUP, until));
  gateway.stop();
  std::filesystem::remove_all(dir);
}

// Ten connections of one user that begin large requests and do not finish them.
TEST(Gateway, HalfRequestsOfOneUserAreBoundedTogether) {
  Limits limits;
  limits.user_bytes = 4 << 20;
  Harness harness({}, limits);
  TestClient bob(harness.port());
  ASSERT_EQ(bob.hello(Role::kUser, "", "bob", 1001), 0);
  std::vector<std::unique_ptr<TestClient>> anns;
  std::string whole;
  net::append_frame(std::string(2 << 20, 'x'), &whole);
  const std::string half = whole.substr(0, 1 << 20);
  for (int i = 0; i < 10; ++i) {
    anns.push_back(std::make_unique<TestClient>(harness.port()));
    ASSERT_EQ(anns.back()->hello(Role::kUser, "", "ann", 1000), 0);
    anns.back()->send_raw(half);
  }
  int closed = 0;
  for (auto& ann : anns) closed += ann->closed(1000) ? 1 : 0;
  EXPECT_EQ(closed, 6);
  EXPECT_EQ(bob.submit("bob's")->reply().getStatus(), 0);
}

// 100 hosts with 64 steps each. As srun does, a step keeps its connection unless that is crowded.
TEST(Gateway, ThousandsOfStepsLeaveHalfOfTheConnections) {
  ASSERT_GE(raise_descriptor_limit(), 4000U);
  const Limits limits;
  Harness harness({}, limits);
  std::vector<std::unique_ptr<TestClient>> kept;
  for (int i = 0; i < 100 * 64; ++i) {
    auto step = std::make_unique<TestClient>(harness.port());
    ASSERT_TRUE(step->send_preamble());
    const auto answer = step->call([i](wire::Request::Builder request) {
      auto hello = request.initOp().initHello();
      hello.setRole(wire::Role::USER);
      hello.setUser("user" + std::to_string(i % 10));  // within each one's requests per second
      hello.setUid(1000 + i % 10);
    });
    ASSERT_TRUE(answer != nullptr && answer->reply().getStatus() == 0) << i;
    if (!answer->reply().getBody().getHello().getCrowded()) kept.push_back(std::move(step));
  }
  EXPECT_FALSE(kept.empty());
  EXPECT_LE(kept.size(), limits.connections / 2);
  TestClient owner(harness.port());
  ASSERT_EQ(owner.hello(Role::kUser, "", "user0", 1000), 0);
  EXPECT_EQ(owner.submit("next")->reply().getStatus(), 0);
}

TEST(Gateway, AnswersAreCountedUntilTheyAreTaken) {
  std::promise<void> woken;
  Gateway gateway(Limits{}, nullptr, [&](std::vector<Inbound> some) {
    if (std::holds_alternative<Drained>(some.front())) woken.set_value();
  });
  Answer list;
  list.bytes = 9 << 20;
  gateway.post({list});
  EXPECT_TRUE(gateway.outbox()->full(8 << 20));
  gateway.start();
  EXPECT_EQ(woken.get_future().wait_for(std::chrono::seconds(5)), std::future_status::ready);
  EXPECT_EQ(gateway.outbox()->bytes.load(), 0);
  gateway.stop();
}

// A push that has been taken but not yet written keeps its estimate in the connection's flow.
TEST(Gateway, WorkersGetPushesInSeveralTurnsButBeforeTheirNextAnswers) {
  constexpr size_t kWorkers = PushBacklog::kConnectionsPerTurn + 10;
  std::vector<Request> hellos;  // the I/O thread's, until all_greeted
  std::promise<void> all_greeted;
  std::promise<size_t> unsent_after_one_turn;
  Gateway gateway(Limits{}, nullptr, [&](const std::vector<Inbound>& some) {
    for (const Inbound& one : some) {
      if (std::holds_alternative<Drained>(one)) {
        unsent_after_one_turn.set_value(std::count_if(
            hellos.begin(), hellos.end(), [](const Request& h) { return h.flow->bytes != 0; }));
      } else if (const auto* const hello = std::get_if<Request>(&one)) {
        hellos.push_back(*hello);
        if (hellos.size() == kWorkers) all_greeted.set_value();
      }
    }
  });
  ASSERT_TRUE(gateway.listen("127.0.0.1", 0).ok());
  gateway.start();
  std::map<std::string, std::unique_ptr<TestClient>> workers;
  for (size_t i = 0; i < kWorkers; ++i) {
    const std::string name = "h" + std::to_string(i);
    workers[name] = std::make_unique<TestClient>(gateway.port());
    ASSERT_TRUE(workers[name]->send_preamble());
    workers[name]->send([&](wire::Request::Builder request) {
      auto hello = request.initOp().initHello();
      hello.setRole(wire::Role::WORKER);
      hello.setName(name);
    });
  }
  all_greeted.get_future().wait();

  const auto batch = std::make_shared<const push::Batch>(push::Batch{1, true, {Wakeup{}}, 100});
  std::vector<Outgoing> outgoing;
  for (const Request& hello : hellos) {
    hello.flow->bytes += batch->estimated_bytes;
    outgoing.emplace_back(push::Delivery{batch, {hello.conn}});
  }
  Answer lease;
  lease.conn = hellos.back().conn;
  outgoing.emplace_back(lease);
  gateway.outbox()->blocked = true;  // so that a Drained marks the end of the turn
  gateway.post(std::move(outgoing));

  EXPECT_EQ(unsent_after_one_turn.get_future().get(), 9U);
  for (const auto& [name, worker] : workers) {
    const auto first = worker->receive();
    EXPECT_TRUE(first != nullptr && !first->is_reply()) << name;
  }
  EXPECT_NE(workers[hellos.back().who->name]->receive(), nullptr);
  gateway.stop();
}

// Each carries a request and an answer of 900 KiB. The state keeps equal scripts below 1 MiB once.
TEST(Gateway, IdleConnectionsKeepNoMemoryOfWhatTheyCarried) {
  Harness harness;
  const auto heap = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  const std::string script = "#!/bin/sh\n" + std::string(900 << 10, '#');
  const auto submit = [&](wire::Request::Builder request) {
    request.setOpSeq(1);
    auto spec = request.initOp().initJobSubmit();
    spec.setCpus(1);
    spec.setWorkDir("/");
    spec.setScript(
        capnp::Data::Reader(reinterpret_cast<const kj::byte*>(script.data()), script.size()));
  };
  std::vector<std::unique_ptr<TestClient>> anns;
  size_t before = 0;
  for (int i = 0; i < 20; ++i) {
    anns.push_back(std::make_unique<TestClient>(harness.port()));
    anns.back()->client_lo = static_cast<uint64_t>(i + 1);
    ASSERT_EQ(anns.back()->hello(Role::kUser, "", "ann", 1000), 0);
    const auto submitted = anns.back()->call(submit);
    ASSERT_TRUE(submitted != nullptr && submitted->reply().getStatus() == 0);
    const uint64_t id = submitted->reply().getBody().getSubmitted().getJobId();
    const auto read =
        anns.back()->call([&](wire::Request::Builder request) { request.initOp().setJobInfo(id); });
    ASSERT_TRUE(read != nullptr && read->reply().getStatus() == 0);
    if (i == 0) before = heap();
  }
  EXPECT_LT(heap(), before + 10 * script.size());
}

}  // namespace
}  // namespace xce::service::testing
