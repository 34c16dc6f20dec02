#include "worker/shepherd/survivors.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <set>

#include "worker/common/process_tree.h"
#include "worker/common/record.h"
#include "worker/shepherd/job_cgroup.h"

namespace xce::worker {
namespace {

std::optional<std::set<std::string>> names_in_directory(const std::string& path) {
  DIR* const dir = opendir(path.c_str());
  if (dir == nullptr) return std::nullopt;
  std::set<std::string> names;
  while (const dirent* entry = readdir(dir))
    if (entry->d_name[0] != '.') names.emplace(entry->d_name);
  closedir(dir);
  return names;
}

// One record per living thread, because the main thread may have exited while another is stuck.
std::string thread_records(pid_t pid) {
  std::string bytes;
  const auto names = names_in_directory("/proc/" + std::to_string(pid) + "/task");
  if (!names) return bytes;
  for (const std::string& name : *names) {
    const uint64_t ticks = start_ticks(static_cast<pid_t>(std::strtol(name.c_str(), nullptr, 10)));
    Record record;
    record.add("pid", pid);
    record.add("thread", name);
    record.add("start_ticks", ticks);
    if (ticks != 0) bytes += record.encode();
  }
  return bytes;
}

// The first record describes the attempt.
std::optional<Survivor> check_survivors_file(const std::string& path) {
  std::vector<Record> records;
  decode_records(read_small_file(path), &records);
  if (!records.empty() && records[0].text("boot_id") == boot_id()) {
    for (size_t i = 1; i < records.size(); ++i) {
      const Record& each = records[i];
      if (start_ticks(static_cast<pid_t>(each.number("thread"))) ==
          each.unsigned_number("start_ticks"))
        return Survivor{records[0].unsigned_number("job"), static_cast<pid_t>(each.number("pid"))};
    }
    for (const std::string& cgroup : records[0].list("cgroups")) rmdir(cgroup.c_str());
  }
  unlink(path.c_str());
  return std::nullopt;
}

}  // namespace

void record_survivors(const std::string& data_dir, const std::string& dir_name,
                      Survivors survivors) {
  Record attempt;
  attempt.add("boot_id", boot_id());
  attempt.add("job", survivors.job);
  std::set<pid_t> pids(survivors.pids.begin(), survivors.pids.end());
  for (std::string& of_job : survivors.cgroup_parents) {
    of_job.append("/").append(survivors.job_cgroup);
    std::string own = of_job;
    if (!survivors.step_cgroup.empty())
      attempt.add("cgroups", own.append("/").append(survivors.step_cgroup));
    attempt.add("cgroups", of_job);  // the kernel refuses to remove it while the job uses it
    for (const pid_t pid : cgroup_members(own)) pids.insert(pid);
  }
  std::string bytes = attempt.encode();
  for (const pid_t pid : pids) bytes += thread_records(pid);
  const std::string dir = data_dir + "/survivors/", temporary = dir + "." + dir_name;
  mkdir(dir.c_str(), 0700);
  std::ofstream(temporary) << bytes;  // no sync: a reboot ends the processes
  if (std::rename(temporary.c_str(), (dir + dir_name).c_str()) != 0) unlink(temporary.c_str());
}

std::optional<Survivor> find_survivor(const std::string& data_dir) {
  const std::string dir = data_dir + "/survivors/";
  std::optional<Survivor> found;
  if (const auto names = names_in_directory(dir)) {
    for (const std::string& name : *names)
      if (const auto survivor = check_survivors_file(dir + name)) found = survivor;
  }
  return found;
}

}  // namespace xce::worker
