#pragma once

// The handlers of dbms.backup.begin, read and end: how lgraph_backup reaches a member.

#include "server/statement/server_call.h"

namespace graft::server {

ServerCallHandler begin_backup_handler();
ServerCallHandler read_backup_handler();
ServerCallHandler end_backup_handler();

}  // namespace graft::server
