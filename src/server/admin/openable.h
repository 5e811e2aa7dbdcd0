#pragma once

// Which data directories `lgraph_server --open` may serve. It serves without a login, so it must not take over the data
// of a server that has one. The file `openable` says that the last server was an opened or a temporary one.

#include <string>

#include "base/result.h"
#include "env/file.h"
#include "raft/raft_node.h"

namespace graft::server {

// Checks that the working directory can be opened, and returns the id of its member. A directory that no server has
// used yet becomes openable; after an error nothing has changed. `was_open` refuses such a directory, since its data
// has been deleted. Messages say "it" for the directory.
Result<raft::MemberId> claim_working_directory(env::FileSystem& files, bool was_open);

// Records whether the server that has locked the directory leaves it openable.
Status set_openable(env::FileSystem& files, const std::string& directory, bool is_openable);

// The refusal of a directory whose cluster has other members.
Error member_is_not_openable();

}  // namespace graft::server
