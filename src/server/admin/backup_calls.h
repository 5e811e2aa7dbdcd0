#pragma once

// The handlers of dbms.backup.begin, dbms.backup.read and dbms.backup.end, which lgraph_backup calls.

#include "server/statement/server_call.h"

namespace graft::server {

ServerCallHandler begin_backup_handler();
ServerCallHandler read_backup_handler();
ServerCallHandler end_backup_handler();

}  // namespace graft::server
