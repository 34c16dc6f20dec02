#include "e2e/soak/mallory.h"

#include <cstdio>
#include <functional>
#include <utility>

#include "e2e/framework/process.h"

namespace xce::e2e {
namespace {

using service::testing::TestClient;
using wire::Request;

constexpr int kAnswerMs = 3000;
constexpr uint32_t kUid = 4001;
constexpr size_t kMostBytes = 1'500'000;  // of a request; a harmless script is added
constexpr size_t kMostIds = 1000;
constexpr int kBurst = 200;  // requests without waiting for an answer

// What he has run does no harm to the machine of the soak.
void make_harmless(wire::JobSpec::Builder spec, const std::string& work_dir) {
  std::string script = "#!/bin/sh\nexit 0\n#";
  script.append(spec.getScript().size(), '#');
  spec.setScript(
      capnp::Data::Reader(reinterpret_cast<const kj::byte*>(script.data()), script.size()));
  spec.setWorkDir(work_dir);
  spec.setStdinPath("");
  spec.setStdoutPath("mallory.out");
  spec.setStderrPath("");
}

}  // namespace

Mallory::Mallory(std::vector<uint16_t> ports, const ClientTls& tls, std::string work_dir,
                 uint64_t seed)
    : ports_(std::move(ports)), work_dir_(std::move(work_dir)), hostile_(seed) {
  if (tls.ca.empty()) return;
  auto context = net::TlsContext::load({tls.ca, tls.cert, tls.key});
  if (context.ok())
    tls_ = *std::move(context);
  else
    fprintf(stderr, "mallory: %s\n", context.status().ToString().c_str());
}

void Mallory::start() {
  thread_ = std::thread([this] { run(); });
}

void Mallory::stop() {
  stopping_ = true;
  if (thread_.joinable()) thread_.join();
}

void Mallory::kill_jobs(Client* administrator) {
  std::vector<uint64_t> ids;
  for (const auto& [id, job] : administrator->jobs())
    if (job.user == kName && job.state < XCE_JOB_COMPLETED && ids.size() < kMostIds)
      ids.push_back(id);
  if (!ids.empty())
    xcecli_jobctrl(administrator->ctx(), ids.data(), ids.size(), XCE_JOBCTRL_KILL, 0, true);
}

void Mallory::run() {
  while (!stopping_) {
    if (works_ && (client_ != nullptr || connect())) attack();
    wait_until([this] { return stopping_.load(); }, milliseconds(works_ ? 10 : 50));
  }
}

// To the controller that says that it leads.
bool Mallory::connect() {
  client_ = std::make_unique<TestClient>(ports_[port_++ % ports_.size()]);
  if (tls_ != nullptr) client_->speak_tls(tls_);
  if (client_->connected() && client_->hello(Role::kUser, "", kName, kUid) == 0) return true;
  client_.reset();
  return false;
}

bool Mallory::call(const Fill& fill) {
  ++sent_;
  const auto answer = client_->call(
      [&](Request::Builder request) {
        request.setOpSeq(++op_seq_);
        request.setLowestUnanswered(op_seq_);
        fill(request);
      },
      kAnswerMs);
  if (answer == nullptr) {
    client_.reset();  // the primary has changed, or has had enough of him
    return false;
  }
  if (answer->reply().getStatus() != 0) return true;
  ++done_;
  if (!answer->reply().getBody().isSubmitted()) return true;
  newest_ = answer->reply().getBody().getSubmitted().getJobId();
  hostile_.know_job(newest_);
  return true;
}

void Mallory::any_request(Request::Builder request) {
  auto op = request.initOp();
  hostile_.fill(op, kMostBytes);
  if (op.isJobSubmit()) make_harmless(op.getJobSubmit(), work_dir_);
  if (op.isRunTask()) op.setNop();
}

void Mallory::attack() {
  const auto many = static_cast<unsigned>(1 + hostile_.upto(1000));
  switch (hostile_.upto(12)) {
    case 0:  // one array, named again and again
      call([&](Request::Builder request) {
        auto control = request.initOp().initJobCtrl();
        control.setAction(hostile_.upto(2) ? wire::JobAction::HOLD : wire::JobAction::RELEASE);
        control.setWholeArray(true);
        auto ids = control.initIds(many);
        for (unsigned i = 0; i < many; ++i) ids.set(i, newest_ - i % 2);
      });
      return;
    case 1:  // a large array that has much in common
      call([&](Request::Builder request) {
        auto spec = request.initOp().initJobSubmit();
        make_harmless(spec, work_dir_);
        spec.setHold(true);
        auto tasks = spec.initArray(many * 100);
        for (unsigned i = 0; i < tasks.size(); ++i) tasks.set(i, i);
        auto gres = spec.initGres(many);
        for (unsigned i = 0; i < many; ++i) {
          gres[i].setName("r" + std::to_string(i) + std::string(100, 'x'));
          gres[i].setCount(1);
        }
      });
      return;
    case 2:  // many reads at once
      for (int i = 0; i < kBurst; ++i, ++sent_)
        client_->send([&](Request::Builder request) {
          request.setStaleOk(true);
          request.initOp().initJobList().setFull(true);
        });
      call([](Request::Builder request) { request.initOp().setNop(); });
      return;
    case 3: {  // many clients, of one request each
      const uint64_t own = client_->client_lo;
      for (int i = 0; i < kBurst && client_ != nullptr; ++i) {
        ++client_->client_lo;
        call([&](Request::Builder request) {
          auto control = request.initOp().initJobCtrl();
          control.initIds(1).set(0, newest_);
        });
      }
      if (client_ != nullptr) client_->client_lo = own;
      return;
    }
    case 4:  // what he has is killed, so that he can go on
      call([&](Request::Builder request) {
        auto control = request.initOp().initJobCtrl();
        control.setWholeArray(true);
        const auto& known = hostile_.words().numbers["ids"];
        auto ids = control.initIds(static_cast<unsigned>(known.size()));
        for (unsigned i = 0; i < ids.size(); ++i) ids.set(i, known[i]);
      });
      return;
    case 5:  // half a frame, then nothing
      client_->send_raw(std::string(100 + many, '\x01'));
      client_.reset();
      return;
    default: call([this](Request::Builder request) { any_request(request); });
  }
}

}  // namespace xce::e2e
