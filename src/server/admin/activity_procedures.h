#pragma once

#include "backup/schedule.h"
#include "cypher/query.h"
#include "server/admin/activity_history.h"

namespace graft::server {

// Adds db.bolt.listActivity and db.bolt.listBackupStatus. Both work on any member, also without a quorum.
void add_activity_procedures(cypher::ProcedureRegistry& registry, const ActivityHistory& activity,
                             const backup::Schedule& backups);

}  // namespace graft::server
