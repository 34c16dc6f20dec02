#include "controller/consensus/log/apply_mark.h"

#include <signal.h>
#include <sys/mman.h>

#include <array>
#include <mutex>

namespace xce::consensus {
namespace {

constexpr uint64_t kMagic = 0x314b52414d454358;  // "XCEMARK1"
constexpr size_t kPage = 4096;

// A store into a mapped file whose disk has failed ends a process (SIGBUS), but a controller is to
// stay up and say what has failed. So the page becomes ordinary memory then.
std::array<std::atomic<char*>, 64> mapped_pages;
struct sigaction former_action;

void on_bus_error(int number, siginfo_t* info, void* context) {
  const auto* const at = static_cast<const char*>(info->si_addr);
  for (const std::atomic<char*>& page : mapped_pages) {
    char* const begin = page.load();
    if (begin == nullptr || at < begin || at >= begin + kPage) continue;
    if (::mmap(begin, kPage, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1,
               0) != MAP_FAILED)
      return;
  }
  if ((former_action.sa_flags & SA_SIGINFO) != 0)
    former_action.sa_sigaction(number, info, context);
  else
    ::signal(SIGBUS, SIG_DFL);  // and it happens again
}

void watch(char* page) {
  static std::once_flag once;
  std::call_once(once, [] {
    struct sigaction action {};
    action.sa_sigaction = on_bus_error;
    action.sa_flags = SA_SIGINFO;
    ::sigaction(SIGBUS, &action, &former_action);
  });
  for (std::atomic<char*>& each : mapped_pages) {
    char* none = nullptr;
    if (each.compare_exchange_strong(none, page)) return;
  }
}

void forget(char* page) {
  for (std::atomic<char*>& each : mapped_pages) {
    char* expected = page;
    if (each.compare_exchange_strong(expected, nullptr)) return;
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<ApplyMark>> ApplyMark::open(FileSystem* fs,
                                                           const std::string& path) {
  void* mapped = nullptr;
  if (const int rv = fs->map(path, kPage, &mapped); rv < 0) return file_error(rv, "map", path);
  std::unique_ptr<ApplyMark> mark(new ApplyMark(mapped));
  if (mapped == nullptr) return mark;
  watch(static_cast<char*>(mapped));
  Page* const page = mark->page_ = static_cast<Page*>(mapped);
  if (page->magic != kMagic) {
    page->applying = page->applied = page->ended = page->times = page->diverged = 0;
    page->magic = kMagic;
  }
  const uint64_t applying = page->applying.exchange(0);
  if (applying != 0) mark->set_ended(applying, applying == mark->ended() ? mark->times() + 1 : 1);
  return mark;
}

ApplyMark::~ApplyMark() {
  if (mapped_ == nullptr) return;
  forget(static_cast<char*>(mapped_));
  ::munmap(mapped_, kPage);
}

}  // namespace xce::consensus
