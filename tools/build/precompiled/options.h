// Follows model.h in units that parse a command line.
#ifndef XCE_TOOLS_BUILD_PRECOMPILED_OPTIONS_H_
#define XCE_TOOLS_BUILD_PRECOMPILED_OPTIONS_H_

#include <CLI/CLI.hpp>

#endif  // XCE_TOOLS_BUILD_PRECOMPILED_OPTIONS_H_
