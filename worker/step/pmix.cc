// The loadable part: a server of OpenPMIx for the tasks of one host.
#include "worker/step/pmix.h"

#include <pmix.h>
#include <pmix_server.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::worker {
namespace {

class Server;
Server* server = nullptr;  // the library has one a process, and so have its calls

struct Infos {
  template <typename T>
  void add(const char* key, const T* value, pmix_data_type_t type) {
    PMIX_INFO_LOAD(&all.emplace_back(), key, value, type);
  }
  void add(const char* key, uint32_t number) { add(key, &number, PMIX_UINT32); }
  void add(const char* key, const std::string& text) { add(key, text.c_str(), PMIX_STRING); }
  ~Infos() {
    for (pmix_info_t& info : all) PMIX_INFO_DESTRUCT(&info);
  }
  std::vector<pmix_info_t> all;
};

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
  bool take_abort() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(aborted_, false);
  }

  // On the library's thread.
  pmix_status_t fence(const char* data, size_t size, pmix_modex_cbfunc_t go_on, void* cookie);
  void abort();

 private:
  pmix_status_t register_step();
  pmix_proc_t name_of(uint32_t rank) const {
    pmix_proc_t proc;
    PMIX_LOAD_PROCID(&proc, name_.c_str(), rank);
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
  bool aborted_ = false;
};

pmix_status_t on_fence(const pmix_proc_t procs[], size_t count, const pmix_info_t*, size_t,
                       char* data, size_t size, pmix_modex_cbfunc_t go_on, void* cookie) {
  // Among all tasks only: a part of them cannot meet over several hosts.
  if (count != 1 || procs[0].rank != PMIX_RANK_WILDCARD) return PMIX_ERR_NOT_SUPPORTED;
  const pmix_status_t status = server->fence(data, size, go_on, cookie);
  free(data);
  return status;
}

pmix_status_t on_abort(const pmix_proc_t*, void*, int, const char*, pmix_proc_t*, size_t,
                       pmix_op_cbfunc_t, void*) {
  server->abort();
  return PMIX_OPERATION_SUCCEEDED;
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

void Server::abort() {
  const std::lock_guard<std::mutex> lock(mutex_);
  aborted_ = true;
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
  pmix_status_t status = PMIx_server_init(&calls, infos.all.data(), infos.all.size());
  open_ = status == PMIX_SUCCESS;
  if (open_) status = register_step();
  return status == PMIX_SUCCESS ? "" : PMIx_Error_string(status);
}

pmix_status_t Server::register_step() {
  std::vector<std::string> ranks;  // of each host
  for (uint32_t host = 0; host < plan_.layout.hosts(); ++host)
    ranks.push_back(absl::StrJoin(plan_.layout.ranks(host), ","));
  char *hosts = nullptr, *tasks = nullptr;
  pmix_status_t status = PMIx_generate_regex(absl::StrJoin(plan_.hosts, ",").c_str(), &hosts);
  if (status == PMIX_SUCCESS) status = PMIx_generate_ppn(absl::StrJoin(ranks, ";").c_str(), &tasks);
  if (status != PMIX_SUCCESS) return status;
  Infos infos;
  infos.add(PMIX_NODE_MAP, hosts, PMIX_REGEX);
  infos.add(PMIX_PROC_MAP, tasks, PMIX_REGEX);
  free(hosts);
  free(tasks);
  infos.add(PMIX_JOBID, name_);
  infos.add(PMIX_UNIV_SIZE, plan_.layout.tasks());
  infos.add(PMIX_JOB_SIZE, plan_.layout.tasks());
  infos.add(PMIX_MAX_PROCS, plan_.layout.tasks());
  infos.add(PMIX_NUM_NODES, plan_.layout.hosts());
  infos.add(PMIX_LOCAL_SIZE, static_cast<uint32_t>(plan_.ranks().size()));
  infos.add(PMIX_LOCAL_PEERS, ranks[plan_.place]);
  infos.add(PMIX_NODEID, plan_.place);
  const int here = static_cast<int>(plan_.ranks().size());
  status = PMIx_server_register_nspace(name_.c_str(), here, infos.all.data(), infos.all.size(),
                                       nullptr, nullptr);
  for (const uint32_t rank : plan_.ranks()) {
    if (status != PMIX_SUCCESS && status != PMIX_OPERATION_SUCCEEDED) return status;
    const pmix_proc_t proc = name_of(rank);
    status = PMIx_server_register_client(&proc, getuid(), getgid(), nullptr, nullptr, nullptr);
  }
  return status == PMIX_OPERATION_SUCCEEDED ? PMIX_SUCCESS : status;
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
