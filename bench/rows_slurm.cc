// XCE's sbatch, squeue and sacct beside real Slurm's. slurm_commands.sh makes the same calls of both.
#include <unistd.h>

#include <map>
#include <sstream>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "e2e/framework/run.h"

namespace xce::bench {
namespace {

using Rates = std::map<std::string, double>;  // calls per second, by the script's names

absl::StatusOr<Rates> time_commands(const std::vector<std::string>& args,
                                    const std::vector<std::string>& env) {
  const e2e::Finished done =
      e2e::run("bench/slurm_commands.sh", args, env, "", milliseconds(600'000));
  if (done.code != 0)
    return absl::UnavailableError(absl::StrCat("exit code ", done.code, ": ", done.err));
  Rates rates;
  std::istringstream lines(done.out);
  for (std::string name; lines >> name;) lines >> rates[name];
  return rates;
}

absl::StatusOr<Rates> time_xce(Run* run, const std::string& calls) {
  ClusterOptions options;
  options.workers = options.schedulers = 1;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return absl::UnavailableError("the cluster did not start");
  const std::string program = e2e::find_program("slurm/xce-slurm");
  for (const char* name : {"/sbatch", "/squeue", "/sacct"})
    if (symlink(program.c_str(), (cluster->dir() + name).c_str()) != 0)
      return absl::InternalError(absl::StrCat("cannot make ", cluster->dir(), name));
  const e2e::ClientTls tls = cluster->user_certificate();
  return time_commands({calls}, {"PATH=" + cluster->dir() + ":/usr/bin:/bin",
                                 "XCE_MASTERS=" + cluster->masters(), "XCE_TLS_CA=" + tls.ca,
                                 "XCE_TLS_CERT=" + tls.cert, "XCE_TLS_KEY=" + tls.key,
                                 "HOME=" + cluster->dir(),
                                 "XDG_RUNTIME_DIR=" + cluster->dir()});  // as after a login
}

}  // namespace

void slurm_beside(Run* run) {
  if (!run->settings.wants({"slurm"})) return;
  note("Slurm's commands");
  const int calls = run->settings.pick(100, 300, 1000);
  auto ours = time_xce(run, absl::StrCat(calls));
  if (!ours.ok()) return run->failed(ours.status().ToString());
  auto theirs = time_commands({"--real", absl::StrCat(calls)}, {});
  const std::pair<std::string, std::string> commands[] = {
      {"sbatch", "sbatch of a held job, in a loop"},
      {"squeue", absl::StrCat("squeue of ", calls + 1, " jobs, in a loop")},
      {"sacct", "sacct of one job, in a loop"},
      {"parallel-sbatch", "sbatch of a held job, 8 at a time"}};
  for (const auto& [name, what] : commands) {
    Row row{"command-" + name, what, (*ours)[name], "/s"};
    if (theirs.ok()) {
      row.beside = absl::StrFormat("Slurm 24.11 with MUNGE, %.0f /s", (*theirs)[name]);
      row.ratio = row.value / (*theirs)[name];
    }
    run->report.add(std::move(row));
  }
  Row peer{"slurm", "Slurm: sbatch of held jobs, 8 at a time", 0, "/s"};
  if (!theirs.ok())
    return run->report.skip(peer.id, peer.what, std::string(theirs.status().message()));
  peer.value = (*theirs)["parallel-sbatch"];
  peer.ratio = (*ours)["parallel-sbatch"] / peer.value;
  peer.beside = absl::StrFormat("as many with XCE's sbatch, %.0f /s", (*ours)["parallel-sbatch"]);
  run->report.add(std::move(peer));
}

}  // namespace xce::bench
