// A daemon whose wall clock jumps, whose disk is slow or fails, whose name server is slow or gone,
// without root: a preloaded library reads from a shared page what is wrong now. I/O.
#ifndef XCE_E2E_FRAMEWORK_SYSTEM_FAULTS_H_
#define XCE_E2E_FRAMEWORK_SYSTEM_FAULTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace xce::e2e {

class SystemFaults {
 public:
  // `path` is made; a test that uses this has //e2e/framework:libsystem_faults.so among its data.
  explicit SystemFaults(std::string path);
  ~SystemFaults();
  SystemFaults(const SystemFaults&) = delete;
  SystemFaults& operator=(const SystemFaults&) = delete;

  absl::Status status() const;
  // What the daemon needs in its environment. Empty under the address sanitizer, which does not
  // share the first place among preloaded libraries: nothing is wrong with the daemon then.
  std::vector<std::string> environment() const;
  void set_clock_ms(int64_t ahead) { write(0, ahead); }  // whole seconds count
  void set_write_delay_ms(int64_t delay) { write(1, delay); }
  void set_write_error(int error) { write(2, error); }  // errno of every write to a file; 0: none
  // "localhost" and names that end in ".xce.test" are this machine's; others are not touched.
  enum class Names : int64_t { kIpv4, kIpv6First, kUnknown };
  void set_names(Names names) { write(3, static_cast<int64_t>(names)); }
  void set_name_delay_ms(int64_t delay) { write(4, delay); }  // of each look-up
  void set_user_delay_ms(int64_t delay) { write(5, delay); }  // of who a user is
  bool works() const { return !library_.empty(); }            // false under a sanitizer

 private:
  void write(int which, int64_t value);

  const std::string path_;
  std::string library_;
  int fd_ = -1;
};

}  // namespace xce::e2e

#endif  // XCE_E2E_FRAMEWORK_SYSTEM_FAULTS_H_
