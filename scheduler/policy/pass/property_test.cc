// Random clusters and workloads, seeded: whatever happens, hosts and licences are never given away
// twice, shares add up to what was asked for, limits hold, and jobs that are alike start in the
// order in which they came.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "scheduler/policy/placement/first_slot.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

class Chaos {
 public:
  explicit Chaos(uint64_t seed) : random_(seed) {
    const int hosts = between(1, 5);
    for (int i = 0; i < hosts; ++i) {
      const std::string name = "h" + std::to_string(i);
      Host& host = hosts_[name];
      host.attrs.name = name;
      host.attrs.cpus = between(1, 16);
      host.attrs.memory_mb = between(1, 16) * 1000;
      if (between(0, 1)) host.attrs.gres = {{"gpu", static_cast<uint32_t>(between(1, 4))}};
      if (between(0, 2) == 0) host.attrs.gres = {{"gpu:a", 2}, {"gpu:b", 1}};
      host.attrs.features = {between(0, 1) ? "x" : "y"};
      tell_host(name);
    }
    s.queue("default").max_running_per_user = between(0, 1) * between(1, 5);
    s.queue("fast").priority = 3;
    s.queue("fast").max_running = between(0, 1) * between(1, 5);
    if (between(0, 1)) s.queue("fast").hosts = "h[0-1]";
    licenses_ = between(1, 4);
    s.license("sun", licenses_ + 1, 1);
    s.account("lab", "", 1, Quota{0, 0, lab_cpus_ = between(0, 1) * between(4, 20)});
    s.account("lab", "ann");
  }

  void step() {
    s.now_ms += between(1, 5000);
    const int what = between(0, 9);
    if (what < 5) submit();
    if (what == 5 || what == 6) end_one();
    if (what == 7) drain_or_resume();
    if (what == 8) lose_and_roll_back();
    std::vector<JobId> started = s.round();
    check(started);
  }

 private:
  int between(int low, int high) { return std::uniform_int_distribution<int>(low, high)(random_); }

  void tell_host(const std::string& name) {
    hosts_[name].modify_index = ++s.revision;
    s.view.put_host(hosts_[name]);
  }

  void submit() {
    Job& job = s.job(++last_id_, between(1, 6));
    job.spec.memory_mb = between(0, 3) * 500;
    job.spec.nodes = between(0, 9) == 0 ? 2 : 1;
    job.spec.exclusive = between(0, 19) == 0;
    job.spec.user = between(0, 1) ? "ann" : "bob";
    job.spec.queue = between(0, 3) ? "default" : "fast";
    job.spec.time_limit_s = between(0, 2) * 10;
    job.spec.priority = between(0, 2);
    if (between(0, 9) == 0) job.spec.gres = {{between(0, 3) ? "gpu" : "gpu:a", 1}};
    if (between(0, 2) == 0) job.spec.account = "lab";
    if (between(0, 2) == 0) s.options(last_id_, 1, [this](JobOptions& o) { ask(&o); });
    if (between(0, 9) == 0 && last_id_ > 1)
      job.spec.dependencies = {{DependencyKind::kAfterAny, last_id_ - 1}};
    s.tell();
  }

  void ask(JobOptions* o) {
    if (between(0, 1)) o->tasks = between(2, 12);
    if (between(0, 3) == 0) o->tasks_per_host = between(1, 4);
    if (between(0, 3) == 0) o->max_nodes = between(1, 4);
    if (between(0, 3) == 0) o->memory_per_cpu_mb = 300;
    if (between(0, 3) == 0) o->task_gres = {{"gpu", 1}};
    if (between(0, 3) == 0) o->licenses = {{"sun", static_cast<uint32_t>(between(1, 3))}};
    if (between(0, 3) == 0) o->features = between(0, 1) ? "x" : "[x|y]";
    if (between(0, 9) == 0) o->wanted_hosts = "h0";
    o->spread = between(0, 3) == 0;
    o->all_memory = between(0, 9) == 0;
  }

  // Whether the job has what it asked for.
  void check_shares(const Job& job) {
    const JobOptions& asked = job.spec.options.get();
    const uint32_t nodes = std::max<uint32_t>(job.spec.nodes, 1);
    const uint32_t most = asked.max_nodes != 0 ? std::max(asked.max_nodes, nodes)
                          : asked.tasks != 0   ? UINT32_MAX
                                               : nodes;
    ASSERT_GE(job.allocs.size(), nodes);
    ASSERT_LE(job.allocs.size(), most);
    uint32_t tasks = 0;
    std::set<std::string> features, hosts;
    for (const Alloc& a : job.allocs) {
      const uint32_t here = std::max<uint32_t>(a.tasks, 1);
      tasks += here;
      ASSERT_TRUE(hosts.insert(a.host).second);
      ASSERT_GE(a.cpus, here * job.spec.cpus);
      ASSERT_TRUE(asked.all_memory ||
                  a.memory_mb >= asked.memory_per_cpu_mb * here * job.spec.cpus);
      ASSERT_GE(gpus_in(a.gres), asked.task_gres.empty() ? 0 : here);
      ASSERT_TRUE(asked.tasks_per_host == 0 || here <= asked.tasks_per_host);
      ASSERT_TRUE(!asked.all_memory || a.memory_mb == hosts_[a.host].attrs.memory_mb);
      features.insert(hosts_[a.host].attrs.features[0]);
    }
    ASSERT_EQ(tasks, asked.tasks != 0 ? asked.tasks : job.allocs.size());
    ASSERT_TRUE(asked.features.empty() || features.size() == 1);
    ASSERT_TRUE(asked.features != "x" || features.count("x") == 1);
    ASSERT_TRUE(asked.wanted_hosts.empty() || hosts.count("h0") == 1);
  }

  std::vector<JobId> running() {
    std::vector<JobId> ids;
    for (const auto& [id, job] : s.jobs) {
      if (job.state == JobState::kRunning) ids.push_back(id);
    }
    return ids;
  }

  void end_one() {
    const std::vector<JobId> ids = running();
    if (!ids.empty()) s.end(ids[between(0, static_cast<int>(ids.size()) - 1)], JobState::kFailed);
  }

  void drain_or_resume() {
    auto it = std::next(hosts_.begin(), between(0, static_cast<int>(hosts_.size()) - 1));
    it->second.drained = !it->second.drained;
    it->second.state = it->second.drained ? HostState::kDrained : HostState::kUp;
    tell_host(it->first);
  }

  void lose_and_roll_back() {
    for (const Dispatch& d : run_pass(&s.view, s.now_ms).dispatches)
      s.view.roll_back(d.job, d.attempt, 0);
  }

  void check(const std::vector<JobId>& started) {
    std::map<std::string, Amounts> left;
    std::map<std::string, int> jobs_on, exclusive_on;
    for (const auto& [name, host] : hosts_)
      left[name] = Amounts{host.attrs.cpus, host.attrs.memory_mb, host.attrs.gres};
    uint32_t licenses = 0, lab_cpus = 0;
    std::map<std::string, uint32_t> of_queue;
    std::map<std::pair<std::string, std::string>, uint32_t> of_user;
    for (const JobId id : running()) {
      const Job& job = s.jobs[id];
      check_shares(job);
      if (testing::Test::HasFatalFailure()) return;
      for (const Gres& g : job.spec.options->licenses) licenses += g.count;
      ++of_queue[job.spec.queue];
      ++of_user[{job.spec.queue, job.spec.user}];
      for (const Alloc& a : job.allocs) {
        // An exclusive job counts as what it asks for until it has all of its host.
        if (job.spec.account.get() == "lab" && !job.spec.exclusive) lab_cpus += a.cpus;
        Need need{{a.cpus, a.memory_mb, a.gres, false}};
        ASSERT_TRUE(left[a.host].fits(need))
            << "host " << a.host << " is given away twice by job " << id;
        left[a.host].take(a);
        ++jobs_on[a.host];
        exclusive_on[a.host] += job.spec.exclusive;
      }
    }
    ASSERT_LE(licenses, licenses_);
    ASSERT_TRUE(lab_cpus_ == 0 || lab_cpus <= lab_cpus_);
    for (const auto& [host, n] : exclusive_on) ASSERT_TRUE(n == 0 || jobs_on[host] == 1);
    const uint32_t per_user = s.queue("default").max_running_per_user;
    for (const auto& [who, n] : of_user)
      ASSERT_TRUE(who.first != "default" || per_user == 0 || n <= per_user);
    const uint32_t fast = s.queue("fast").max_running;
    ASSERT_TRUE(fast == 0 || of_queue["fast"] <= fast);
    for (const JobId id : started) {
      for (const Alloc& a : s.jobs[id].allocs) ASSERT_FALSE(hosts_[a.host].drained);
      for (const auto& [other, job] : s.jobs) {
        if (other >= id || job.state != JobState::kPending || !job.spec.dependencies.empty())
          continue;
        ASSERT_FALSE(alike(job, s.jobs[id])) << "job " << id << " overtook job " << other;
      }
    }
  }

  static bool alike(const Job& a, const Job& b) {
    const JobSpec &x = a.spec, &y = b.spec;
    return x.cpus == y.cpus && x.memory_mb == y.memory_mb && x.nodes == y.nodes &&
           x.exclusive == y.exclusive && x.user == y.user && x.queue == y.queue &&
           x.time_limit_s == y.time_limit_s && x.priority == y.priority && x.gres == y.gres &&
           x.account == y.account && x.options.empty() && y.options.empty();
  }

  std::mt19937_64 random_;
  Story s;
  std::map<std::string, Host> hosts_;
  JobId last_id_ = 0;
  uint32_t licenses_ = 0, lab_cpus_ = 0;
};

TEST(Property, NeverOverAllocatesNorOvertakes) {
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    Chaos chaos(seed);
    for (int i = 0; i < 150; ++i) {
      chaos.step();
      if (testing::Test::HasFatalFailure()) return;
    }
  }
}

// The start that EASY promises to the job at the head of the line, when it comes there first, is
// kept whatever is backfilled and however early jobs end.
TEST(Property, EasyNeverDelaysTheHeadOfTheLine) {
  size_t promises = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    const auto between = [&random](int low, int high) {
      return std::uniform_int_distribution<int>(low, high)(random);
    };
    Story s;
    const int hosts = between(1, 3);
    for (int i = 0; i < hosts; ++i) s.host("h" + std::to_string(i), 8);
    std::map<JobId, int64_t> ends, promised;
    for (JobId id = 1; id <= 150; ++id) {
      Job& job = s.job(id, between(1, 8));
      job.spec.nodes = between(0, 4) == 0 ? between(1, hosts) : 1;
      job.spec.time_limit_s = between(1, 100);
      s.tell(id);
      s.now_ms += between(0, 20'000);
      for (auto it = ends.begin(); it != ends.end();) {
        if (it->second > s.now_ms) {
          ++it;
          continue;
        }
        s.end(it->first);
        it = ends.erase(it);
      }
      for (const JobId started : s.round()) {
        const int64_t limit_ms = s.jobs[started].spec.time_limit_s * 1000;
        ends[started] = s.now_ms + (between(0, 1) ? limit_ms : limit_ms / 3);
        auto promise = promised.find(started);
        if (promise == promised.end()) continue;
        ++promises;
        // Rounds come only now and then here: it may start at the first one after the promise.
        ASSERT_LE(s.now_ms, promise->second + 20'000) << "job " << started;
      }
      const JobClass* head = ClassWalk(s.view).next();
      if (head == nullptr) continue;
      const JobId first = head->waiting.begin()->first;
      const Timeline::Slot slot =
          first_slot({s.view.hosts(), s.now_ms}, *head->key, {}, s.view.duration_ms(*head->key));
      if (!slot.hosts.empty()) promised.try_emplace(first, slot.starts_ms);
    }
  }
  EXPECT_GT(promises, 500u);
}

}  // namespace
}  // namespace xce::sched
