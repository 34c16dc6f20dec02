// Merges the variables of a login shell into a job's environment.
#ifndef XCE_WORKER_SHEPHERD_LOGIN_VARIABLES_H_
#define XCE_WORKER_SHEPHERD_LOGIN_VARIABLES_H_

#include <string>
#include <vector>

namespace xce::worker {

// `text` is the output of `env -0`. The job's own variables win, and those that describe only that
// shell are left out.
void add_login_variables(const std::string& text, std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_LOGIN_VARIABLES_H_
