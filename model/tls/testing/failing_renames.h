// Interrupts a sequence of file replacements, for tests. Linking it replaces rename(3).
#ifndef XCE_MODEL_TLS_TESTING_FAILING_RENAMES_H_
#define XCE_MODEL_TLS_TESTING_FAILING_RENAMES_H_

namespace xce::net {

// While it exists, this thread's renames fail with ENOSPC after the first `successes`. The files
// are then as a crash at that point would leave them, apart from the temporary file.
class FailingRenames {
 public:
  explicit FailingRenames(int successes);
  ~FailingRenames();
  FailingRenames(const FailingRenames&) = delete;
  FailingRenames& operator=(const FailingRenames&) = delete;
};

// Returns what `action` returns when it is interrupted after that many renames.
template <typename Action>
auto interrupt_after(int renames, const Action& action) {
  const FailingRenames failing(renames);
  return action();
}

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_TESTING_FAILING_RENAMES_H_
