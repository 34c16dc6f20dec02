// `xce cp` beside rsync over OpenSSH. file_copies.sh makes the same copies with both.
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "e2e/framework/run.h"

namespace xce::bench {
namespace {

void add_copy_rows(Run* run, const std::map<std::string, double>& seconds, const std::string& kind,
                   const std::string& what, double amount, const char* unit) {
  for (const auto& [way, words] :
       {std::pair("put-", " to a job"), std::pair("get-", " from a job")}) {
    Row row{absl::StrCat("cp-", way, kind), absl::StrCat("xce cp of ", what, words),
            amount / seconds.at(way + kind), unit};
    if (const auto peer = seconds.find(absl::StrCat("rsync-", way, kind)); peer != seconds.end()) {
      row.beside = absl::StrFormat("rsync over OpenSSH, %.0f %s", amount / peer->second, unit);
      row.ratio = row.value * peer->second / amount;
      row.target = ">= 1";
      row.met = *row.ratio >= 1;
    } else {
      row.detail = "to compare, run tools/setup.sh system";
    }
    run->report.add(std::move(row));
  }
}

}  // namespace

void file_copies(Run* run) {
  if (!run->settings.wants({"cp"})) return;
  note("xce cp and rsync");
  ClusterOptions options;
  options.workers = options.schedulers = 1;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return;
  const int megabytes = run->settings.pick(64, 1024, 1024);
  const int files = run->settings.pick(1000, 20'000, 20'000);
  const e2e::ClientTls tls = cluster->user_certificate();
  const e2e::Finished done =
      e2e::run("bench/file_copies.sh",
               {e2e::find_program("cli/xce"), absl::StrCat(megabytes), absl::StrCat(files)},
               {"PATH=/usr/bin:/bin", "XCE_MASTERS=" + cluster->masters(), "XCE_TLS_CA=" + tls.ca,
                "XCE_TLS_CERT=" + tls.cert, "XCE_TLS_KEY=" + tls.key, "HOME=" + cluster->dir()},
               "", milliseconds(900'000));
  if (done.code != 0) return run->failed("file_copies.sh: " + done.err);
  std::map<std::string, double> seconds;
  std::istringstream lines(done.out);
  for (std::string name; lines >> name;) lines >> seconds[name];
  add_copy_rows(run, seconds, "large", absl::StrCat(megabytes, " MiB"), megabytes, "MiB/s");
  add_copy_rows(run, seconds, "small", absl::StrCat(files, " files of 4 KiB"), files, "/s");
}

}  // namespace xce::bench
