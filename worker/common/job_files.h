// What lies in a job's directory DATA/jobs/<id>.<attempt>/, and its form on disk.
//
//   spec      what to run, written by the worker before the shepherd exists
//   script    the job's script, mode 0700 (absent for commands)
//   hosts     the job's /etc/hosts, if it needs one (host_addresses.h)
//   control   a FIFO: orders from the worker, one a line ("kill 0", "suspend", "resume",
//             "limit 60"; "kill 10 3 1": signal 10, the third that was sent, to the script alone;
//             "cause 4 1 n2" before a kill: its StopCause, 1 if the attempt has been abandoned, and
//             the lost host; then "only-gpu" if just a GPU of that host has failed;
//             "notice 25" before a kill: SIGTERM follows after 25 s; "earliest 90" before a
//             step's limit: it does not time out in its first 90 s)
//   status    records by the shepherd, append-only: started, suspended, resumed, stopping, exit.
//             It exists exactly when the attempt was launched, and its shepherd holds a lock
//             (flock) on it for as long as it lives.
//
// DATA/events is a FIFO by which shepherds tell the worker "look at <id>.<attempt>"; losing such a
// line is harmless. Thread safe: functions of their arguments.
#ifndef XCE_WORKER_COMMON_JOB_FILES_H_
#define XCE_WORKER_COMMON_JOB_FILES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/types/job.h"
#include "worker/lifecycle/job_records.h"

namespace xce::worker {

inline constexpr char kSpecFile[] = "spec";
inline constexpr char kScriptFile[] = "script";
inline constexpr char kControlFifo[] = "control";
inline constexpr char kStatusFile[] = "status";
inline constexpr char kSpareStatusFile[] = "status.spare";  // of an earlier job: to be used again
inline constexpr char kEventsFifo[] = "events";
inline constexpr int kStatusBytes =
    16 * 1024;  // set aside at launch, so that a full disk cannot swallow the end

std::string encode_spec(const ShepherdSpec& spec);
bool decode_spec(std::string_view bytes, ShepherdSpec* spec);

// Status records name their attempt: a status file may have been another attempt's before, and
// after a power cut hold what that one wrote. decode_status takes only records of the given
// attempt.
struct AttemptName {
  uint64_t job = 0;
  uint32_t attempt = 0;
};
std::string encode_started(AttemptName name, const StatusStarted& started);
std::string encode_exit(AttemptName name, const StatusExit& exit);
std::string encode_stopping(AttemptName name, const StatusStopping& from);
std::string encode_change(AttemptName name, const StatusChange& change);
std::string encode_lease_pauses(AttemptName name, uint32_t total_s);
Status decode_status(AttemptName name, std::string_view bytes);

// Which hosts the job has; of a step, those of its job.
std::vector<std::string> hosts_of(const Job& job);

// The output file that a pattern names: %j job, %A array (or job), %a array index, %x name, %N
// host, and for who is used to it %J job or "17.2" of a step, %s step, %n and %t 0; "%5j" has 5
// digits; %u user, %% a percent sign. `pattern` "" means the default. Relative results are made
// absolute with the work dir. A Slurm job also has %b (index modulo 10) and %r (restarts).
std::string output_path(const Job& job, std::string_view pattern);

// "17.2" and back.
std::string dir_name(uint64_t job, uint32_t attempt);
bool parse_dir_name(std::string_view name, uint64_t* job, uint32_t* attempt);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_JOB_FILES_H_
