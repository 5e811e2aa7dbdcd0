#pragma once

// The handlers of the procedures that change the cluster's members and format.

#include "server/statement/server_call.h"

namespace graft::server {

ServerCallHandler add_member_handler(bool learner);
ServerCallHandler change_address_handler();
ServerCallHandler remove_member_handler();
ServerCallHandler transfer_leadership_handler();
ServerCallHandler hold_format_handler(bool held);

}  // namespace graft::server
