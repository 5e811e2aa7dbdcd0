#pragma once

#include <deque>

#include "tools/follow/footprint.h"
#include "tools/follow/spool.h"

namespace graft::tools::follow {

// Preserves the users' properties when a change of the schema removes nodes or relationships whose rows still exist.
//
// If a join table is renamed, or a table turns from relationships into nodes or back, the properties move to each row's
// new form. If a foreign key is dropped, the properties wait for its return on relationships of the type _GraftKept,
// which vanish with their nodes.
class Additions {
 public:
  // `before` and `model` must outlive this object.
  Additions(const Footprint& before, const Model& model, std::string scratch);

  // Fails if users have added something that a row's new form cannot take over.
  Status check(Client& graph) const;
  // Call save() before change_footprint(), and restore() after the comparison. Both can be repeated after a rollback.
  Status save(const RunStatement& run);
  Status restore(const RunStatement& run);

 private:
  struct Conversion {
    const OwnedPart* old;
    const FollowedTable* table;
    // The join table's ends identify a row in both forms. These are their columns in the new form, and the expressions
    // for their values in the old form. Both are empty if one of the forms lacks such a column.
    Places columns;
    std::vector<std::string> old_terms;
    std::deque<uint64_t> saved;  // handles in the spool
  };

  static Conversion plan_conversion(const OwnedPart& old, const FollowedTable& table);
  Status save_rows(Conversion& conversion, const RunStatement& run);

  const Footprint& before_;
  const Model& model_;
  const Footprint after_;
  const std::string scratch_;
  std::vector<Conversion> conversions_;
  std::unique_ptr<Spool> spool_;
};

}  // namespace graft::tools::follow
