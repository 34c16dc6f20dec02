#include "slurm/submit/part_inheritance.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "submission/hetjob/variables.h"

namespace xce::slurm {
namespace {

// "" if the command has not inherited the variable.
std::string inherited_value(const SrunPart& part, const std::string& name) {
  const std::string prefix = name + "=";
  for (const std::string& entry : part.inherited)
    if (absl::StartsWith(entry, prefix)) return entry.substr(prefix.size());
  return "";
}

bool is_set_for_group(const SrunPart& part, const char* name, size_t group) {
  return !inherited_value(part, hetjob::names_for_part(name, group).front()).empty();
}

}  // namespace

std::string inherit_task_count(bool batch, SrunPart* part) {
  constexpr char kTasks[] = "SLURM_NTASKS";
  if (part->given.typed("ntasks") || is_set_for_group(*part, kTasks, part->group)) return "";
  // Otherwise XCE has set a plain variable that Slurm does not set, or the part has its own.
  if (batch ? !is_set_for_group(*part, kTasks, 0) : part->given.has("ntasks-per-node")) return "";
  const char* const name = batch ? kTasks : "SLURM_NTASKS_PER_NODE";
  const std::string value = inherited_value(*part, name);
  if (value.empty()) return "";
  const Given typed = part->given.only_typed();
  Given given;
  for (size_t i = 0; i < part->given.options().size() - typed.options().size(); ++i)
    given.add(part->given.options()[i].first, part->given.options()[i].second);
  given.add(batch ? "ntasks" : "ntasks-per-node", value);
  given.mark_inherited();
  given.add(typed);
  part->given = std::move(given);
  return absl::StrCat(name, "=", value);
}

absl::Status check_inherited_memory(bool batch, const std::vector<SrunPart>& parts, size_t number) {
  constexpr char kPerCpu[] = "SLURM_MEM_PER_CPU";
  const SrunPart& part = parts[number];
  for (const char* const option : {"mem", "mem-per-cpu", "mem-per-gpu"})
    if (part.given.typed(option)) return absl::OkStatus();
  bool per_cpu = batch && !inherited_value(part, kPerCpu).empty();
  for (size_t i = 0; i < number; ++i)
    per_cpu = per_cpu || is_set_for_group(part, kPerCpu, parts[i].group);
  if (!per_cpu || !is_set_for_group(part, "SLURM_MEM_PER_NODE", part.group))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "SLURM_MEM_PER_CPU and SLURM_MEM_PER_NODE are mutually exclusive, and het group ", part.group,
      " inherits both; give --mem to srun, or to the job's first part"));
}

}  // namespace xce::slurm
