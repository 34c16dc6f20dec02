// xce_shepherd: started by the worker, never by people. `xce_shepherd launcher FD DATA_DIR` forks
// shepherds on request. xce-jobs.service runs `xce_shepherd start-unit DIR` and `stop-unit DIR`.
#include <cstdlib>
#include <cstring>
#include <iostream>

#include "worker/container/container_entry.h"
#include "worker/shepherd/jobs_unit.h"
#include "worker/shepherd/shepherd.h"

int main(int argc, char** argv) {
  if (argc == 4 && std::strcmp(argv[1], "launcher") == 0) {
    return xce::worker::launcher_main(argv[3], std::atoi(argv[2]));
  }
  if (argc == 3 && std::strcmp(argv[1], "start-unit") == 0)
    return xce::worker::start_jobs_unit(argv[2]);
  if (argc == 3 && std::strcmp(argv[1], "stop-unit") == 0)
    return xce::worker::stop_jobs_unit(argv[2]);
  if (argc > 2 && std::strcmp(argv[1], xce::worker::kEnterContainerCommand) == 0)
    return xce::worker::enter_container_main({argv + 2, argv + argc});
  std::cerr << "xce_shepherd is started by the worker, xcecd; run xcecd --help instead\n";
  return 2;
}
