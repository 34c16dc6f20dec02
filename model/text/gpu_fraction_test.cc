#include "model/text/gpu_fraction.h"

#include <gtest/gtest.h>

#include <string>

namespace xce::cli {
namespace {

std::string parsed(const std::string& text) {
  const auto result = parse_gpu_fraction(text);
  if (!result.ok()) return "refused";
  const Gres gres = result->value_or(Gres{"other", 0});
  return gres.name + " " + std::to_string(gres.count) + " " + std::to_string(gres.fraction_ppm);
}

TEST(GpuFractionText, IsADecimalNumberBelowOne) {
  EXPECT_EQ(parsed("gpu:0.25"), "gpu 1 250000");
  EXPECT_EQ(parsed("gpu:h100:.001"), "gpu:h100 1 1000");
  for (const char* text : {"gpu:0.0", "gpu:0.0009", "gpu:1.0", "gpu:1.5", "gpu:0.2.5", "gpu::0.5"})
    EXPECT_EQ(parsed(text), "refused") << text;
  for (const char* text : {"gpu", "gpu:2", "gpu:1g.10gb", "gpu:1g.10gb:1", "disk:0.5"})
    EXPECT_EQ(parsed(text), "other 0 0") << text;
}

}  // namespace
}  // namespace xce::cli
