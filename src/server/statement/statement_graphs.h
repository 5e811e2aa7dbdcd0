#pragma once

// Opens the graphs that the parts of one statement read: other databases, and past states and snapshots. All of them
// come from the version on which the statement began, so every later run of the statement reads the same states.

#include <map>
#include <memory>
#include <optional>

#include "server/statement/past_versions.h"
#include "server/statement/start_action.h"
#include "server/statement/statement.h"

namespace graft::server {

class StatementGraphs final : public cypher::OtherGraphs {
 public:
  // A statement that `writes` cannot open the present of another database, because its commit does not validate that.
  StatementGraphs(StatementSetting setting, const Statement& statement, storage::VersionRef version,
                  Freshness freshness, bool writes)
      : setting_(std::move(setting)),
        limits_{.timeout = statement.timeout, .canceller = statement.canceller, .timeout_code = statement.timeout_code},
        version_(std::move(version)),
        freshness_(freshness),
        writes_(writes) {}

  Result<cypher::OpenedGraph> open(std::string_view name, env::Duration now) override;

 private:
  class TenantPlace;
  Result<std::shared_ptr<const TenantPlace>> take_place(const StatementSetting& setting);
  Result<PastVersions::View> past_of(std::string_view name, const StatementSetting& setting);

  const StatementSetting setting_;
  const Statement limits_;  // for rebuilding the past
  const storage::VersionRef version_;
  const Freshness freshness_;  // of that version
  const bool writes_;
  std::optional<env::Duration> now_;
  std::map<const Tenant*, std::weak_ptr<const TenantPlace>> places_;  // the parts of one database share a place
  std::map<std::string, PastVersions::View, std::less<>> pasts_;      // by name, while memory is plentiful
};

// The error for a transaction that would both write and read the present of another database. `graph` describes that
// database.
Error write_beside_other_graph(std::string_view graph);
// Fails if the reads of another database have to be linearizable, and the transaction's version is not.
Status check_fresh_enough(const DatabaseChoice& other, Freshness freshness);

}  // namespace graft::server
