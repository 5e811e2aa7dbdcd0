#pragma once

// What backups need to know about a committed Raft entry.

#include <optional>
#include <string_view>

#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::backup {

// Empty for Raft's own entry at the beginning of a term.
std::string_view envelope_bytes(const raft::LogEntry& entry);

// When the leader created the entry. Returns nullopt for Raft's own entries and those of format 1.
std::optional<env::Duration> time_of(const raft::LogEntry& entry);

// Whether it may change the state, and does not say when: a commit in format 1.
bool is_untimed_commit(const raft::LogEntry& entry);

// The same on all members of a cluster. Manifests store it.
uint64_t entry_checksum(const raft::LogEntry& entry);

}  // namespace graft::backup
