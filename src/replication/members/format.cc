#include "replication/members/format.h"

#include <fmt/format.h>

// The upgrade tests compile this file once more, to simulate the next version.
#ifndef GRAFT_FORMATS_AHEAD
#define GRAFT_FORMATS_AHEAD 0
#endif

namespace graft::replication {

const FormatVersion kNewestFormat = 11 + GRAFT_FORMATS_AHEAD;

std::string describe_old_program(FormatVersion newest) {
  return fmt::format(
      "a program that reads formats up to {} is too old to run beside one that needs format {}: stop all members, "
      "install the newer version on each, and start them again (docs/operate/upgrade.md#from-an-older-release)",
      newest, kPreviousFormat);
}

Error held_old_format(FormatVersion format) {
  return {ErrorCode::kUnsupported,
          fmt::format("format {} is held, and this program serves clients only from format {} on: start the former "
                      "version, call db.bolt.releaseFormat(), stop all members, and start them with this version. If "
                      "the others serve with this version already, replace this member instead "
                      "(docs/operate/upgrade.md#from-an-older-release)",
                      format, kPreviousFormat)};
}

}  // namespace graft::replication
