#include "model/types/out_of_line.h"

#include "model/types/command.h"

namespace xce {

XCE_DEFINE_OUT_OF_LINE(Command);  // the others are generated

}  // namespace xce
