#include "controller/saved_state/state_codec.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <array>
#include <cstring>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "controller/saved_state/ledger_codec.h"
#include "controller/saved_state/release_0_1.h"
#include "controller/saved_state/step_codec.h"
#include "controller/state/compat/release_0_1.h"
#include "controller/state/compat/rules.h"
#include "common/base/status_macros.h"
#include "model/types/size.h"
#include "model/schema/snapshot.capnp.h"
#include "model/wire/by_fields.h"

namespace xce::service {
namespace {

// A record has at most so many items and, but for one that is larger by itself, so many bytes.
constexpr size_t kBatchItems = 512;
constexpr size_t kBatchBytes = size_t{256} << 10;
constexpr size_t kScratchWords = size_t{64} << 10;
constexpr uint64_t kMaxRecordWords = uint64_t{8} << 20;

capnp::Data::Reader data_of(const std::string& from) {
  return {reinterpret_cast<const kj::byte*>(from.data()), from.size()};
}
std::string string_of(capnp::Data::Reader from) {
  return std::string(reinterpret_cast<const char*>(from.begin()), from.size());
}
std::string string_of(capnp::Text::Reader from) { return wire::text(from); }

// A key in a snapshot: the user, a zero byte, the hash.
std::string name_of(const std::string& user, const Hash128& key) {
  std::string name = user;
  name.push_back('\0');
  name.append(reinterpret_cast<const char*>(&key.a), sizeof key.a);
  name.append(reinterpret_cast<const char*>(&key.b), sizeof key.b);
  return name;
}

class Encoder final : public state::StateSink {
  using Record = wire::StateRecord::Builder;

 public:
  explicit Encoder(const ByteSink& sink)
      : sink_(sink), scratch_(kj::heapArray<capnp::word>(kScratchWords)) {
    std::memset(scratch_.begin(), 0, kScratchWords * sizeof(capnp::word));
  }

  void totals(const state::SavedTotals& from) override {
    emit([&](Record record) {
      auto to = record.initTotals();
      to.setVersion(from.version);
      to.setApplied(from.applied);
      to.setNowMs(from.now_ms);
      to.setServedMs(from.served_ms);
      if (!from.to_notify.empty())
        to.setToNotify(kj::arrayPtr(from.to_notify.data(), from.to_notify.size()));
      to.setNextJob(from.next_job);
      to.setFinished(from.finished);
      to.setSessionFloor(from.session_floor);
      to.setSchedulerEpoch(from.scheduler.epoch);
      to.setSchedulerClientHi(from.scheduler.client.hi);
      to.setSchedulerClientLo(from.scheduler.client.lo);
      to.setSchedulerName(from.scheduler.name);
      to.setClusterId(from.lineage.cluster_id);
      to.setFounderId(from.lineage.founder_id);
      to.setRestoredMs(from.lineage.restored_ms);
      to.setCompatibility(static_cast<wire::Compatibility>(from.meanings.current));
      to.setEarlierCompatibility(static_cast<wire::Compatibility>(from.meanings.earlier));
      to.setBaseRelease(static_cast<wire::BaseRelease>(from.meanings.base));
      to.setEarlierBaseRelease(static_cast<wire::BaseRelease>(from.meanings.earlier_base));
      if (!from.slurm_release.empty()) to.setSlurmRelease(from.slurm_release);
      if (!from.cluster_name.empty()) to.setClusterName(from.cluster_name);
      if (const std::vector<JobId>& skipped = from.lineage.skipped_ids; !skipped.empty())
        to.setSkippedIds(kj::arrayPtr(skipped.data(), skipped.size()));
      if (const std::vector<uint64_t>& former = from.lineage.former_ids; !former.empty())
        to.setFormerIds(kj::arrayPtr(former.data(), former.size()));
      if (const std::vector<HostWeight>& weights = from.host_weights; !weights.empty())
        wire::write_list(weights, to.initHostWeights(static_cast<unsigned>(weights.size())));
      if (state::rule::kLedger.holds_at(from.version))
        write_ledger_head(from.ledger, to.initLedger());
      if (from.books.began != 0) write_books_head(from, to);
    });
  }
  void queue(const Queue& from) override { put(from, &Record::initQueues); }
  void reservation(const Reservation& from) override { put(from, &Record::initReservations); }
  void policy(const Policy& from) override { put(from, &Record::initPolicies); }
  void limit(const LimitControl& from) override { put(from, &Record::initLimits); }
  void access(const AccessPolicy& from) override {
    emit([&](Record record) { wire::write_fields(from, record.initAccess()); });
  }
  void token(const ApiToken& from) override { put(from, &Record::initTokens); }
  void certificate(const CertificateRecord& from) override { put(from, &Record::initCertificates); }
  void service(const state::StoredService& from) override {
    emit([&](Record record) {
      auto to = record.initService();
      wire::write_fields(from.record, to.initRecord());
      wire::write_spec(from.spec, wire::Detail::kFull, to.initSpec());
    });
  }
  void ledger_line(const state::LedgerKey& key, const state::LedgerLine& line) override {
    emit([&](Record record) { write_ledger_line(key, line, record.initLedgerLine()); });
  }
  void meter(JobId id, const state::LedgerMeter& meter) override {
    emit([&](Record record) { write_meter(id, meter, record.initMeter()); });
  }
  void tally(const state::TallyKey& key, const state::Tally& tally) override {
    emit([&](Record record) { write_tally(key, tally, record.initTally()); });
  }
  void host_periods(const std::vector<HostPeriod>& from) override {
    emit([&](Record record) { wire::write_list(from, record.initHostPeriods(from.size())); });
  }
  void user(const User& from) override {
    emit([&](Record record) {
      auto to = record.initUsers(1)[0];
      to.setName(from.name);
      to.setFinished(from.finished);
      to.setCpuMs(from.cpu_ms);
    });
  }
  void host(const Host& from, bool shrunk, JobId holder) override {
    emit([&](Record record) {
      auto to = record.initHosts(1)[0];
      wire::write_fields(from, to.initHost());
      to.setShrunk(shrunk);
      to.setHolder(holder);
    });
  }
  void outbox(const std::string& host, uint64_t seq) override {
    emit([&](Record record) {
      auto to = record.initOutboxes(1)[0];
      to.setHost(host);
      to.setSeq(seq);
    });
  }
  void removed_worker(const std::string& host, uint64_t instance) override {
    emit([&](Record record) {
      auto to = record.initRemovedWorkers(1)[0];
      to.setHost(host);
      to.setInstance(instance);
    });
  }
  void job(const Job& from, bool requeue_wanted) override {
    jobs_.push_back({&from, requeue_wanted});
    batch_bytes_ += encoded_bytes(from, true);
    ++n_jobs_;
    if (full(jobs_.size())) flush_jobs();
  }
  void step(const state::SavedStep& from) override {
    flush_jobs();
    n_jobs_ += from.hosts.size();
    flush_shared({{from.common, false}});
    for (size_t next = 0; good_ && next < from.hosts.size();)
      emit([&](Record record) {
        auto to = record.initStep();
        write_saved_job({from.common, false}, to.initCommon());
        to.setHosts(data_of(encode_step_hosts(from, &next)));
      });
  }
  void session(const state::SavedSession& from) override {
    flush_jobs();
    sessions_.push_back(from);
    batch_bytes_ += from.owner.size() + 80;
    for (const auto& [seq, result] : *from.results) batch_bytes_ += encoded_bytes(result);
    if (full(sessions_.size())) flush_sessions();
  }
  void key(const state::SavedKey& from) override {
    flush_sessions();
    keys_.push_back(from);
    batch_bytes_ += from.user.size() + 64;
    if (full(keys_.size())) flush_keys();
  }
  void orphan(const state::SubmitKeys::Orphan& from) override {
    flush_keys();
    orphans_.push_back(&from);
    batch_bytes_ += from.user.size() + 64;
    if (full(orphans_.size())) flush_orphans();
  }
  bool finish() {
    flush_jobs();
    flush_sessions();
    flush_keys();
    flush_orphans();
    emit([&](Record record) { record.setEnd(n_jobs_); });
    return good_;
  }

 private:
  struct PendingJob {
    const Job* job;
    bool requeue_wanted;
  };

  bool full(size_t items) const { return items >= kBatchItems || batch_bytes_ >= kBatchBytes; }
  template <typename Fill>
  void emit(Fill fill) {
    if (!good_) return;
    capnp::MallocMessageBuilder message(scratch_);
    fill(message.initRoot<wire::StateRecord>());
    const kj::Array<capnp::word> words = capnp::messageToFlatArray(message);
    const uint64_t n = words.size();
    good_ =
        sink_({reinterpret_cast<const char*>(&n), sizeof n}) &&
        sink_({reinterpret_cast<const char*>(words.begin()), words.size() * sizeof(capnp::word)});
  }

  // A record with this one value.
  template <typename Value, typename Init>
  void put(const Value& value, Init init) {
    emit([&](Record record) { wire::write_fields(value, (record.*init)(1)[0]); });
  }
  // A record with all items that wait.
  template <typename Item, typename Init, typename Write>
  void flush(std::vector<Item>* items, Init init, Write write) {
    if (items->empty()) return;
    emit([&](Record record) {
      auto list = (record.*init)(static_cast<unsigned>(items->size()));
      for (unsigned i = 0; i < items->size(); ++i) write((*items)[i], list[i]);
    });
    items->clear();
    batch_bytes_ = 0;
  }

  // Bodies and environments that several jobs share become records before the first that needs
  // them.
  void flush_shared(const std::vector<PendingJob>& jobs) {
    std::vector<std::pair<uint64_t, const SharedTexts*>> envs;
    std::vector<std::pair<uint64_t, const JobBody*>> bodies;
    for (const PendingJob& each : jobs) {
      const std::shared_ptr<const JobBody>& body = each.job->spec.body;
      if (body->env.shared() && env_ids_.emplace(body->env.identity(), last_env_ + 1).second)
        envs.emplace_back(++last_env_, &body->env);
      if (body.use_count() > 1 && bodies_.emplace(body.get(), last_body_ + 1).second)
        bodies.emplace_back(++last_body_, body.get());
    }
    if (!envs.empty())
      emit([&](Record record) {
        auto list = record.initEnvs(static_cast<unsigned>(envs.size()));
        for (unsigned i = 0; i < envs.size(); ++i) {
          list[i].setId(envs[i].first);
          const std::vector<std::string>& env = *envs[i].second;
          wire::write_list(env, list[i].initEnv(static_cast<unsigned>(env.size())));
        }
      });
    if (!bodies.empty())
      emit([&](Record record) {
        auto list = record.initBodies(static_cast<unsigned>(bodies.size()));
        for (unsigned i = 0; i < bodies.size(); ++i) {
          list[i].setId(bodies[i].first);
          write_body_parts(*bodies[i].second, list[i], list[i]);
        }
      });
  }
  // Script, arguments, and the environment or where it is.
  template <typename Owner, typename To>
  void write_body_parts(const JobBody& body, Owner owner, To to) {
    to.setScript(data_of(body.script));
    wire::write_list(body.args, to.initArgs(static_cast<unsigned>(body.args.size())));
    const auto shared = env_ids_.find(body.env.identity());
    if (shared != env_ids_.end())
      owner.setEnvId(shared->second);
    else
      wire::write_list(body.env.list(), to.initEnv(static_cast<unsigned>(body.env.size())));
  }
  // All of them, where a summary has the first few ranges.
  static void write_indices(const Job& job, wire::Job::Builder to) {
    const std::vector<IndexRange> ranges =
        job.indices.get().part(job.indices_at, job.tasks, job.tasks);
    if (ranges.size() <= kShownRanges) return;
    wire::write_list(ranges, to.initIndices(static_cast<unsigned>(ranges.size())));
  }
  void write_saved_job(const PendingJob& pending, wire::SavedJob::Builder to) {
    const Job& job = *pending.job;
    wire::write_job(job, wire::Detail::kSummary, to.initJob());
    to.setRequeueWanted(pending.requeue_wanted);
    if (job.tasks > kShownRanges) write_indices(job, to.getJob());
    const auto shared = bodies_.find(job.spec.body.get());
    if (shared != bodies_.end())
      to.setBodyId(shared->second);
    else
      write_body_parts(*job.spec.body, to, to.getJob().getSpec());
  }

  void flush_jobs() {
    flush_shared(jobs_);
    flush(&jobs_, &Record::initJobs,
          [this](const PendingJob& job, wire::SavedJob::Builder to) { write_saved_job(job, to); });
  }

  void flush_sessions() { flush(&sessions_, &Record::initSessions, write_session); }
  static void write_session(const state::SavedSession& from, wire::SavedSession::Builder to) {
    to.setClientHi(from.client.hi);
    to.setClientLo(from.client.lo);
    to.setBirth(from.session_start_index);
    to.setUsedMs(from.used_ms);
    to.setLowest(from.lowest);
    to.setOwner(from.owner);
    to.setOwnersFloor(from.owners_floor);
    auto results = to.initResults(static_cast<unsigned>(from.results->size()));
    unsigned i = 0;
    for (const auto& [seq, result] : *from.results) {
      auto out = results[i++];
      out.setOpSeq(seq);
      wire::write_fields(result, out);
    }
  }
  void flush_keys() {
    flush(&keys_, &Record::initKeys, [](const state::SavedKey& key, wire::SavedKey::Builder to) {
      to.setName(data_of(name_of(key.user, key.key)));
      to.setJob(key.job);
      to.setCount(key.count);
      to.setKept(key.kept);
      to.setBodyHash(key.body_hash);
    });
  }
  void flush_orphans() {
    flush(&orphans_, &Record::initOrphans,
          [](const state::SubmitKeys::Orphan* orphan, wire::SavedOrphan::Builder to) {
            to.setRemovedMs(orphan->removed_ms);
            to.setName(data_of(name_of(orphan->user, orphan->key)));
          });
  }

  const ByteSink& sink_;
  kj::Array<capnp::word> scratch_;
  bool good_ = true;
  uint64_t n_jobs_ = 0;
  std::vector<PendingJob> jobs_;
  size_t batch_bytes_ = 0;  // of the items that wait, of whatever kind
  std::map<const JobBody*, uint64_t> bodies_;
  uint64_t last_body_ = 0;
  std::map<const void*, uint64_t> env_ids_;
  uint64_t last_env_ = 0;
  std::vector<state::SavedSession> sessions_;
  std::vector<state::SavedKey> keys_;
  std::vector<const state::SubmitKeys::Orphan*> orphans_;
};

// Hands what it reads to a sink.
class Decoder {
 public:
  Decoder(state::StateSink* to, Losses* lost) : to_(*to), lost_(lost) {}

  // False: that was the end. damaged: its bytes are not those that were written, so that nothing in
  // it is taken, but named among the losses.
  bool take(wire::StateRecord::Reader from, bool damaged) {
    damaged_ = damaged;
    switch (from.which()) {
      case wire::StateRecord::TOTALS:
        if (damaged) throw wire::CodecError("the file's totals record is damaged");
        totals(from.getTotals());
        break;
      case wire::StateRecord::QUEUES:
        each(from.getQueues(), "a queue", [&](auto queue) { to_.queue(wire::read<Queue>(queue)); });
        break;
      case wire::StateRecord::RESERVATIONS:
        each(from.getReservations(), "a reservation",
             [&](auto reservation) { to_.reservation(wire::read<Reservation>(reservation)); });
        break;
      case wire::StateRecord::POLICIES:
        each(from.getPolicies(), "an account, a QOS or a license",
             [&](auto policy) { to_.policy(wire::read<Policy>(policy)); });
        break;
      case wire::StateRecord::LEDGER_LINE:
        each(std::array{from.getLedgerLine()}, "a user's recorded usage in one account and queue",
             [&](auto line) { read_ledger_line(line, &to_); });
        break;
      case wire::StateRecord::METER:
        each(std::array{from.getMeter()}, "the charge of a running job",
             [&](auto meter) { read_meter(meter, &to_); });
        break;
      case wire::StateRecord::TALLY:
        each(std::array{from.getTally()}, "a record of capacity, efficiency or losses",
             [&](auto tally) { read_tally(tally, &to_); });
        break;
      case wire::StateRecord::HOST_PERIODS:
        each(std::array{from.getHostPeriods()}, "the history of a host", [&](auto list) {
          std::vector<HostPeriod> periods;
          wire::read_value(list, &periods, "hostPeriods");
          to_.host_periods(periods);
        });
        break;
      case wire::StateRecord::LIMITS:
        each(from.getLimits(), "the limits of a user",
             [&](auto limit) { to_.limit(wire::read<LimitControl>(limit)); });
        break;
      case wire::StateRecord::ACCESS:
        each(std::array{from.getAccess()}, "the administrators, operators and private data",
             [&](auto policy) { to_.access(wire::read<AccessPolicy>(policy)); });
        break;
      case wire::StateRecord::TOKENS:
        each(from.getTokens(), "a listed or revoked token",
             [&](auto token) { to_.token(wire::read<ApiToken>(token)); });
        break;
      case wire::StateRecord::CERTIFICATES:
        each(from.getCertificates(), "an issued or revoked certificate",
             [&](auto record) { to_.certificate(wire::read<CertificateRecord>(record)); });
        break;
      case wire::StateRecord::SERVICE:
        each(std::array{from.getService()}, "a service", [&](auto service) {
          to_.service(
              {wire::read<ServiceRecord>(service.getRecord()), wire::read_spec(service.getSpec())});
        });
        break;
      case wire::StateRecord::USERS:
        each(from.getUsers(), "a user's sums", [&](auto user) {
          to_.user({string_of(user.getName()), 0, 0, user.getFinished(), user.getCpuMs()});
        });
        break;
      case wire::StateRecord::HOSTS:
        each(from.getHosts(), "a host", [&](auto host) {
          to_.host(wire::read<Host>(host.getHost()), host.getShrunk(), host.getHolder());
        });
        break;
      case wire::StateRecord::REMOVED_WORKERS:
        each(from.getRemovedWorkers(), "the worker of a removed host", [&](auto worker) {
          to_.removed_worker(string_of(worker.getHost()), worker.getInstance());
        });
        break;
      case wire::StateRecord::OUTBOXES:
        each(from.getOutboxes(), "the last report number of a removed host",
             [&](auto outbox) { to_.outbox(string_of(outbox.getHost()), outbox.getSeq()); });
        break;
      case wire::StateRecord::BODIES:
        each(from.getBodies(), "a script shared by several jobs",
             [&](auto body) { take_body(body); });
        break;
      case wire::StateRecord::ENVS:
        each(from.getEnvs(), "an environment shared by several jobs",
             [&](auto env) { envs_[env.getId()] = texts_of(env.getEnv()); });
        break;
      case wire::StateRecord::JOBS:
        each(from.getJobs(), "a job", [&](auto job) { take_job(job); });
        break;
      case wire::StateRecord::STEP:
        each(std::array{from.getStep()}, "a step", [&](auto step) { take_step(step); });
        break;
      case wire::StateRecord::SESSIONS:
        each(from.getSessions(), "a client's newest answers",
             [&](auto session) { take_session(session); });
        break;
      case wire::StateRecord::KEYS:
        each(from.getKeys(), "a submit key", [&](auto key) { take_key(key); });
        break;
      case wire::StateRecord::ORPHANS:
        each(from.getOrphans(), "an old submit key", [&](auto orphan) { take_orphan(orphan); });
        break;
      case wire::StateRecord::END:
        if (from.getEnd() != n_jobs_ && lost_ == nullptr)
          throw wire::CodecError("the number of jobs in the file does not match the stored total");
        return false;
      default: throw wire::CodecError("the file contains a record of unknown type");
    }
    return true;
  }
  ClusterVersion version() const { return version_; }  // 0: not read yet
  Index applied() const { return applied_; }

 private:
  template <typename List, typename Take>
  void each(List items, const char* kind, Take take) {
    for (auto item : items) {
      if (lost_ == nullptr) {
        take(item);
        continue;
      }
      std::string name = kind;
      try {
        name = named(kind, item);
        if (damaged_) throw wire::CodecError("this part of the file is damaged");
        take(item);
      } catch (const wire::CodecError& error) {
        lost_->parts.push_back(absl::StrCat(name, ": ", error.what()));
      } catch (const kj::Exception& error) {
        lost_->parts.push_back(absl::StrCat(
            name, ": ",
            damaged_ ? "this part of the file is damaged" : error.getDescription().cStr()));
      }
    }
  }
  template <typename Item>
  static std::string named(const char* kind, Item) {
    return kind;
  }
  static std::string named(const char*, wire::SavedJob::Reader job) {
    return absl::StrCat("job ", job.getJob().getId());
  }
  static std::string named(const char*, wire::Queue::Reader queue) {
    return "queue " + shown(queue.getName());
  }
  static std::string named(const char*, wire::SavedHost::Reader host) {
    return "host " + shown(host.getHost().getAttrs().getName());
  }
  // A damaged name can have any bytes and any length.
  static std::string shown(capnp::Text::Reader name) {
    return absl::CHexEscape(absl::string_view(name.cStr()).substr(0, 64));
  }
  void totals(wire::SavedTotals::Reader from) {
    const bool is_0_1 = is_written_by_0_1(from);
    version_ = is_0_1 ? state::kVersion01 : from.getVersion();
    state::SavedTotals totals;
    totals.version = version_;
    totals.applied = applied_ = from.getApplied();
    totals.now_ms = from.getNowMs();
    totals.served_ms = is_0_1 ? from.getNowMs() : from.getServedMs();
    for (const JobId id : from.getToNotify()) totals.to_notify.push_back(id);
    totals.next_job = from.getNextJob();
    totals.finished = from.getFinished();
    totals.session_floor = from.getSessionFloor();
    totals.scheduler.epoch = from.getSchedulerEpoch();
    totals.scheduler.client = {from.getSchedulerClientHi(), from.getSchedulerClientLo()};
    totals.scheduler.name = string_of(from.getSchedulerName());
    totals.lineage = {from.getClusterId(), from.getFounderId(), from.getRestoredMs(), {}};
    for (const JobId id : from.getSkippedIds()) totals.lineage.skipped_ids.push_back(id);
    for (const uint64_t id : from.getFormerIds()) totals.lineage.former_ids.push_back(id);
    wire::read_value(from.getCompatibility(), &totals.meanings.current, "compatibility");
    wire::read_value(from.getEarlierCompatibility(), &totals.meanings.earlier, "compatibility");
    wire::read_value(from.getBaseRelease(), &totals.meanings.base, "base release");
    wire::read_value(from.getEarlierBaseRelease(), &totals.meanings.earlier_base, "base release");
    totals.slurm_release = string_of(from.getSlurmRelease());
    totals.cluster_name = string_of(from.getClusterName());
    wire::read_value(from.getHostWeights(), &totals.host_weights, "host_weights");
    totals.ledger = read_ledger_head(from.getLedger());
    read_books_head(from, &totals);
    to_.totals(totals);
  }
  static std::vector<std::string> texts_of(capnp::List<capnp::Text>::Reader from) {
    std::vector<std::string> texts;
    wire::read_value(from, &texts, "a list of texts");
    return texts;
  }
  const SharedTexts& env_of(uint64_t id) const {
    const auto env = envs_.find(id);
    if (env == envs_.end()) throw wire::CodecError(absl::StrCat("environment ", id, " is missing"));
    return env->second;
  }
  void take_body(wire::SavedBody::Reader from) {
    auto body = std::make_shared<JobBody>();
    body->script = string_of(from.getScript());
    body->args = texts_of(from.getArgs());
    body->env =
        from.getEnvId() != 0 ? env_of(from.getEnvId()) : SharedTexts(texts_of(from.getEnv()));
    bodies_[from.getId()] = std::move(body);
  }
  static std::pair<std::string, Hash128> key_of(capnp::Data::Reader from) {
    const std::string name = string_of(from);
    const size_t zero = name.find('\0');
    if (zero == std::string::npos) throw wire::CodecError("a submit key has no user");
    const std::string rest = name.substr(zero + 1);
    Hash128 hash;
    if (rest.size() != sizeof hash.a + sizeof hash.b)
      throw wire::CodecError("a submit key has an invalid size");
    std::memcpy(&hash.a, rest.data(), sizeof hash.a);
    std::memcpy(&hash.b, rest.data() + sizeof hash.a, sizeof hash.b);
    return {name.substr(0, zero), hash};
  }
  void take_key(wire::SavedKey::Reader from) {
    auto [user, key] = key_of(from.getName());
    to_.key(
        {std::move(user), key, from.getJob(), from.getCount(), from.getKept(), from.getBodyHash()});
  }
  void take_orphan(wire::SavedOrphan::Reader from) {
    auto [user, key] = key_of(from.getName());
    to_.orphan({from.getRemovedMs(), std::move(user), key});
  }
  Job job_of(wire::SavedJob::Reader from) const {
    Job job = wire::read_job(from.getJob());
    if (from.getBodyId() != 0) {
      const auto body = bodies_.find(from.getBodyId());
      if (body == bodies_.end())
        throw wire::CodecError(
            absl::StrCat("the script or command of job ", job.id, " is missing"));
      job.spec.body = body->second;
    } else if (from.getEnvId() != 0) {  // its body was made for it a moment ago
      std::const_pointer_cast<JobBody>(job.spec.body)->env = env_of(from.getEnvId());
    }
    return job;
  }

  void take_job(wire::SavedJob::Reader from) {
    Job job = job_of(from);
    ++n_jobs_;
    to_.take_job(std::move(job), from.getRequeueWanted());
  }

  // The rows of a step share their common part, even if it came in several records.
  void take_step(wire::SavedStep::Reader from) {
    const kj::Array<capnp::word> words = capnp::canonicalize(from.getCommon());
    std::string bytes(words.asChars().begin(), words.asChars().size());
    if (bytes != step_bytes_) step_ = job_of(from.getCommon());
    step_bytes_ = std::move(bytes);
    for (Job& row : decode_step_rows(step_, string_of(from.getHosts()))) {
      ++n_jobs_;
      to_.take_job(std::move(row), false);
    }
  }
  void take_session(wire::SavedSession::Reader from) {
    std::map<uint64_t, Result> results;
    for (auto result : from.getResults()) wire::read_fields(result, &results[result.getOpSeq()]);
    to_.session({{from.getClientHi(), from.getClientLo()},
                 string_of(from.getOwner()),
                 from.getOwnersFloor(),
                 from.getBirth(),
                 from.getUsedMs(),
                 from.getLowest(),
                 &results});
  }

  state::StateSink& to_;
  Losses* const lost_;  // null: nothing may be lost
  bool damaged_ = false;
  Index applied_ = 0;
  ClusterVersion version_ = 0;
  uint64_t n_jobs_ = 0;
  std::map<uint64_t, std::shared_ptr<const JobBody>> bodies_;
  std::map<uint64_t, SharedTexts> envs_;
  Job step_;  // the common part of the last step, and its bytes
  std::string step_bytes_;
};

bool read_fully(const ByteSource& source, char* to, size_t n) {
  while (n > 0) {
    const size_t got = source(to, n);
    if (got == 0) return false;
    to += got;
    n -= got;
  }
  return true;
}

struct RecordReader {
  RecordReader(state::StateSink* to, Losses* losses) : decoder(to, losses), lost(losses) {}

  absl::Status read_next(const ByteSource& source) {
    uint64_t n = 0;
    std::string problem;
    if (!read_fully(source, reinterpret_cast<char*>(&n), sizeof n))
      problem = "the saved state is truncated";
    else if (n == 0 || n > kMaxRecordWords)
      problem = absl::StrCat("a record of ", n, " words");
    words.resize(problem.empty() ? n : 0);
    if (problem.empty() &&
        !read_fully(source, reinterpret_cast<char*>(words.data()), n * sizeof(uint64_t)))
      problem = "the saved state is truncated";
    if (!problem.empty()) {  // where the next record begins is not known either
      if (lost == nullptr || decoder.version() == 0) return absl::DataLossError(problem);
      lost->parts.push_back(absl::StrCat("everything after byte ", at, " of the state: ", problem));
      more = false;
      return absl::OkStatus();
    }
    const uint64_t end = at + (n + 1) * sizeof(uint64_t);
    const bool damaged = lost != nullptr && lost->damaged && lost->damaged(at, end);
    at = end;
    const auto thrown = kj::runCatchingExceptions([&] {
      try {
        capnp::FlatArrayMessageReader reader(
            kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()),
            wire::reader_options(n * sizeof(uint64_t)));
        more = decoder.take(reader.getRoot<wire::StateRecord>(), damaged);
      } catch (const wire::CodecError& error) {
        problem = error.what();
      }
    });
    KJ_IF_MAYBE (exception, thrown) {
      problem = exception->getDescription().cStr();
    }
    if (decoder.version() > own_version())
      return absl::FailedPreconditionError(too_old(decoder.version()));
    if (problem.empty()) return absl::OkStatus();
    if (lost == nullptr || decoder.version() == 0) return absl::DataLossError(problem);
    lost->parts.push_back(
        absl::StrCat("an unreadable record, with one setting or host or up to ", kBatchItems,
                     " jobs", damaged ? "" : ": " + problem));
    return absl::OkStatus();
  }

  Decoder decoder;
  Losses* const lost;
  std::vector<uint64_t> words;
  uint64_t at = 0;  // bytes read
  bool more = true;
};

}  // namespace

bool save_state(const state::State& state, const ByteSink& sink) {
  Encoder encoder(sink);
  state.save(encoder);
  return encoder.finish();
}

absl::Status read_state(const ByteSource& source, state::StateSink* to, Losses* lost) {
  RecordReader reader(to, lost);
  while (reader.more) RETURN_IF_ERROR(reader.read_next(source));
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<state::State>> load_state(const ByteSource& source, Losses* lost) {
  state::StateBuilder builder;
  RETURN_IF_ERROR(read_state(source, &builder, lost));
  return builder.finish();
}

struct StateLoader::Impl {
  state::StateBuilder builder;
  RecordReader reader{&builder, nullptr};
  std::unique_ptr<state::State> state;
};

StateLoader::StateLoader() : impl_(new Impl) {}
StateLoader::~StateLoader() = default;
Index StateLoader::applied() const { return impl_->reader.decoder.applied(); }
state::State* StateLoader::loaded() const { return impl_->state.get(); }

absl::Status StateLoader::step(const ByteSource& source) {
  RETURN_IF_ERROR(impl_->reader.read_next(source));
  if (impl_->reader.more) return absl::OkStatus();
  ASSIGN_OR_RETURN(impl_->state, impl_->builder.finish());
  return absl::OkStatus();
}

}  // namespace xce::service
