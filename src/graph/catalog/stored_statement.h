#pragma once

// A Cypher text that a database keeps in its catalog: a trigger, a job, or a named procedure or function (ADR 0033).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/codec.h"
#include "graph/catalog/catalog_data.h"
#include "graph/value/value.h"

namespace graft::graph {

inline constexpr uint8_t kFormatWithSchedules = 11;

// The times of day at which a job runs.
struct Schedule {
  std::string expression;  // cron's
  std::string zone;        // a name or an offset, as datetime() takes it
  bool operator==(const Schedule&) const = default;
};

struct JobOptions {
  // Submitted jobs of one name wait for each other. Each has a StoredStatement::name of its own.
  std::string name;   // as the user gave it
  int64_t place = 0;  // in the queue of that name
  bool commits_batches = false;
  // The job is known not to have ended, so nobody has to read its progress for that.
  bool is_waiting = false;
  Schedule schedule = {};  // only for Occasion::kOnSchedule

  static JobOptions of(const StoredStatement& job);
  Value encode() const;
};

// The numbers of all enumerations here are stored on disk.
struct StoredStatement {
  enum class Kind : uint8_t { kTrigger, kJob, kProcedure, kFunction };  // each kind has its own names
  enum class Occasion : uint8_t {
    kCall,
    kBeforeCommit,
    kAfterCommit,
    kOnce,
    kRepeatedly,
    kUntilZero,  // repeatedly, as long as the statement returns a positive number
    kOnSchedule,
  };
  enum class State : uint8_t {
    kActive,
    kStopped,
    kCrashed,  // has crashed a member. A trigger that runs before commits then refuses them, as it may be a guard
  };
  struct Field {
    std::string name, type;
    std::optional<Value> default_value;
  };

  Kind kind = Kind::kTrigger;
  std::string name, text;
  Occasion occasion = Occasion::kCall;
  State state = State::kActive;
  uint64_t revision = 0;                   // random, and drawn again whenever a user installs or starts the statement
  std::string owner_identity, owner_name;  // see user_identity(); the name is that of the installation's time

  // Triggers and jobs.
  Map parameters;
  Value selector;  // of a trigger, as the user gave it; a job keeps its JobOptions here
  uint64_t interval_seconds = 0;

  // Procedures and functions. A function has one output, without a name.
  std::vector<Field> inputs, outputs;
  std::string description;
  bool writes = false, returns_first_row = false;

  // Each change of a job looks at all definitions, so decode_stored_statement() computes these values once. A catalog
  // has only decoded definitions. A copy is made in order to be changed, and therefore starts without the values.
  struct Derived {
    std::string encoded;
    Sum128 key_hash;  // of the kind and the name
    JobOptions job;
  };
  struct DerivedSlot {
    DerivedSlot() = default;
    DerivedSlot(const DerivedSlot&) {}
    DerivedSlot& operator=(const DerivedSlot&) = delete;
    std::optional<Derived> values;
  };
  DerivedSlot slot = {};
  const Derived& derived() const {
    GRAFT_CHECK(slot.values.has_value());
    return *slot.values;
  }
  const JobOptions& job() const { return derived().job; }
  Sum128 key_hash() const { return hash128(name, static_cast<uint64_t>(kind)); }

  bool runs_in_background() const { return occasion > Occasion::kBeforeCommit; }
  bool is_endless_job() const { return occasion == Occasion::kRepeatedly || occasion == Occasion::kOnSchedule; }
  bool guards_commits() const { return occasion == Occasion::kBeforeCommit && state != State::kStopped; }
  std::string title() const;  // for messages: "trigger 'name'"
};

using StoredStatementPtr = std::shared_ptr<const StoredStatement>;

void encode_stored_statement(const StoredStatement& statement, ByteWriter* out);
StoredStatementPtr decode_stored_statement(ByteReader* in);  // in->ok() is false if the bytes are malformed

// Returns null if the catalog has no such statement.
StoredStatementPtr find_stored_statement(const CatalogData& catalog, StoredStatement::Kind kind, std::string_view name);

}  // namespace graft::graph
