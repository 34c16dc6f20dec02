// Every function of libxce's C interface does what its documentation says, against real daemons:
// people's calls, and those of a worker, a scheduler and an apiserver that this test plays. A
// function that it does not call fails it by name.

#include <gmock/gmock.h>
#include <xce/client.h>
#include <xce/cluster.h>
#include <xce/convenience.h>
#include <xce/fields.h>
#include <xce/privacy.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <mutex>
#include <set>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

using testing::HasSubstr;

constexpr milliseconds kLimit{20000};

std::mutex called_mutex;
std::set<std::string> called;

void note_call(const char* function) {
  std::lock_guard<std::mutex> lock(called_mutex);
  called.insert(function);
}
// Calls a function of the interface and remembers its name.
#define CALL(function, ...) (note_call(#function), function(__VA_ARGS__))
// A call that succeeds.
#define DO(function, ...) \
  ASSERT_GE(CALL(function, __VA_ARGS__), 0) << #function << ": " << last_error().message

xce_error_t last_error() {
  xce_error_t error;
  CALL(xcecli_last_error, &error);
  return error;
}

void check_privacy_of(const xce_event_t* event) {
  xce_viewer_t* stranger = nullptr;
  DO(xce_viewer_new, R"({"hides_jobs": true})", "a stranger", false, &stranger);
  xce_subject_t subject;
  DO(xce_event_subject, event, &subject);
  EXPECT_EQ(CALL(xce_viewer_sees, stranger, &subject),
            event->kind == XCE_EVENT_JOB ? XCE_SEES_NOTHING : XCE_SEES_ALL);
  EXPECT_TRUE(CALL(xce_viewer_sees_same, stranger, stranger));
  CALL(xce_free_viewer, stranger);
  char* json = nullptr;
  DO(xce_event_redacted_json, event, &json);
  EXPECT_TRUE(json == nullptr || subject.kind != XCE_SUBJECT_PUBLIC);
  CALL(xce_free_json, json);
}

struct Pushed {
  xce_event_kind_t kind;
  uint64_t id, query_id;  // id: of a job
  std::string name, json;
};

// A context of any role, with what was pushed to it.
class Member {
 public:
  Member(const std::string& masters, xce_host_role_t role, const std::string& name = "") {
    xce_client_config_t config;
    CALL(xce_client_config_init, &config);
    xce_cluster_config_t cluster;
    EXPECT_EQ(CALL(xce_parse_peers, masters.c_str(), &cluster, nullptr, 0), 0);
    EXPECT_EQ(CALL(xce_cluster_config_validate, &cluster, nullptr, 0), 0);
    EXPECT_EQ(CALL(xce_cluster_config_to_client_config, &cluster, &config), 0);
    EXPECT_EQ(CALL(xce_client_config_set_tls, &config, nullptr, nullptr, nullptr), 0);
    config.role = role;
    name.copy(config.name, sizeof config.name - 1);
    EXPECT_EQ(CALL(xcecli_ctx_init, &ctx_, &config), 0);
    CALL(xcecli_set_push_handler, ctx_, &Member::take, this);
    CALL(
        xcecli_set_reconnect_handler, ctx_,
        [](xcecli_ctx_t, void* self) {
          ++static_cast<Member*>(self)->connects;
          return 0;
        },
        this);
    CALL(
        xcecli_set_disconnect_handler, ctx_,
        [](xcecli_ctx_t, void* self) { ++static_cast<Member*>(self)->disconnects; }, this);
    EXPECT_EQ(CALL(xcecli_start, ctx_), 0) << last_error().message;
  }
  ~Member() {
    CALL(xcecli_stop, ctx_);
    EXPECT_EQ(xcecli_hello(ctx_, nullptr), -ECANCELED) << "it is stopped";
    CALL(xcecli_ctx_free, ctx_);
  }
  operator xcecli_ctx_t() const { return ctx_; }  // NOLINT: reads as the C interface does

  // Waits for such a push; what came before it, and itself, is forgotten.
  Pushed hear(xce_event_kind_t kind, uint64_t id = 0) {
    Pushed found{};
    EXPECT_TRUE(wait_until(
        [&] {
          std::lock_guard<std::mutex> lock(mutex_);
          const auto it = std::find_if(pushed_.begin(), pushed_.end(), [&](const Pushed& each) {
            return each.kind == kind && (id == 0 || each.id == id);
          });
          if (it == pushed_.end()) return false;
          found = *it;
          pushed_.erase(pushed_.begin(), it + 1);
          return true;
        },
        kLimit))
        << "no push of kind " << kind;
    return found;
  }

  std::atomic<int> connects{0}, disconnects{0};

 private:
  static void take(xcecli_ctx_t, const xce_event_t* event, void* self) {
    auto* const member = static_cast<Member*>(self);
    char* json = nullptr;
    EXPECT_GE(CALL(xce_event_json, event, &json), 0);
    const std::string text = json == nullptr ? "" : json;
    CALL(xce_free_json, json);
    EXPECT_GE(CALL(xce_event_public_json, event, &json), 0);
    EXPECT_TRUE(json == nullptr || event->kind == XCE_EVENT_JOB);
    CALL(xce_free_json, json);
    check_privacy_of(event);
    xce_fields_t* fields = nullptr;
    EXPECT_EQ(CALL(xce_event_fields, event, &fields), text.empty() ? -ENODATA : 0);
    int64_t id = 0;
    if (event->kind == XCE_EVENT_JOB) {
      EXPECT_EQ(xce_fields_get_int(fields, "job/id", &id), 0);
      EXPECT_EQ(id, event->job->id);
    }
    xce_free_fields(fields);
    std::lock_guard<std::mutex> lock(member->mutex_);
    member->pushed_.push_back({event->kind, event->job != nullptr ? event->job->id : event->id,
                               event->query_id, event->name == nullptr ? "" : event->name, text});
  }

  xcecli_ctx_t ctx_ = nullptr;
  std::mutex mutex_;
  std::vector<Pushed> pushed_;
};

class ClientFunctions : public ClusterTest {
 protected:
  // A job of /bin/sh -c command. Held: it waits until it is released.
  uint64_t submit(xcecli_ctx_t ctx, const std::string& command, bool hold = false) {
    const char* args[] = {"/bin/sh", "-c", command.c_str()};
    xce_job_spec_t spec;
    CALL(xce_job_spec_init, &spec);
    spec.args = args;
    spec.nargs = 3;
    const std::string dir = cluster_->dir();
    spec.work_dir = dir.c_str();
    spec.hold = hold;
    spec.requeue = true;
    xce_submitted_t out{};
    EXPECT_EQ(CALL(xcecli_jobsub, ctx, &spec, &out), 0) << last_error().message;
    return out.job;
  }
  // What `look` finds in the job as it stands now.
  template <typename Look>
  auto job(xcecli_ctx_t ctx, uint64_t id, Look look) {
    xce_job_page_t* page = nullptr;
    EXPECT_EQ(CALL(xcecli_jobinfo, ctx, id, &page), 0) << last_error().message;
    const auto found = look(page->jobs[0]);
    CALL(xce_free_job_page, page);
    return found;
  }
  bool becomes(xcecli_ctx_t ctx, uint64_t id, xce_job_state_t state) {
    return wait_until(
        [&] { return job(ctx, id, [](const xce_job_t& found) { return found.state; }) == state; },
        kLimit);
  }

  void without_a_cluster();
  void of_jobs(xcecli_ctx_t ctx);
  void of_fields_by_name(xcecli_ctx_t ctx);
  void of_operation_ids(xcecli_ctx_t ctx);
  void of_queues_and_limits(xcecli_ctx_t ctx);
  void of_hosts(xcecli_ctx_t ctx);
  void of_the_scheduler(xcecli_ctx_t ctx);
  void of_subscriptions(Member* user);
  void of_apiservers();
  void of_reflectors(xcecli_ctx_t user);
  void of_the_cluster(Member* user);
  void as_a_scheduler(xcecli_ctx_t user, Member* scheduler, uint64_t job);
  void as_a_worker(xcecli_ctx_t user, Member* worker, uint64_t job);

  uint64_t epoch_ = 0;    // of the scheduler that this test plays
  uint64_t reports_ = 0;  // of the worker
};

void ClientFunctions::without_a_cluster() {
  EXPECT_THAT(CALL(xce_version), testing::ContainsRegex("^[0-9]+[.][0-9]+[.][0-9]+$"));
  EXPECT_STREQ(CALL(xce_errname, -E_XCE_BUSY), "E_XCE_BUSY");
  EXPECT_STRNE(CALL(xce_strerror, -E_XCE_BUSY), "");
  char* failure = nullptr;
  EXPECT_STREQ(CALL(xcecli_error_code, -E_XCE_FORKED), "generic_forked");
  EXPECT_EQ(CALL(xcecli_error_argument, -E_XCE_FORKED, "job"), nullptr);
  EXPECT_EQ(CALL(xcecli_error_retry_class, -E_XCE_FORKED), XCE_RETRY_NEVER);
  DO(xcecli_error_json, -E_XCE_FORKED, &failure);
  xce_free_json(failure);
  EXPECT_TRUE(CALL(xce_is_retriable, -E_XCE_BUSY));
  EXPECT_FALSE(xce_is_retriable(-E_XCE_PERM));

  xce_client_config_t config;
  xce_client_config_init(&config);
  config.master_ports[0] = 1;  // nobody listens
  char line[512];
  EXPECT_GT(CALL(xce_candidate_line, &config, 0, line, sizeof line), 0);
  EXPECT_THAT(line, HasSubstr("localhost:1"));
  std::string logged;
  CALL(
      xce_set_log_callback,
      [](xce_log_level_t level, const char* said, void* to) {
        if (level >= XCE_LOG_WARN) *static_cast<std::string*>(to) += said;
      },
      &logged);
  xcecli_ctx_t ctx = nullptr;
  ASSERT_EQ(xcecli_ctx_init(&ctx, &config), 0);
  CALL(xcecli_set_deadline, ctx, 100);  // the context's own is two minutes
  EXPECT_EQ(xcecli_start(ctx), -E_XCE_NOT_READY);
  const xce_error_t error = last_error();
  EXPECT_EQ(error.status, -E_XCE_NOT_READY);
  EXPECT_GT(CALL(xce_unreached_line, 1, error.trail, true, line, sizeof line), 0);
  EXPECT_THAT(line, HasSubstr("localhost:1"));
  xcecli_ctx_free(ctx);
  EXPECT_THAT(logged, HasSubstr("attempts"));
  ClusterTest::SetUp();  // its log callback again
}

void ClientFunctions::of_jobs(xcecli_ctx_t ctx) {
  const uint64_t id = submit(ctx, "echo first; sleep 600");
  ASSERT_TRUE(becomes(ctx, id, XCE_JOB_RUNNING));
  xce_log_chunk_t* chunk = nullptr;
  DO(xcecli_joblog_wait, ctx, id, XCE_STDOUT, 0, 100, 10000, &chunk);
  EXPECT_EQ(std::string(reinterpret_cast<char*>(chunk->data), chunk->len), "first\n");
  CALL(xce_free_log_chunk, chunk);
  DO(xcecli_joblog, ctx, id, XCE_STDOUT, 2, 3, &chunk);
  EXPECT_EQ(std::string(reinterpret_cast<char*>(chunk->data), chunk->len), "rst");
  xce_free_log_chunk(chunk);
  const std::string file = cluster_->dir() + "/step";
  const char* const step[] = {"/bin/sh", "-c", "echo $XCE_JOB_ID >step"};
  DO(xcecli_runtask, ctx, id, step, 3);
  EXPECT_TRUE(wait_until([&] { return !read_file(file).empty(); }, kLimit));

  const uint64_t held = submit(ctx, "true", /*hold=*/true);
  xce_job_spec_t change;
  xce_job_spec_init(&change);
  change.name = "renamed";
  EXPECT_EQ(CALL(xcecli_jobmodify, ctx, &held, 1, &change, 4), 1);
  EXPECT_EQ(job(ctx, held, [](const xce_job_t& found) { return std::string(found.spec.name); }),
            "renamed");
  const uint64_t both[] = {id, held};
  EXPECT_EQ(CALL(xcecli_jobctrl, ctx, both, 2, XCE_JOBCTRL_KILL, 0, false), 2);
  EXPECT_TRUE(becomes(ctx, id, XCE_JOB_KILLED));

  xce_job_filter_t filter{};
  filter.name = "renamed";
  xce_job_page_t* page = nullptr;
  DO(xcecli_joblist, ctx, &filter, &page);
  EXPECT_EQ(page->njobs, 1u);
  xce_free_job_page(page);
  DO(xcecli_jobhist, ctx, &filter, &page);
  ASSERT_EQ(page->njobs, 1u);
  EXPECT_EQ(page->jobs[0].id, held);
  xce_free_job_page(page);
  char* answer = nullptr;
  DO(xcecli_json, ctx, "jobinfo", absl::StrCat("{\"id\": ", held, "}").c_str(), &answer);
  EXPECT_THAT(answer, testing::ContainsRegex("\"name\": ?\"renamed\""));
  xce_free_json(answer);
  xce_user_t* users = nullptr;
  size_t n = 0;
  DO(xcecli_userlist, ctx, &users, &n);
  ASSERT_EQ(n, 1u);
  EXPECT_GE(users[0].finished, 2u);
  CALL(xce_free_users, users, n);
}

void ClientFunctions::of_fields_by_name(xcecli_ctx_t ctx) {
  const char* const args[] = {"true"};
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  spec.args = args;
  spec.nargs = 1;
  xce_fields_t* fields = CALL(xce_fields_new);
  DO(xce_fields_set_bool, fields, "hold", true);
  DO(xce_fields_set_text, fields, "comment", "by \"name\"");
  xce_submitted_t made{};
  DO(xcecli_jobsub_here, ctx, &spec, fields, &made);
  DO(xcecli_jobsub_with, ctx, &spec, fields, &made);
  CALL(xce_free_fields, fields);

  fields = xce_fields_new();
  DO(xce_fields_set_json, fields, "ids", absl::StrCat("[", made.job, "]").c_str());
  DO(xce_fields_set_int, fields, "priority", -5);
  xce_fields_t* answer = nullptr;
  DO(xcecli_call, ctx, "jobmodify", fields, &answer);
  int64_t number = 0;
  DO(xce_fields_get_int, answer, "changed", &number);
  EXPECT_EQ(number, 1);
  xce_free_fields(answer);
  xce_free_fields(fields);

  xce_job_page_t* page = nullptr;
  DO(xcecli_jobinfo, ctx, made.job, &page);
  EXPECT_EQ(page->jobs[0].state, XCE_JOB_HELD);
  DO(xce_job_fields, page, 0, &fields);
  xce_free_job_page(page);
  const char* text = nullptr;
  size_t n = 0;
  DO(xce_fields_get_text, fields, "comment", &text);
  EXPECT_STREQ(text, "by \"name\"");
  DO(xce_fields_get_int, fields, "priority", &number);
  EXPECT_EQ(number, -5);
  DO(xce_fields_get_count, fields, "args", &n);
  EXPECT_EQ(n, 1u);
  xce_free_fields(fields);
  DO(xcecli_jobctrl, ctx, &made.job, 1, XCE_JOBCTRL_KILL, 0, false);

  xce_host_t* hosts = nullptr;
  DO(xcecli_workerlist, ctx, &hosts, &n);
  DO(xce_host_fields, hosts, 0, &fields);
  DO(xce_fields_get_int, fields, "cpus", &number);
  EXPECT_EQ(number, hosts[0].attrs.cpus);
  xce_free_fields(fields);
  xce_free_hosts(hosts, n);

  xce_queue_t* queues = nullptr;
  bool open = false;
  DO(xcecli_queuelist, ctx, &queues, &n);
  DO(xce_queue_fields, queues, 0, &fields);
  DO(xce_fields_get_bool, fields, "open", &open);
  EXPECT_TRUE(open);
  xce_free_fields(fields);
  xce_free_queues(queues, n);
}

void ClientFunctions::of_operation_ids(xcecli_ctx_t ctx) {
  xce_op_id_t id, same;
  char text[XCE_OP_ID_TEXT_LEN];
  DO(xcecli_make_op_id, ctx, &id);
  DO(xce_op_id_text, &id, text, sizeof text);
  DO(xce_op_id_parse, text, &same);
  xce_queue_t queue{};
  queue.name = "once";
  DO(xcecli_set_op_id, ctx, &id);
  DO(xcecli_queuectrl, ctx, XCE_QUEUE_CREATE, &queue);
  DO(xcecli_set_op_id, ctx, &same);
  DO(xcecli_queuectrl, ctx, XCE_QUEUE_CREATE, &queue);  // the first answer
  EXPECT_EQ(xcecli_queuectrl(ctx, XCE_QUEUE_CREATE, &queue), -E_XCE_INVALID) << "it exists";
  for (int i = 0; i < 2; ++i) {
    DO(xce_op_id_of_key, "order 7", &id);
    DO(xcecli_set_op_id, ctx, &id);
    DO(xcecli_queuectrl, ctx, XCE_QUEUE_REMOVE, &queue);
  }
  EXPECT_EQ(xcecli_queuectrl(ctx, XCE_QUEUE_REMOVE, &queue), -E_XCE_NOENT) << "it is gone";
}

void ClientFunctions::of_queues_and_limits(xcecli_ctx_t ctx) {
  xce_queue_t queue{};
  queue.name = "night";
  queue.priority = 3;
  queue.open = queue.active = true;
  DO(xcecli_queuectrl, ctx, XCE_QUEUE_CREATE, &queue);
  queue.priority = 4;
  queue.max_running = 2;
  DO(xcecli_queuemodify, ctx, &queue, XCE_QUEUE_MAX_RUNNING);
  xce_queue_t* queues = nullptr;
  size_t n = 0;
  DO(xcecli_queuelist, ctx, &queues, &n);
  const auto* const night = std::find_if(queues, queues + n, [](const xce_queue_t& each) {
    return std::string(each.name) == "night";
  });
  ASSERT_NE(night, queues + n);
  EXPECT_EQ(night->priority, 3) << "the mask does not name it";
  EXPECT_EQ(night->max_running, 2u);
  CALL(xce_free_queues, queues, n);

  xce_limits_t limits{};
  limits.jobs = 5;
  DO(xcecli_limitctrl, ctx, "ann", &limits, XCE_LIMIT_JOBS);
  xce_limit_use_t* uses = nullptr;
  DO(xcecli_limitlist, ctx, "ann", &uses, &n);
  ASSERT_EQ(n, 2u);
  EXPECT_STREQ(uses[0].user, "ann");
  EXPECT_EQ(uses[0].limits.jobs, 5u);
  EXPECT_STREQ(uses[1].user, "*");
  CALL(xce_free_limits, uses, n);
}

void ClientFunctions::of_hosts(xcecli_ctx_t ctx) {
  for (const bool drained : {true, false}) {
    DO(xcecli_hostctrl, ctx, drained ? XCE_HOST_DRAIN : XCE_HOST_RESUME, "host1", "to be cleaned");
    xce_host_t* hosts = nullptr;
    size_t n = 0;
    DO(xcecli_workerlist, ctx, &hosts, &n);
    ASSERT_EQ(n, 1u);
    EXPECT_STREQ(hosts[0].attrs.name, "host1");
    EXPECT_EQ(hosts[0].drained, drained);
    EXPECT_STREQ(hosts[0].drain_reason, drained ? "to be cleaned" : "");
    CALL(xce_free_hosts, hosts, n);
  }
  xce_hello_t hello{};
  DO(xcecli_hello, ctx, &hello);
  EXPECT_STREQ(hello.version, CALL(xce_version));
  const char *host = "host1", *user = "ann";
  xce_reservation_t wanted{};
  wanted.name = "course";
  wanted.hosts = &host;
  wanted.users = &user;
  wanted.nhosts = wanted.nusers = 1;
  wanted.start_ms = hello.server_ms + 3'600'000;
  wanted.end_ms = hello.server_ms + 7'200'000;
  DO(xcecli_reservationctrl, ctx, XCE_RESERVATION_CREATE, &wanted);
  xce_reservation_t* reservations = nullptr;
  size_t n = 0;
  DO(xcecli_reservationlist, ctx, &reservations, &n);
  ASSERT_EQ(n, 1u);
  EXPECT_EQ(reservations[0].end_ms, wanted.end_ms);
  CALL(xce_free_reservations, reservations, n);
  DO(xcecli_reservationctrl, ctx, XCE_RESERVATION_REMOVE, &wanted);
  xce_policy_t matlab{};
  matlab.kind = XCE_LICENSE;
  matlab.license.name = "matlab";
  matlab.license.total = 3;
  // Once all controllers have told one another that they know licences.
  ASSERT_TRUE(
      wait_until([&] { return CALL(xcecli_policyctrl, ctx, false, &matlab) == 0; }, kLimit));
  xce_policy_t* policies = nullptr;
  DO(xcecli_policylist, ctx, &policies, &n);
  ASSERT_EQ(n, 1u);
  EXPECT_STREQ(policies[0].license.name, "matlab");
  CALL(xce_free_policies, policies, n);
  DO(xcecli_policyctrl, ctx, true, &matlab);
}

void ClientFunctions::of_the_scheduler(xcecli_ctx_t ctx) {
  char words[512] = "";
  DO(xcecli_schedadmin, ctx, "status", words, sizeof words);
  EXPECT_THAT(words,
              testing::ContainsRegex("^epoch [0-9]+, [0-9]+ jobs wait; [0-9]+ scheduling rounds"));
  EXPECT_EQ(xcecli_schedadmin(ctx, "dance", words, sizeof words), -E_XCE_INVALID);
  EXPECT_THAT(last_error().message, HasSubstr("status"));
}

void ClientFunctions::of_subscriptions(Member* user) {
  xce_hello_t hello{};
  DO(xcecli_hello, *user, &hello);
  DO(xcecli_subscribe, *user, hello.applied);
  const uint64_t first = submit(*user, "true", /*hold=*/true);
  EXPECT_THAT(user->hear(XCE_EVENT_JOB, first).json, testing::ContainsRegex("\"kind\": ?\"job\""));
  DO(xcecli_unsubscribe, *user);
  const uint64_t second = submit(*user, "true", /*hold=*/true);
  DO(xcecli_subscribe_jobs, *user, &first, 1);
  const uint64_t both[] = {second, first};
  EXPECT_EQ(xcecli_jobctrl(*user, both, 2, XCE_JOBCTRL_KILL, 0, false), 2);
  EXPECT_EQ(user->hear(XCE_EVENT_JOB).id, first) << "of this job alone, and from now on";
  DO(xcecli_unsubscribe, *user);
}

void ClientFunctions::of_apiservers() {
  Member api(cluster_->masters(), HostRole_apiserver, "api");
  DO(xcecli_act_for, api, "ann", 1000, 1000, false);
  const uint64_t id = submit(api, "true", /*hold=*/true);
  EXPECT_EQ(xcecli_hostctrl(api, XCE_HOST_DRAIN, "host1", "no"), -E_XCE_PERM);
  char* answer = nullptr;
  DO(xcecli_act_for, api, nullptr, 0, 0, false);
  DO(xcecli_json, api, "accessctrl", R"({"add": {"operators": ["olga"]}})", &answer);
  xce_free_json(answer);
  DO(xcecli_json, api, "weightctrl", R"({"hosts": "big[1-2]", "weight": 10})", &answer);
  xce_free_json(answer);
  DO(xcecli_act_for, api, "olga", 1001, 1001, false);
  EXPECT_EQ(xcecli_hostctrl(api, XCE_HOST_DRAIN, "nowhere", "no"), -E_XCE_NOENT);
  DO(xcecli_act_without_roles, api);
  DO(xcecli_act_with_token, api, "0123456789abcdef", nullptr, "user", "shop");
  EXPECT_EQ(xcecli_hostctrl(api, XCE_HOST_DRAIN, "nowhere", "no"), -E_XCE_PERM);
  DO(xcecli_act_for, api, nullptr, 0, 0, false);
  EXPECT_EQ(job(api, id, [](const xce_job_t& found) { return std::string(found.spec.user); }),
            "ann");
}

void ClientFunctions::of_reflectors(xcecli_ctx_t user) {
  struct Told {
    std::atomic<uint64_t> revision{0}, job{0};
  } told;
  xce_reflector_t reflector{};
  reflector.role = HostRole_apiserver;
  reflector.hello_interval_ms = 100;
  reflector.in_step = [](void* to, uint64_t revision) {
    static_cast<Told*>(to)->revision = revision;
  };
  reflector.event = [](void* to, const xce_event_t* event) {
    if (event->kind == XCE_EVENT_JOB) static_cast<Told*>(to)->job = event->job->id;
  };
  Member api(cluster_->masters(), HostRole_apiserver, "api");
  std::thread runs([&] { EXPECT_EQ(CALL(xcecli_reflect, api, &reflector, &told), -ECANCELED); });
  EXPECT_TRUE(wait_until([&] { return told.revision > 0; }, kLimit));
  const uint64_t id = submit(user, "true", /*hold=*/true);
  EXPECT_TRUE(wait_until([&] { return told.job == id; }, kLimit));
  xcecli_stop(api);
  runs.join();
}

void ClientFunctions::of_the_cluster(Member* user) {
  xce_cluster_status_t* status = nullptr;
  DO(xcecli_clusterconf, *user, &status);
  EXPECT_EQ(status->nnodes, 3u);
  EXPECT_GT(status->heartbeat_ms, 0u);
  CALL(xce_free_cluster_status, status);

  xce_backup_part_t* part = nullptr;
  DO(xcecli_backup, *user, 0, 0, &part);
  const uint64_t backup = part->id, total = part->total;
  EXPECT_EQ(part->len, 0u);
  CALL(xce_free_backup_part, part);
  uint64_t read = 0;
  while (read < total) {
    DO(xcecli_backup, *user, backup, read, &part);
    ASSERT_GT(part->len, 0u);
    read += part->len;
    xce_free_backup_part(part);
  }
  EXPECT_EQ(read, total);

  DO(xcecli_clusterstatus, *user, &status);
  const uint64_t primary = status->node_id, next = primary % 3 + 1;
  xce_free_cluster_status(status);
  const uint64_t generation = CALL(xcecli_generation, *user);
  char before[300], after[300], stats[1024];
  CALL(xcecli_current_master, *user, before, sizeof before);
  const uint64_t any_job = 1;
  DO(xcecli_subscribe_jobs, *user, &any_job, 1);
  DO(xcecli_memberctrl, *user, XCE_MEMBER_TRANSFER, next, nullptr, 0);
  user->hear(XCE_EVENT_GAP);
  EXPECT_TRUE(wait_until([&] { return user->disconnects > 0; }, kLimit));
  ASSERT_TRUE(
      wait_until([&] { return cluster_->primary() == static_cast<int>(next) - 1; }, kLimit));
  DO(xcecli_clusterstatus, *user, &status);
  EXPECT_EQ(status->node_id, next);
  xce_free_cluster_status(status);
  xcecli_current_master(*user, after, sizeof after);
  EXPECT_STRNE(before, after);
  EXPECT_GT(xcecli_generation(*user), generation);
  EXPECT_GT(user->connects, 1);
  DO(xcecli_stats_json, *user, stats, sizeof stats);
  EXPECT_THAT(stats, HasSubstr("\"reconnects\":"));
  DO(xcecli_nop, *user);
}

// What a daemon answers to a question that was pushed to it.
void answer(xcecli_ctx_t daemon, const Pushed& question) {
  char words[] = "by hand";
  xce_log_chunk_t chunk{};
  chunk.query_id = question.query_id;
  chunk.data = reinterpret_cast<uint8_t*>(words);
  chunk.len = std::strlen(words);
  chunk.eof = true;
  DO(xcecli_joblog_answer, daemon, &chunk);
}

// From a waiting job to its dispatch to the host "mine".
void ClientFunctions::as_a_scheduler(xcecli_ctx_t user, Member* scheduler, uint64_t id) {
  DO(xcecli_wakeup, user);
  scheduler->hear(XCE_EVENT_WAKEUP);
  char words[64] = "";
  std::thread asker([&] {
    EXPECT_EQ(xcecli_schedadmin(user, "status", words, sizeof words), 0) << last_error().message;
  });
  const Pushed question = scheduler->hear(XCE_EVENT_SCHED_ADMIN);
  EXPECT_EQ(question.name, "status");
  answer(*scheduler, question);
  asker.join();
  EXPECT_STREQ(words, "by hand");

  const xce_pend_reason_t reason = {id, "the moon is full", false};
  DO(xcecli_set_pend_reason, *scheduler, epoch_, &reason, 1);
  EXPECT_EQ(job(user, id, [](const xce_job_t& found) { return std::string(found.reason); }),
            reason.reason);
  const xce_estimate_t estimate = {id, 4'000'000'000'000};
  DO(xcecli_estimates, *scheduler, epoch_, &estimate, 1);
  EXPECT_TRUE(wait_until(
      [&] {
        return job(user, id, [](const xce_job_t& found) { return found.estimated_start_ms; }) ==
               estimate.start_ms;
      },
      kLimit));
  xce_alloc_t place{};
  place.host = "mine";
  place.cpus = 1;
  const xce_dispatch_t start[] = {{id, 1, &place, 1}, {999'999, 1, &place, 1}};
  int fates[2] = {-1, -1};
  DO(xcecli_jobdispatch, *scheduler, epoch_, start, 2, fates);
  EXPECT_EQ(fates[0], 0);
  EXPECT_NE(fates[1], 0) << "there is no such job";
}

// The life of a job on the host "mine", as its worker reports it.
void ClientFunctions::as_a_worker(xcecli_ctx_t user, Member* worker, uint64_t id) {
  const xce_gres_t gpu = {"gpu", 2, nullptr, 0};
  DO(xcecli_update_resvals, *worker, &gpu, 1);
  uint32_t count = 0;
  DO(xcecli_resval, user, "gpu", &count);
  EXPECT_EQ(count, 2u);
  xce_gres_t* all = nullptr;
  size_t n = 0;
  DO(xcecli_reslist, user, &all, &n);
  ASSERT_EQ(n, 3u) << "cpus and memory, too";
  EXPECT_STREQ(all[1].name, "gpu");
  CALL(xce_free_gres, all, n);
  DO(xcecli_heartbeat, *worker);

  worker->hear(XCE_EVENT_JOB, id);
  xce_report_t report{};
  report.job = id;
  report.attempt = 1;
  const auto next = [&] {
    report.outbox_seq = ++reports_;
    return &report;
  };
  DO(xcecli_notify_jobstart, *worker, 1, next());
  EXPECT_TRUE(becomes(user, id, XCE_JOB_RUNNING));
  DO(xcecli_notify_jobstop, *worker, 1, next());
  EXPECT_TRUE(becomes(user, id, XCE_JOB_SUSPENDED));
  report.kind = XCE_NOTIFY_RESUMED;
  DO(xcecli_notify, *worker, 1, next(), 1);
  EXPECT_TRUE(becomes(user, id, XCE_JOB_RUNNING));
  report.usage.cpu_ms = 7;
  DO(xcecli_notify_jobchkpt, *worker, 1, next());
  EXPECT_TRUE(wait_until(
      [&] { return job(user, id, [](const xce_job_t& found) { return found.usage.cpu_ms; }) == 7; },
      kLimit));
  std::thread asker([&] {
    xce_log_chunk_t* chunk = nullptr;
    EXPECT_EQ(xcecli_joblog(user, id, XCE_STDOUT, 0, 100, &chunk), 0) << last_error().message;
    EXPECT_EQ(chunk == nullptr ? 0 : chunk->len, std::strlen("by hand"));
    xce_free_log_chunk(chunk);
  });
  answer(*worker, worker->hear(XCE_EVENT_LOG_QUERY, id));
  asker.join();
}

TEST_F(ClientFunctions, DoWhatTheirDocumentationSays) {
  ClusterOptions options;
  options.workers = options.schedulers = 1;
  ASSERT_NO_FATAL_FAILURE(start(options));
  ASSERT_TRUE(cluster_->wait_hosts(1, kLimit));
  without_a_cluster();
  Member user(cluster_->masters(), HostRole_user);
  of_jobs(user);
  of_fields_by_name(user);
  of_operation_ids(user);
  of_queues_and_limits(user);
  of_hosts(user);
  of_the_scheduler(user);
  of_subscriptions(&user);
  of_apiservers();
  of_reflectors(user);
  of_the_cluster(&user);

  xce_client_config_t found;
  setenv("XCE_MASTERS", cluster_->masters().c_str(), 1);
  DO(xce_client_config_load, &found);
  unsetenv("XCE_MASTERS");

  // From here on this test is the scheduler, and the worker of a host of its own.
  cluster_->scheduler(0).terminate();
  Member scheduler(cluster_->masters(), HostRole_scheduler, "mine");
  Member worker(cluster_->masters(), HostRole_worker, "mine");
  xce_joined_t joined{};
  DO(xcecli_join, scheduler, HostRole_scheduler, nullptr, 0, &joined);
  EXPECT_TRUE(joined.active);
  epoch_ = joined.epoch;
  xce_host_attrs_t host{};
  host.name = "mine";
  host.cpus = 1;
  host.memory_mb = 1000;
  DO(xcecli_join, worker, HostRole_worker, &host, 1, &joined);
  const uint64_t id = submit(user, "true");
  as_a_scheduler(user, &scheduler, id);
  as_a_worker(user, &worker, id);

  xce_queue_t queue{};
  queue.name = "default";
  queue.preemptible = true;
  DO(xcecli_queuemodify, user, &queue, XCE_QUEUE_PREEMPTIBLE);
  const xce_eviction_t eviction = {id, 1, "others go first"};
  DO(xcecli_jobevict, scheduler, epoch_, &eviction, 1);
  worker.hear(XCE_EVENT_JOB, id);
  xce_report_t end{};
  end.job = id;
  end.attempt = 1;
  end.outcome = XCE_JOB_KILLED;
  end.outbox_seq = ++reports_;
  DO(xcecli_notify_jobfail, worker, 1, &end);
  EXPECT_TRUE(becomes(user, id, XCE_JOB_PENDING)) << "it waits again";
  xce_alloc_t place{};
  place.host = "mine";
  place.cpus = 1;
  const xce_dispatch_t again = {id, 2, &place, 1};
  DO(xcecli_jobdispatch, scheduler, epoch_, &again, 1, nullptr);
  setenv("XCE_JOB_ID", std::to_string(id).c_str(), 1);
  setenv("XCE_ATTEMPT", "1", 1);
  EXPECT_EQ(xcecli_checkpoint(user, "/saved"), -E_XCE_STALE);
  setenv("XCE_ATTEMPT", "2", 1);
  DO(xcecli_checkpoint, user, "/saved");
  unsetenv("XCE_JOB_ID");
  unsetenv("XCE_ATTEMPT");
  EXPECT_EQ(xcecli_checkpoint(user, nullptr), -EINVAL);
  end.attempt = 2;
  end.outcome = XCE_JOB_COMPLETED;
  end.outbox_seq = ++reports_;
  DO(xcecli_notify_jobfinish, worker, 1, &end);
  xce_job_page_t* ended = nullptr;
  DO(xcecli_jobwait, user, id, 20000, &ended);
  ASSERT_EQ(ended->njobs, 1u);
  EXPECT_EQ(ended->jobs[0].state, XCE_JOB_COMPLETED);
  xce_free_job_page(ended);
  if (HasFailure()) return;

  const std::string exported = read_file("libxce/abi/libxce.map");
  int functions = 0;
  for (const auto word : absl::StrSplit(exported, absl::ByAnyChar(" \n"))) {
    if (!absl::StartsWith(word, "xce") || !absl::EndsWith(word, ";")) continue;
    ++functions;
    const std::string name(word.substr(0, word.size() - 1));
    EXPECT_TRUE(called.count(name)) << name << " is not called by this test";
  }
  EXPECT_GT(functions, 50);
}

}  // namespace
}  // namespace xce::e2e
