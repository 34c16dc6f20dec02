#include "worker/shepherd/device_filter.h"

#include <fcntl.h>
#include <linux/bpf.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <sstream>

#include "common/base/unique_fd.h"

namespace xce::worker {
namespace {

using Program = std::vector<bpf_insn>;

// The kernel passes a bpf_cgroup_dev_ctx in register 1 and reads the verdict from register 0.
enum Register : uint8_t { kVerdict, kContext, kType, kMajor, kMinor };

bpf_insn instruction(uint8_t code, Register target, Register source, int16_t offset,
                     int32_t value) {
  bpf_insn made{};
  made.code = code;
  made.dst_reg = target;
  made.src_reg = source;
  made.off = offset;
  made.imm = value;
  return made;
}

bpf_insn load(Register target, size_t offset) {
  return instruction(BPF_LDX | BPF_MEM | BPF_W, target, kContext, static_cast<int16_t>(offset), 0);
}

bpf_insn skip_unless(Register tested, int32_t value, int16_t instructions) {
  return instruction(BPF_JMP | BPF_JNE | BPF_K, tested, {}, instructions, value);
}

void add_verdict(bool allowed, Program* program) {
  program->push_back(instruction(BPF_ALU64 | BPF_MOV | BPF_K, kVerdict, {}, 0, allowed ? 1 : 0));
  program->push_back(instruction(BPF_JMP | BPF_EXIT, {}, {}, 0, 0));
}

struct DeviceRule {
  char type = 0;
  int32_t major = 0, first = 0, last = INT32_MAX;  // the last two are minor numbers
  bool is_range = false;
};

bool parse_rule(const std::string& text, DeviceRule* rule) {
  char colon = 0;
  std::istringstream in(text);
  if (!(in >> rule->type >> rule->major >> colon) || colon != ':' ||
      (rule->type != 'c' && rule->type != 'b'))
    return false;
  if (in.peek() == '*') return true;
  in >> rule->first;
  rule->last = rule->first;
  rule->is_range = in.peek() == '-';
  if (rule->is_range) in.ignore() >> rule->last;
  return !in.fail();
}

bool add_rule(const std::string& text, Program* program) {
  DeviceRule rule;
  if (!parse_rule(text, &rule)) return false;
  program->push_back(
      skip_unless(kType, rule.type == 'c' ? BPF_DEVCG_DEV_CHAR : BPF_DEVCG_DEV_BLOCK, 5));
  program->push_back(skip_unless(kMajor, rule.major, 4));
  program->push_back(instruction(BPF_JMP | BPF_JLT | BPF_K, kMinor, {}, 3, rule.first));
  program->push_back(instruction(BPF_JMP | BPF_JGT | BPF_K, kMinor, {}, 2, rule.last));
  add_verdict(false, program);
  return true;
}

int bpf(bpf_cmd command, bpf_attr* attributes) {
  return static_cast<int>(syscall(SYS_bpf, command, attributes, sizeof *attributes));
}

}  // namespace

bool deny_devices_v1(const std::string& cgroup, const std::vector<std::string>& rules) {
  const UniqueFd file(open((cgroup + "/devices.deny").c_str(), O_WRONLY | O_CLOEXEC));
  if (!file) return false;
  const auto deny = [&file](const std::string& line) {
    return write(file.get(), line.data(), line.size()) == static_cast<ssize_t>(line.size());
  };
  for (const std::string& text : rules) {
    DeviceRule rule;
    if (!parse_rule(text, &rule) || !rule.is_range) {
      if (!deny(text)) return false;
      continue;
    }
    const std::string device = text.substr(0, text.find(':') + 1);
    for (int32_t minor = rule.first; minor <= rule.last; ++minor)
      if (!deny(device + std::to_string(minor) + " rwm")) return false;
  }
  return true;
}

bool deny_devices(const std::string& cgroup, const std::vector<std::string>& rules) {
  Program program = {
      load(kType, offsetof(bpf_cgroup_dev_ctx, access_type)),
      instruction(BPF_ALU64 | BPF_AND | BPF_K, kType, {}, 0, 0xffff),  // drops the access mode
      load(kMajor, offsetof(bpf_cgroup_dev_ctx, major)),
      load(kMinor, offsetof(bpf_cgroup_dev_ctx, minor)),
  };
  for (const std::string& rule : rules) {
    if (add_rule(rule, &program)) continue;
    errno = EINVAL;
    return false;
  }
  add_verdict(true, &program);

  const UniqueFd directory(open(cgroup.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return false;
  bpf_attr attributes;
  std::memset(&attributes, 0, sizeof attributes);  // the kernel rejects stray bytes in the union
  attributes.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
  attributes.insns = reinterpret_cast<uintptr_t>(program.data());
  attributes.insn_cnt = static_cast<uint32_t>(program.size());
  attributes.license = reinterpret_cast<uintptr_t>("");
  const UniqueFd loaded(bpf(BPF_PROG_LOAD, &attributes));
  if (!loaded) return false;

  std::memset(&attributes, 0, sizeof attributes);
  attributes.target_fd = static_cast<uint32_t>(directory.get());
  attributes.attach_bpf_fd = static_cast<uint32_t>(loaded.get());
  attributes.attach_type = BPF_CGROUP_DEVICE;
  attributes.attach_flags = BPF_F_ALLOW_MULTI;
  return bpf(BPF_PROG_ATTACH, &attributes) == 0;
}

}  // namespace xce::worker
