// The loadable part: a server of OpenPMIx for the tasks of one host. It runs with the host's
// library, which may be older than the headers. Avoid their macros, which call newer functions.
#include "worker/step/pmix.h"

#include <pmix.h>
#include <pmix_server.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstring>
#include <deque>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::worker {
namespace {

class Server;
Server* server = nullptr;  // the library has one a process, and so have its calls

using Version = std::array<int, 3>;
constexpr Version kOldestLibrary = {3, 2, 0};
// The reply to a group's members has another layout in PMIx 4.2.2, and again in 6. The clients in
// Open MPI 5 misread those, and may then give different communicators the same ID.
constexpr Version kFirstForGroups = {4, 2, 8}, kTooNewForGroups = {6, 0, 0};

// Attributes for the library, and the memory that they point to.
struct Infos {
  pmix_value_t& add_value(const char* key, pmix_data_type_t type) {
    pmix_info_t& info = all.emplace_back();
    std::string_view(key).copy(info.key, PMIX_MAX_KEYLEN);
    info.value.type = type;
    return info.value;
  }
  void add(const char* key, uint32_t number) { add_value(key, PMIX_UINT32).data.uint32 = number; }
  void add(const char* key, const std::string& text) {
    add_value(key, PMIX_STRING).data.string = texts.emplace_back(text).data();
  }
  std::vector<pmix_info_t> all;
  std::deque<std::string> texts;
};

// Calls a function that ends with a callback and its argument, and waits for the result.
template <typename Function, typename... Arguments>
pmix_status_t call_and_wait(Function function, Arguments... arguments) {
  using Result = std::promise<pmix_status_t>;
  const pmix_op_cbfunc_t done = [](pmix_status_t status, void* result) {
    Result(std::move(*static_cast<Result*>(result))).set_value(status);
  };
  Result result;
  std::future<pmix_status_t> future = result.get_future();
  const pmix_status_t status = function(arguments..., done, &result);
  if (status == PMIX_SUCCESS) return future.get();
  return status == PMIX_OPERATION_SUCCEEDED ? PMIX_SUCCESS : status;
}

// The host's library. Nothing if its description, such as "3.2.3" or "OpenPMIx 4.2.2 (...)", has no
// version.
std::optional<Version> library_version() {
  const char* const text = PMIx_Get_version();
  Version version{};
  const char* const digits = text + std::strcspn(text, "0123456789");
  if (std::sscanf(digits, "%d.%d.%d", &version[0], &version[1], &version[2]) < 2) return {};
  return version;
}

std::string wrong_library(const std::string& need) {
  return absl::StrCat(need, ", but this host has ", PMIx_Get_version(), "; use mpirun instead");
}

// Returns the value of an attribute, or null.
const pmix_value_t* find_value(const pmix_info_t infos[], size_t count, const char* key,
                               pmix_data_type_t type) {
  for (size_t i = 0; i < count; ++i)
    if (std::strcmp(infos[i].key, key) == 0 && infos[i].value.type == type) return &infos[i].value;
  return nullptr;
}

// The keys of letters. Their number is a rank.
constexpr char kWantsData[] = "get", kHasData[] = "data", kHasNoData[] = "none";

// Ends a collective operation. `id` is unique in the step, and `parts` has the data of all hosts.
using Completion = std::function<void(uint64_t id, std::string_view parts)>;

class Server final : public PmixServer {
 public:
  explicit Server(const Plan& plan) : plan_(plan), fd_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}
  ~Server() override {
    if (open_) PMIx_server_finalize();
    server = nullptr;
    std::error_code ignored;
    if (!dir_.empty()) std::filesystem::remove_all(dir_, ignored);
    close(fd_);
  }

  // "" or what is wrong.
  std::string open();

  std::vector<std::string> variables(size_t task) override;
  int fd() const override { return fd_; }
  std::optional<std::string> take_part() override;
  void all_met(std::string_view parts) override;
  std::optional<Abort> take_abort() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(aborted_, std::nullopt);
  }
  void release_aborting_tasks() override;
  std::vector<stream::GroupData> take_group_parts() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(group_parts_, {});
  }
  void group_done(const stream::GroupData& result) override;
  std::string take_errors() override;
  std::vector<PhaseChange> take_phases() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(phases_, {});
  }
  std::vector<Letter> take_letters() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(letters_, {});
  }
  void receive(const Letter& letter) override;

  // On the library's thread.
  // Exchanges `part` among the hosts of `members`. Ends the step if it cannot.
  void exchange(const std::string& name, const std::vector<pmix_proc_t>& members, std::string part,
                Completion done);
  // `then` runs later, on the main thread: the library holds a lock that its callback takes.
  void print(std::string_view text, std::function<void()> then);
  // Ends the step with an error message.
  void refuse(const std::string& reason);
  pmix_status_t fence(const std::string& part, pmix_modex_cbfunc_t go_on, void* cookie);
  void enter(PhaseChange change);
  // Asks a task's host for its data.
  pmix_status_t fetch(const pmix_proc_t& task, pmix_modex_cbfunc_t done, void* cookie);
  void send(Letter letter);
  // `release` lets the task exit. It may be null.
  void abort(Abort request, std::function<void()> release);

 private:
  pmix_status_t register_step();
  pmix_proc_t name_of(uint32_t rank) const {
    pmix_proc_t proc{};
    name_.copy(proc.nspace, PMIX_MAX_NSLEN);
    proc.rank = rank;
    return proc;
  }

  const Plan plan_;
  const int fd_;
  const std::string name_ = absl::StrCat("xce.", plan_.name);
  std::string dir_;
  bool open_ = false;
  uint32_t local_groups_ = 0;  // for the library's thread
  std::mutex mutex_;           // guards all below
  std::vector<stream::GroupData> group_parts_;
  std::map<std::string, Completion> exchanges_;  // by key
  std::vector<PhaseChange> phases_;
  std::vector<Letter> letters_;
  // By rank, oldest first. Each has its own request, because the task may add data in between.
  std::multimap<uint32_t, std::pair<pmix_modex_cbfunc_t, void*>> fetches_;
  std::string errors_;
  std::vector<std::function<void()>> after_errors_;
  std::optional<std::string> part_;
  pmix_modex_cbfunc_t go_on_ = nullptr;  // of the fence that waits
  void* cookie_ = nullptr;
  std::optional<Abort> aborted_;
  std::vector<std::function<void()>> abort_releases_;
};

void hand_over(pmix_modex_cbfunc_t done, void* cookie, std::string_view parts) {
  auto* const kept = new std::string(parts);
  const pmix_release_cbfunc_t release = [](void* text) { delete static_cast<std::string*>(text); };
  done(PMIX_SUCCESS, kept->data(), kept->size(), cookie, release, kept);
}

pmix_status_t on_fence(const pmix_proc_t procs[], size_t count, const pmix_info_t*, size_t,
                       char* data, size_t size, pmix_modex_cbfunc_t go_on, void* cookie) {
  const std::string part = data == nullptr ? "" : std::string(data, size);
  free(data);
  if (count == 1 && procs[0].rank == PMIX_RANK_WILDCARD) return server->fence(part, go_on, cookie);
  const auto done = [=](uint64_t, std::string_view parts) { hand_over(go_on, cookie, parts); };
  server->exchange("fence", {procs, procs + count}, part, done);
  return PMIX_SUCCESS;
}

// What the library needs to finish constructing a group.
struct ConstructedGroup {
  ConstructedGroup(std::vector<pmix_proc_t> procs, uint64_t id, std::string_view parts)
      : members(std::move(procs)), array{PMIX_PROC, members.size(), members.data()} {
    infos.add_value(PMIX_GROUP_MEMBERSHIP, PMIX_DATA_ARRAY).data.darray = &array;
    infos.add_value(PMIX_GROUP_CONTEXT_ID, PMIX_SIZE).data.size = id;
    if (parts.empty()) return;
    // The library may take these bytes and free them. It then clears the pointer.
    data = &infos.add_value(PMIX_GROUP_ENDPT_DATA, PMIX_BYTE_OBJECT).data.bo;
    data->bytes = static_cast<char*>(malloc(parts.size()));
    data->size = parts.copy(data->bytes, parts.size());
  }
  ConstructedGroup(const ConstructedGroup&) = delete;
  ConstructedGroup& operator=(const ConstructedGroup&) = delete;
  ~ConstructedGroup() {
    if (data != nullptr) free(data->bytes);
  }

  std::vector<pmix_proc_t> members;
  pmix_data_array_t array;
  Infos infos;
  pmix_byte_object_t* data = nullptr;
};

// With MPI Sessions, Open MPI constructs a group for each new communicator. That gives it an ID,
// and tells the members each other's local numbers for it.
pmix_status_t on_group(pmix_group_operation_t operation, char name[], const pmix_proc_t procs[],
                       size_t count, const pmix_info_t infos[], size_t info_count,
                       pmix_info_cbfunc_t reply, void* cookie) {
  // Nothing is kept about a group. If this used `reply`, PMIx 5.0 would repeat the call for a group
  // on one host, free its record twice, and hang.
  if (operation == PMIX_GROUP_DESTRUCT) return PMIX_OPERATION_SUCCEEDED;
  if (const auto version = library_version();
      version && (*version < kFirstForGroups || *version >= kTooNewForGroups)) {
    server->refuse(wrong_library("MPI Sessions need PMIx 4.2.8 to 5"));
    return PMIX_SUCCESS;
  }
  const std::vector<pmix_proc_t> members(procs, procs + count);
  const auto* const data = find_value(infos, info_count, PMIX_GROUP_ENDPT_DATA, PMIX_BYTE_OBJECT);
  std::string part = data == nullptr ? "" : std::string(data->data.bo.bytes, data->data.bo.size);
  const auto done = [=](uint64_t id, std::string_view parts) {
    auto* const group = new ConstructedGroup(members, id, parts);
    const auto release = [](void* kept) { delete static_cast<ConstructedGroup*>(kept); };
    reply(PMIX_SUCCESS, group->infos.all.data(), group->infos.all.size(), cookie, release, group);
  };
  server->exchange(absl::StrCat("group ", name), members, std::move(part), done);
  return PMIX_SUCCESS;
}

// Open MPI 5 sends its error messages this way, instead of printing them.
void on_log(const pmix_proc_t*, const pmix_info_t infos[], size_t count, const pmix_info_t*, size_t,
            pmix_op_cbfunc_t done, void* cookie) {
  const pmix_value_t* const text = find_value(infos, count, PMIX_LOG_STDERR, PMIX_STRING);
  const bool known = text != nullptr && text->data.string != nullptr;
  server->print(known ? text->data.string : "", [=] {
    if (done != nullptr) done(known ? PMIX_SUCCESS : PMIX_ERR_NOT_SUPPORTED, cookie);
  });
}

pmix_status_t on_abort(const pmix_proc_t* task, void*, int code, const char*, pmix_proc_t*, size_t,
                       pmix_op_cbfunc_t done, void* cookie) {
  server->abort({task->rank, code}, [=] {
    if (done != nullptr) done(PMIX_SUCCESS, cookie);
  });
  return PMIX_SUCCESS;
}

template <stream::MpiPhase kPhase>
pmix_status_t on_phase(const pmix_proc_t* task, void*, pmix_op_cbfunc_t, void*) {
  server->enter({task->rank, kPhase});
  return PMIX_OPERATION_SUCCEEDED;
}

// A task reads data that no fence has brought here.
pmix_status_t on_direct_modex(const pmix_proc_t* task, const pmix_info_t*, size_t,
                              pmix_modex_cbfunc_t done, void* cookie) {
  return server->fetch(*task, done, cookie);
}

// `answer` is a Letter that says so far that there is no data.
void on_own_data(pmix_status_t status, char* data, size_t size, void* answer) {
  const std::unique_ptr<PmixServer::Letter> letter(static_cast<PmixServer::Letter*>(answer));
  if (status == PMIX_SUCCESS) letter->data.key = kHasData;
  if (status == PMIX_SUCCESS && data != nullptr) letter->data.bytes.assign(data, size);
  server->send(std::move(*letter));
}

void Server::enter(PhaseChange change) {
  const std::lock_guard<std::mutex> lock(mutex_);
  phases_.push_back(change);
  (void)eventfd_write(fd_, 1);
}

void Server::send(Letter letter) {
  const std::lock_guard<std::mutex> lock(mutex_);
  letters_.push_back(std::move(letter));
  (void)eventfd_write(fd_, 1);
}

pmix_status_t Server::fetch(const pmix_proc_t& task, pmix_modex_cbfunc_t done, void* cookie) {
  if (name_ != task.nspace || task.rank >= plan_.layout.tasks()) return PMIX_ERR_NOT_FOUND;
  const uint32_t host = plan_.layout.host_of(task.rank);
  if (host == plan_.place) return PMIX_ERR_NOT_FOUND;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    fetches_.emplace(task.rank, std::pair(done, cookie));
  }
  send({host, {kWantsData, task.rank, ""}});
  return PMIX_SUCCESS;
}

void Server::receive(const Letter& letter) {
  const uint32_t rank = letter.data.number;
  if (letter.data.key == kWantsData) {
    const pmix_proc_t task = name_of(rank);
    auto* const answer = new Letter{letter.host, {kHasNoData, rank, ""}};
    const pmix_status_t status = PMIx_server_dmodex_request(&task, on_own_data, answer);
    if (status != PMIX_SUCCESS) on_own_data(status, nullptr, 0, answer);
    return;
  }
  std::unique_lock<std::mutex> lock(mutex_);
  const auto oldest = fetches_.lower_bound(rank);
  if (oldest == fetches_.end() || oldest->first != rank) return;
  const auto [done, cookie] = fetches_.extract(oldest).mapped();
  lock.unlock();
  if (letter.data.key == kHasData) return hand_over(done, cookie, letter.data.bytes);
  done(PMIX_ERR_NOT_FOUND, nullptr, 0, cookie, nullptr, nullptr);
}

pmix_status_t Server::fence(const std::string& part, pmix_modex_cbfunc_t go_on, void* cookie) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (go_on_ != nullptr) return PMIX_ERR_NOT_SUPPORTED;
  part_ = part;
  go_on_ = go_on;
  cookie_ = cookie;
  (void)eventfd_write(fd_, 1);
  return PMIX_SUCCESS;
}

void Server::exchange(const std::string& name, const std::vector<pmix_proc_t>& members,
                      std::string part, Completion done) {
  std::set<uint32_t> ranks, hosts;
  for (const pmix_proc_t& member : members) {
    const bool all = member.rank == PMIX_RANK_WILDCARD;
    if (name_ != member.nspace || (!all && member.rank >= plan_.layout.tasks()))
      return refuse("a PMIx group or fence can contain only tasks of its own step");
    ranks.insert(member.rank);
    if (!all) hosts.insert(plan_.layout.host_of(member.rank));
  }
  const uint32_t host_count = ranks.count(PMIX_RANK_WILDCARD) != 0
                                  ? plan_.layout.hosts()
                                  : static_cast<uint32_t>(hosts.size());
  // The command's IDs have 32 bits.
  if (host_count <= 1) return done((uint64_t{plan_.place} + 1) << 32 | ++local_groups_, part);
  if (!plan_.meeting) return refuse("MPI Sessions on several hosts need srun or xce run");
  const std::string key = absl::StrCat(absl::CEscape(name), " ", absl::StrJoin(ranks, ","));
  const std::lock_guard<std::mutex> lock(mutex_);
  exchanges_[key] = std::move(done);  // the library runs one operation per key at a time
  group_parts_.push_back({key, host_count, std::move(part)});
  (void)eventfd_write(fd_, 1);
}

void Server::group_done(const stream::GroupData& result) {
  std::unique_lock<std::mutex> lock(mutex_);
  const auto waiting = exchanges_.extract(result.key);
  lock.unlock();
  if (waiting) waiting.mapped()(result.number, result.bytes);
}

void Server::print(std::string_view text, std::function<void()> then) {
  const std::lock_guard<std::mutex> lock(mutex_);
  errors_ += text;
  if (then) after_errors_.push_back(std::move(then));
  (void)eventfd_write(fd_, 1);
}

std::string Server::take_errors() {
  std::unique_lock<std::mutex> lock(mutex_);
  std::string errors = std::exchange(errors_, "");
  const auto waiting = std::exchange(after_errors_, {});
  lock.unlock();
  for (const auto& then : waiting) then();
  return errors;
}

// An error code would not do: Open MPI ignores it, and fails later with an unrelated message.
void Server::refuse(const std::string& reason) {
  print(absl::StrCat("xce_step: host ", plan_.hosts[plan_.place], ": ", reason, "\n"), nullptr);
  abort({plan_.ranks()[0], 1}, nullptr);
}

void Server::abort(Abort request, std::function<void()> release) {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (!aborted_) aborted_ = request;
    if (release) abort_releases_.push_back(std::move(release));
    (void)eventfd_write(fd_, 1);
  }
  if (plan_.layout.hosts() == 1) release_aborting_tasks();
}

void Server::release_aborting_tasks() {
  std::unique_lock<std::mutex> lock(mutex_);
  const auto releases = std::exchange(abort_releases_, {});
  lock.unlock();
  for (const auto& release : releases) release();
}

std::optional<std::string> Server::take_part() {
  eventfd_t ignored = 0;
  (void)eventfd_read(fd_, &ignored);
  const std::lock_guard<std::mutex> lock(mutex_);
  return std::exchange(part_, std::nullopt);
}

void Server::all_met(std::string_view parts) {
  pmix_modex_cbfunc_t go_on = nullptr;
  void* cookie = nullptr;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    go_on = std::exchange(go_on_, nullptr);
    cookie = cookie_;
  }
  if (go_on != nullptr) hand_over(go_on, cookie, parts);
}

std::string Server::open() {
  if (const auto version = library_version(); version && *version < kOldestLibrary)
    return wrong_library("--mpi=pmix needs PMIx 3.2 or later");
  const char* const base = getenv("TMPDIR");
  dir_ = absl::StrCat(base == nullptr ? "/tmp" : base, "/xce-pmix-XXXXXX");
  if (mkdtemp(dir_.data()) == nullptr) {
    dir_.clear();
    return "cannot create a temporary directory for PMIx";
  }
  // A newer library has more entries than these headers, and reads them all.
  static struct {
    pmix_server_module_t known;
    std::array<void*, 64> newer;
  } module = {};
  pmix_server_module_t& calls = module.known;
  calls.fence_nb = on_fence;
  calls.abort = on_abort;
  calls.client_connected = on_phase<stream::MpiPhase::kInitialized>;
  calls.client_finalized = on_phase<stream::MpiPhase::kFinalized>;
  calls.direct_modex = on_direct_modex;
  calls.group = on_group;
  calls.log = on_log;
  Infos infos;
  infos.add(PMIX_SERVER_TMPDIR, dir_);
  infos.add(PMIX_HOSTNAME, plan_.hosts[plan_.place]);  // may differ from the machine's name
  pmix_status_t status = PMIx_server_init(&calls, infos.all.data(), infos.all.size());
  open_ = status == PMIX_SUCCESS;
  if (open_) status = register_step();
  return status == PMIX_SUCCESS ? "" : PMIx_Error_string(status);
}

pmix_status_t Server::register_step() {
  std::vector<std::string> ranks;  // of each host
  for (uint32_t host = 0; host < plan_.layout.hosts(); ++host)
    ranks.push_back(absl::StrJoin(plan_.layout.ranks(host), ","));
  Infos infos;
  // Every version reads this notation. PMIx_generate_regex() can return binary data without a size.
  infos.add(PMIX_NODE_MAP, absl::StrCat("pmix[", absl::StrJoin(plan_.hosts, ","), "]"));
  infos.add(PMIX_PROC_MAP, absl::StrCat("pmix[", absl::StrJoin(ranks, ";"), "]"));
  infos.add(PMIX_JOBID, name_);
  infos.add(PMIX_UNIV_SIZE, plan_.layout.tasks());
  infos.add(PMIX_JOB_SIZE, plan_.layout.tasks());
  infos.add(PMIX_MAX_PROCS, plan_.layout.tasks());
  infos.add(PMIX_NUM_NODES, plan_.layout.hosts());
  infos.add(PMIX_LOCAL_SIZE, static_cast<uint32_t>(plan_.ranks().size()));
  infos.add(PMIX_LOCAL_PEERS, ranks[plan_.place]);
  infos.add(PMIX_NODEID, plan_.place);
  // Open MPI's default in /tmp is named after the user ID, which is 0 for all with `remap_root`.
  infos.add(PMIX_TMPDIR, dir_);
  const int here = static_cast<int>(plan_.ranks().size());
  const pmix_proc_t step = name_of(PMIX_RANK_WILDCARD);
  pmix_status_t status = call_and_wait(PMIx_server_register_nspace, step.nspace, here,
                                       infos.all.data(), infos.all.size());
  // A client presents the IDs that it has in its own user namespace.
  const uid_t user = plan_.remap_root ? 0 : getuid();
  const gid_t group = plan_.remap_root ? 0 : getgid();
  for (const uint32_t rank : plan_.ranks()) {
    if (status != PMIX_SUCCESS) break;
    const pmix_proc_t proc = name_of(rank);
    status = call_and_wait(PMIx_server_register_client, &proc, user, group, nullptr);
  }
  return status;
}

std::vector<std::string> Server::variables(size_t task) {
  const pmix_proc_t proc = name_of(plan_.ranks()[task]);
  char** all = nullptr;
  std::vector<std::string> out;
  if (PMIx_server_setup_fork(&proc, &all) != PMIX_SUCCESS) return out;
  for (char** one = all; one != nullptr && *one != nullptr; ++one) {
    out.emplace_back(*one);
    free(*one);
  }
  free(all);
  return out;
}

}  // namespace
}  // namespace xce::worker

extern "C" __attribute__((visibility("default"))) xce::worker::PmixServer* xce_open_pmix(
    const xce::worker::Plan& plan, std::string* error) {
  auto made = std::make_unique<xce::worker::Server>(plan);
  xce::worker::server = made.get();
  *error = made->open();
  return error->empty() ? made.release() : nullptr;
}
