#pragma once

// The conditions that predicates put on one property, in the forms that an index can seek.

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Conditions that are true whenever the predicate is: its plain spelling (`n.k = 1` for `NOT n['k'] <> 1`), and a bound
// that all its alternatives share (`n.a >= $a` for `n.a > $a OR (n.a = $a AND n.b > $b)`).
std::vector<Expr*> implied_conditions(Expr* predicate, Arena* arena);

struct SeekCondition {
  const Expr* expression = nullptr;
  int predicate = -1;    // the caller's index of the predicate; -1: none
  bool implied = false;  // only implied by the predicate, so a seek does not replace the predicate
};

class KeyConditions {
 public:
  // known: whether a value is known before the entity is found. With `inner_path`, the conditions are those on the
  // value at these keys inside the property.
  KeyConditions(const std::vector<SeekCondition>& conditions, Slot entity, std::string key,
                std::function<bool(const Expr*)> known, std::vector<std::string> inner_path = {})
      : conditions_(conditions),
        entity_(entity),
        key_(std::move(key)),
        inner_path_(std::move(inner_path)),
        known_(std::move(known)) {}

  // Each by_*() returns false if no condition fits. Otherwise used() lists the conditions that the seek covers.
  bool by_values(SeekKey* out);               // = and IN
  bool by_bounds(SeekKey* out);               // <, > and STARTS WITH
  bool by_existence(SeekKey* out);            // IS NOT NULL, as written
  bool by_substring(SeekKey* out);            // CONTAINS and ENDS WITH
  bool by_items(SeekKey* out, Arena* arena);  // `value IN property`, and any() over such tests
  bool by_area(SeekKey* out) const;           // point.withinBBox() and point.distance(), which still need their filter
  const std::vector<SeekCondition>& used() const { return used_; }
  // Whether only an entity with the property can pass.
  bool demand_property() const;
  // The values that the property may not exceed, or not fall below.
  std::vector<Expr*> bounds(bool upper) const;
  // The simpler predicate that is true if this one is, for entities whose property equals the value. Null: it is not
  // true for any of them.
  Expr* at_value(Expr* predicate, const Expr* value, Arena* arena) const;

 private:
  bool is_property(const Expr* e) const;
  bool is_null_without_property(const Expr* e) const;
  bool demands_property(const Expr* e) const;
  // The value if the condition is `property kind value`, or its mirror image. Else null.
  Expr* operand(const SeekCondition& condition, ExprKind kind) const;
  bool seeks_any_item(const Expr* any, SeekKey* out) const;
  bool by_first(ExprKind kind, SeekKind seek, SeekKey* out);

  const std::vector<SeekCondition>& conditions_;
  const Slot entity_;
  const std::string key_;
  const std::vector<std::string> inner_path_;
  const std::function<bool(const Expr*)> known_;
  std::vector<SeekCondition> used_;
};

// The values of a keyset cursor on these keys of the entity: `$a` and `$b` for `n.a > $a OR (n.a = $a AND n.b > $b)`.
// Whatever passes the predicates lies at or behind these values in the order of the keys; with `upper`, at or before
// them. Empty: the predicates have no cursor of at least two keys.
std::vector<Expr*> keyset_cursor(const std::vector<Expr*>& predicates, Slot entity, std::span<const std::string> keys,
                                 bool upper, const std::function<bool(const Expr*)>& known, Arena* arena);

std::vector<std::string> key_names_of(const graph::IndexDefinition& index, const graph::Catalog& catalog);
// Copies the details of the index into the seek.
void set_index(const graph::IndexDefinition& index, const graph::Catalog& catalog, PlanIndexSeek* seek);

}  // namespace graft::cypher
