// The loadable part: a server of OpenPMIx for the tasks of one host. It runs with the host's
// library, which may be older than the headers. Avoid their macros, which call newer functions.
#include "worker/step/pmix.h"

#include <pmix.h>
#include <pmix_server.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <deque>
#include <filesystem>
#include <future>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::worker {
namespace {

class Server;
Server* server = nullptr;  // the library has one a process, and so have its calls

constexpr std::pair<int, int> kOldestLibrary = {3, 2};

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

// `version` is such as "3.2.3" or "OpenPMIx 4.2.2 (...)".
bool is_too_old(const char* version) {
  std::pair<int, int> number;
  const char* const digits = version + std::strcspn(version, "0123456789");
  return std::sscanf(digits, "%d.%d", &number.first, &number.second) == 2 &&
         number < kOldestLibrary;
}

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

  // On the library's thread.
  pmix_status_t fence(const char* data, size_t size, pmix_modex_cbfunc_t go_on, void* cookie);
  void abort(Abort request);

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
  std::mutex mutex_;  // guards the four below
  std::optional<std::string> part_;
  pmix_modex_cbfunc_t go_on_ = nullptr;  // of the fence that waits
  void* cookie_ = nullptr;
  std::optional<Abort> aborted_;
};

pmix_status_t on_fence(const pmix_proc_t procs[], size_t count, const pmix_info_t*, size_t,
                       char* data, size_t size, pmix_modex_cbfunc_t go_on, void* cookie) {
  // Among all tasks only: a part of them cannot meet over several hosts.
  if (count != 1 || procs[0].rank != PMIX_RANK_WILDCARD) return PMIX_ERR_NOT_SUPPORTED;
  const pmix_status_t status = server->fence(data, size, go_on, cookie);
  free(data);
  return status;
}

pmix_status_t on_abort(const pmix_proc_t* task, void*, int code, const char*, pmix_proc_t*, size_t,
                       pmix_op_cbfunc_t done, void* cookie) {
  server->abort({task->rank, code});
  if (done != nullptr) done(PMIX_SUCCESS, cookie);
  return PMIX_SUCCESS;
}

pmix_status_t Server::fence(const char* data, size_t size, pmix_modex_cbfunc_t go_on,
                            void* cookie) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (go_on_ != nullptr) return PMIX_ERR_NOT_SUPPORTED;
  part_ = data == nullptr ? std::string() : std::string(data, size);
  go_on_ = go_on;
  cookie_ = cookie;
  (void)eventfd_write(fd_, 1);
  return PMIX_SUCCESS;
}

void Server::abort(Abort request) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!aborted_) aborted_ = request;
  (void)eventfd_write(fd_, 1);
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
  auto* const kept = new std::string(parts);
  if (go_on != nullptr)
    go_on(
        PMIX_SUCCESS, kept->data(), kept->size(), cookie,
        [](void* text) { delete static_cast<std::string*>(text); }, kept);
}

std::string Server::open() {
  if (const char* const version = PMIx_Get_version(); is_too_old(version)) {
    return absl::StrCat("--mpi=pmix needs PMIx ", kOldestLibrary.first, ".", kOldestLibrary.second,
                        " or later, but this host has ", version, "; use mpirun instead");
  }
  const char* const base = getenv("TMPDIR");
  dir_ = absl::StrCat(base == nullptr ? "/tmp" : base, "/xce-pmix-XXXXXX");
  if (mkdtemp(dir_.data()) == nullptr) {
    dir_.clear();
    return "cannot create a temporary directory for PMIx";
  }
  pmix_server_module_t calls{};
  calls.fence_nb = on_fence;
  calls.abort = on_abort;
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
