#pragma once

// A member's report to the leader on free space on its disk (call kRoom). See docs/internals/file-formats.md, "Member
// protocol".

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace graft::replication {

struct RoomReport {
  enum class Kind : uint8_t {
    kShort = 1,              // it cannot take clients' writes; repeated while that lasts
    kNoSnapshot = 2,         // there is no room for the snapshot that it was offered
    kSnapshotFits = 3,       // now there is room
    kSnapshotElsewhere = 4,  // a nearer member sends the snapshot; the leader keeps its log meanwhile
  };
  Kind kind = Kind::kShort;
  std::string text;  // human-readable
};
std::string encode_room_report(const RoomReport& report);
Result<RoomReport> decode_room_report(std::string_view bytes);

}  // namespace graft::replication
