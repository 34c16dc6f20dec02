// The mounts that Apptainer adds to every container, apart from those on its command line. PURE.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_BINDS_H_
#define XCE_WORKER_CONTAINER_CONTAINER_BINDS_H_

#include <string>
#include <vector>

namespace xce::worker {

struct SiteBind {
  std::string source, target;
  bool from_image = false;  // the source is an image file, of which a directory is mounted
};

// From the `bind path` lines of `settings`, the text of apptainer.conf, and from variables such as
// APPTAINER_BINDPATH. Entries without an absolute target are left for Apptainer to refuse.
std::vector<SiteBind> site_binds(const std::string& settings, const std::vector<std::string>& env);

std::vector<std::string> without_bind_variables(const std::vector<std::string>& env);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_BINDS_H_
