#pragma once

#include <compare>
#include <cstdint>

namespace graft::server {

struct BoltVersion {
  uint8_t major = 0;
  uint8_t minor = 0;
  auto operator<=>(const BoltVersion&) const = default;

  bool has_keep_alives() const { return *this >= BoltVersion{4, 1}; }  // empty chunks
  bool has_element_ids() const { return major >= 5; }
  bool has_logon() const { return *this >= BoltVersion{5, 1}; }  // LOGON is separate from HELLO
  bool has_notification_filters() const { return *this >= BoltVersion{5, 2}; }
  bool has_telemetry() const { return *this >= BoltVersion{5, 4}; }
  bool has_gql_statuses() const { return *this >= BoltVersion{5, 6}; }  // "statuses" instead of "notifications"
  bool has_gql_failures() const { return *this >= BoltVersion{5, 7}; }
  // Replies to BEGIN and RUN name the database, and the ssr.enabled hint is sent.
  bool has_home_database() const { return *this >= BoltVersion{5, 8}; }
  bool has_vectors() const { return major >= 6; }
  bool has_uuids() const { return *this >= BoltVersion{6, 1}; }
};

struct BoltVersionRange {
  BoltVersion oldest, newest;  // of one major version
};

// The versions that the server speaks. 5.5 was withdrawn: no server may choose it.
inline constexpr BoltVersionRange kBoltVersions[] = {
    {{6, 0}, {6, 1}}, {{5, 6}, {5, 8}}, {{5, 0}, {5, 4}}, {{4, 0}, {4, 4}}};

}  // namespace graft::server
