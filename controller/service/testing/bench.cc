#include "controller/service/testing/bench.h"

#include <capnp/serialize.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/client_port/certificate.h"
#include "controller/client_port/wire.h"
#include "controller/history/record.h"
#include "controller/saved_state/saved_check.h"
#include "controller/saved_state/state_codec.h"
#include "common/net/frame.h"
#include "model/wire/codec.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

constexpr size_t kMaxMessage = 4096;  // for people

// A step is a branch, about a nanosecond.
constexpr uint64_t kStepsARequest = 5'000'000, kStepsAByte = 40;
constexpr int64_t kPeakARequest = 24 << 20, kPeakAByte = 16;
constexpr int64_t kKeptARequest = 32 << 10, kKeptAByte = 6;

std::vector<uint64_t> words(const std::string& bytes) {
  std::vector<uint64_t> out(bytes.size() / 8);
  std::memcpy(out.data(), bytes.data(), out.size() * 8);
  return out;
}

// A job as the history keeps it: a row, and its body. What is wrong with them, in words.
std::string kept_wrongly(const Job& job, const std::string& row, const std::string& body) {
  const auto read = history::read_if(row, {});
  const auto read_body = history::read_body(body);
  if (read.ok() && read->has_value() && (*read)->id == job.id && read_body.ok() &&
      (*read_body)->args == job.spec.body->args && (*read_body)->script == job.spec.body->script)
    return "";
  return absl::StrCat("job ", job.id, " cannot be read back from the history: ",
                      std::string(read.status().message()),
                      std::string(read_body.status().message()));
}

}  // namespace

// As store.cc does: one body of many rows is kept once.
size_t Bench::Rows::keep(const Job& job) {
  const std::string body = history::encode_body(1, *job.spec.body);
  const history::BodyHash hash = history::hash_of_body(body);
  const std::string row = history::encode_record(1, job, hash);
  if (const std::string wrong = kept_wrongly(job, row, body); !wrong.empty()) complaint = wrong;
  return row.size() + (bodies.insert(hash).second ? body.size() : 0);
}

void Bench::Rows::add(Index index, std::vector<Job> jobs) {
  for (const Job& job : jobs) bytes += keep(job);
  FakeArchive::add(index, std::move(jobs));
}

Bench::Bench()
    : service_(
          {},
          {[this] { return now_us(); },
           [this] { return static_cast<int64_t>(1'700'000'000'000 + now_us() / 1000); }},
          &state_, &replica_, [this](std::vector<Outgoing> out) { leave(std::move(out)); },
          &archive_) {
  replica_.later = [this](std::function<void()> job) { later_.push_back(std::move(job)); };
  archive_.later = replica_.later;
  replica_.on_keep_alive = [this] { end_silence(); };
  replica_.apply = [this](Index index, std::string_view entry) { apply(index, entry); };
  service_.role_changed(replica_.view);
  pass(0);  // commits the first entry
}

ConnId Bench::connect(Role role, const std::string& name, const std::string& user, uint32_t uid,
                      const std::vector<std::string>& features) {
  const ConnId id = conns_.size() + 1;
  auto who = std::make_shared<Identity>();
  who->role = role;
  who->name = name;
  who->user = user;
  who->uid = who->gid = uid;
  conns_[id] = {std::move(who), std::make_shared<push::Flow>(), {7, id}, 0, 0};
  call(id, [&](wire::Request::Builder request) {
    auto hello = request.initOp().initHello();
    hello.setRole(static_cast<wire::Role>(role));
    hello.setName(name);
    hello.setUser(user);
    hello.setUid(uid);
  });
  if (role == Role::kUser) {
    call(id, [](wire::Request::Builder request) { request.initOp().initSubscribe(); });
    return id;
  }
  call(id, [&](wire::Request::Builder request) {
    auto join = request.initOp().initJoin();
    join.setRole(static_cast<wire::Role>(role));
    join.setInstance(7);
    join.setShortLeases(role == Role::kWorker);
    auto host = join.initHost();
    host.setName(name);
    host.setCpus(64);
    host.setMemoryMb(64000);
    auto listed = host.initFeatures(static_cast<unsigned>(features.size()));
    for (unsigned i = 0; i < listed.size(); ++i) listed.set(i, features[i]);
    auto gres = host.initGres(1);
    gres[0].setName("gpu");
    gres[0].setCount(4);
  });
  return id;
}

std::string Bench::frame(ConnId from, const Fill& fill) {
  Conn& conn = conns_.at(from);
  capnp::MallocMessageBuilder message;
  auto request = message.initRoot<wire::Request>();
  request.setSeq(++conn.seq);
  request.setClientIdHi(conn.client.hi);
  request.setClientIdLo(conn.client.lo);
  request.setOpSeq(++conn.op_seq);
  request.setLowestUnanswered(conn.op_seq);
  fill(request);
  return wire::flatten(message);
}

Bench::Outcome Bench::call(ConnId from, const Fill& fill) { return send(from, frame(from, fill)); }

void Bench::post(ConnId from, int n, const Fill& fill) {
  for (int i = 0; i < n; ++i) {
    Request request;
    if (read(from, frame(from, fill), &request)) posted_.emplace_back(std::move(request));
  }
}

// As gateway.cc does.
bool Bench::read(ConnId from, const std::string& payload, Request* out) {
  const Conn& conn = conns_.at(from);
  Decoded decoded;
  const absl::Status status = decode_request(words(payload), &decoded);
  outcome_.status = status.ok() ? -1 : E_XCE_INVALID;
  outcome_.message = std::string(status.message());
  decoded.request.conn = from;
  decoded.request.who = conn.who;
  decoded.request.flow = conn.flow;
  if (status.ok() && decoded.on_behalf.has_value()) {
    Identity person;
    if (CodedText why; !apply_person(*conn.who, *decoded.on_behalf, &person, &why)) {
      outcome_.status = E_XCE_PERM;
      outcome_.message = why.text();
    }
    decoded.request.who = std::make_shared<const Identity>(std::move(person));
  }
  *out = std::move(decoded.request);
  return outcome_.status == -1;
}

Bench::Outcome Bench::send(ConnId from, const std::string& payload) {
  outcome_ = {};
  outcome_.sent = payload.size();
  const size_t rows = archive_.bytes;
  sent_at_ = steps();
  const Meter meter;
  {
    std::vector<Inbound> batch = std::exchange(posted_, {});
    Request request;
    if (read(from, payload, &request)) {
      waits_for_ = request.seq;
      asker_ = from;
      batch.emplace_back(std::move(request));
    }
    piece([&] { service_.take(std::exchange(batch, {})); });
    settle();
  }
  outcome_.cost = meter.read();
  outcome_.departed = archive_.bytes - rows;
  if (!archive_.complaint.empty()) complain(archive_.complaint);
  if (outcome_.message.size() > kMaxMessage)
    complain(absl::StrCat("a message of ", outcome_.message.size(), " bytes"));
  return std::move(outcome_);
}

void Bench::settle() {
  bool more = true;
  while (more || !later_.empty()) {
    passed_us_ += 100;
    piece([&] { more = service_.turn(); });
    for (auto& job : std::exchange(later_, {})) {
      piece(job);
      more = true;
    }
  }
}

void Bench::pass(uint64_t ms) {
  passed_us_ += ms * 1000;
  service_.tick();
  settle();
}

void Bench::apply(Index index, std::string_view entry) {
  outcome_.proposed += entry.size();
  try {
    wire::decode_entry(entry);
  } catch (const wire::CodecError& error) {
    complain(absl::StrCat("a log entry that cannot be read: ", error.what()));
    return;
  }
  service_.apply(index, entry);
}

// Encoding is the work of another thread.
void Bench::leave(std::vector<Outgoing> outgoing) {
  end_silence();
  for (const Outgoing& each : outgoing) {
    if (const auto* answer = std::get_if<Answer>(&each)) reply(*answer);
    if (const auto* delivery = std::get_if<push::Delivery>(&each)) {
      const size_t bytes = encode_push(*delivery->batch).size();
      if (bytes > net::kMaxFrame) complain(absl::StrCat("a push of ", bytes, " bytes"));
    }
    if (const auto* close = std::get_if<CloseConn>(&each))
      if (close->conn != asker_ && !close->why.empty())
        complain(absl::StrCat("somebody else's connection is closed: ", close->why));
  }
  silent_since_ = steps();
}

void Bench::reply(const Answer& answer) {
  const std::string bytes = encode_answer(answer);
  if (bytes.size() > net::kMaxFrame) complain(absl::StrCat("a reply of ", bytes.size(), " bytes"));
  const std::vector<uint64_t> frame = words(bytes);
  capnp::FlatArrayMessageReader message(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(frame.data()), frame.size()),
      wire::reader_options(bytes.size()));
  const auto reply = message.getRoot<wire::ServerMessage>().getReply();
  if (answer.status == 0 && reply.getStatus() != 0)
    complain(absl::StrCat("an answer that fits no frame: ", reply.getMessage().cStr()));
  if (answer.conn != asker_ || answer.seq != waits_for_) return;
  outcome_.status = reply.getStatus();
  outcome_.message = reply.getMessage().cStr();
  outcome_.answered = bytes.size();
  outcome_.waited = steps() - sent_at_;
  const auto body = reply.getBody();
  if (body.isSubmitted()) outcome_.job = body.getSubmitted().getJobId();
  if (body.isJobs()) {
    outcome_.rows = body.getJobs().getJobs().size();
    outcome_.next = body.getJobs().getNextAfterId();
  }
}

std::string Bench::too_much(const Outcome& outcome) {
  const auto sent = static_cast<int64_t>(outcome.sent);
  const Cost& cost = outcome.cost;
  if (!outcome.complaint.empty()) return outcome.complaint;
  if (cost.steps > kStepsARequest + kStepsAByte * outcome.sent)
    return absl::StrCat(cost.steps, " steps");
  if (cost.peak_bytes > kPeakARequest + kPeakAByte * sent)
    return absl::StrCat(cost.peak_bytes, " bytes of memory");
  if (cost.kept_bytes > kKeptARequest + kKeptAByte * sent)
    return absl::StrCat(cost.kept_bytes, " bytes of memory for good");
  return "";
}

// ---- what must hold of the state ----------------------------------------------------------------

std::string Bench::saved_and_loaded() const {
  std::string bytes;
  save_state(state_, [&](std::string_view more) {
    bytes.append(more);
    return true;
  });
  size_t at = 0;
  const auto read = [&](char* to, size_t n) {
    n = bytes.copy(to, n, at);
    at += n;
    return n;
  };
  const absl::Status checked = check_saved(state_, read);
  if (!checked.ok())
    return absl::StrCat("a snapshot that counts as damaged: ", std::string(checked.message()));
  at = 0;
  const auto copy = load_state(read);
  if (!copy.ok())
    return absl::StrCat("a snapshot that cannot be read: ", std::string(copy.status().message()));
  return (*copy)->fingerprint() == state_.fingerprint() ? ""
                                                        : "a snapshot that differs from the state";
}

std::string Bench::rows_of_history() const {
  Rows rows;
  JobFilter filter;
  do {
    const auto page = state_.jobs(filter, 1000);
    for (const Job* job : page.jobs) rows.keep(*job);
    if (!rows.complaint.empty()) return rows.complaint;
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return "";
}

std::string Bench::lists() {
  const auto asks = {&wire::Op::Builder::setWorkerList, &wire::Op::Builder::setQueueList,
                     &wire::Op::Builder::setUserList, &wire::Op::Builder::setReservationList,
                     &wire::Op::Builder::setResList};
  const std::vector<ConnId> conns = [&] {
    std::vector<ConnId> out;
    for (const auto& [id, conn] : conns_) out.push_back(id);
    return out;
  }();
  for (const ConnId conn : conns) {
    const std::string who = name_of(conns_.at(conn).who->role);
    for (const auto& ask : asks) {
      const Outcome outcome =
          call(conn, [&](wire::Request::Builder request) { (request.initOp().*ask)(capnp::VOID); });
      if (!outcome.complaint.empty())
        return absl::StrCat("a list for the ", who, ": ", outcome.complaint);
    }
    for (const bool full : {false, true}) {
      uint64_t after = 0;
      do {
        const Outcome page = call(conn, [&](wire::Request::Builder request) {
          auto filter = request.initOp().initJobList();
          filter.setAfterId(after);
          filter.setFull(full);
        });
        if (!page.complaint.empty() || (page.status != 0 && page.status != E_XCE_PERM))
          return absl::StrCat("the list of jobs for the ", who, ": ", page.complaint, page.message);
        if (page.next != 0 && page.next <= after) return "a list of jobs without an end";
        after = page.next;
      } while (after != 0);
    }
  }
  return "";
}

std::string Bench::fault() {
  for (const std::string& broken : state_.check_invariants()) return broken;
  for (const auto& look : {&Bench::saved_and_loaded, &Bench::rows_of_history})
    if (std::string wrong = (this->*look)(); !wrong.empty()) return wrong;
  return lists();
}

}  // namespace xce::service::testing
