// The list of an upload's files, as a user's program sends it to a host.
#include "fuzz/fuzz.h"
#include "model/files/manifest.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using xce::fuzz::require;
  namespace files = xce::files;
  const auto manifest = files::decode_manifest(xce::fuzz::view(data, size));
  if (!manifest.ok()) return 0;
  for (const files::Entry& entry : *manifest) {
    require(files::is_plain_path(entry.path), "a path stays inside the snapshot");
    for (const files::Entry& other : *manifest)
      require(other.path.rfind(entry.path + "/", 0) != 0, "no path leads through a file or a link");
    require(entry.type == files::Entry::kLink || entry.content.find('/') == std::string::npos,
            "a file's content names nothing outside the store");
  }
  const std::string encoded = files::encode_manifest(*manifest);
  const auto again = files::decode_manifest(encoded);
  require(again.ok() && files::encode_manifest(*again) == encoded, "a manifest can be read back");
  (void)files::check_size(*manifest, 1);
  return 0;
}
