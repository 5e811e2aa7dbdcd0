#pragma once

// The part of the graph visible to a user. A null ReadAccess always means "everything", and costs nothing:
//
//   std::shared_ptr<const ReadAccess> access = ReadAccess::of(rules);  // keep it as long as the rules stand
//   const GraphView view = GraphView(version).restricted(access);      // a read
//   transaction.act_for(rights);                                       // a write: its view() leaves things out
//
// The catalog may change at any time; names in the rules that do not exist yet count from the moment they do.

#include <absl/container/flat_hash_map.h>

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/mutex.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/access_rule.h"

namespace graft::graph {

class LaterLabels;

// One privilege: the labels or types for which it is granted or denied. A denial is stronger than any grant.
class TokenPrivilege {
 public:
  void add(bool deny, std::optional<uint32_t> label_or_type);  // nullopt: every element, with or without labels

  // Whether an element with these labels, or this type, is covered.
  bool covers(std::span<const uint32_t> labels_or_type) const;
  bool covers(uint32_t type) const { return covers({&type, 1}); }
  bool covers_all() const { return all_granted_ && !all_denied_ && denied_.empty(); }
  bool covers_none() const { return all_denied_ || (!all_granted_ && granted_.empty()); }
  // Whether every element with this label is covered, whatever its other labels are.
  bool covers_all_with(uint32_t label) const;
  bool denies(uint32_t label_or_type) const;
  bool grants(uint32_t label_or_type) const;                         // without regard to denials
  const std::vector<uint32_t>& granted() const { return granted_; }  // by name

 private:
  std::vector<uint32_t> granted_, denied_;  // sorted
  bool all_granted_ = false, all_denied_ = false;
};

// The rules in numbers, for one revision of the catalog. Immutable.
class AccessFilter {
 public:
  AccessFilter(const AccessRules& rules, const CatalogData& catalog);

  const TokenPrivilege& traverse(EntityKind kind) const { return parts_[index(kind)].traverse; }
  const TokenPrivilege& read(EntityKind kind, PropertyKeyId key) const {
    const Part& part = parts_[index(kind)];
    if (part.keys.empty()) return part.other_keys;
    auto found = part.keys.find(key);
    return found == part.keys.end() ? part.other_keys : found->second;
  }
  uint64_t revision() const { return revision_; }

 private:
  struct Part {
    TokenPrivilege traverse;
    TokenPrivilege other_keys;  // keys without a rule of their own
    absl::flat_hash_map<PropertyKeyId, TokenPrivilege> keys;
  };
  static size_t index(EntityKind kind) { return kind == EntityKind::kNode ? 0 : 1; }

  uint64_t revision_;
  std::array<Part, 2> parts_;
};

// Thread-safe; shared by all statements of the users to whom the rules apply.
class ReadAccess {
 public:
  static std::shared_ptr<const ReadAccess> of(AccessRules rules);  // null if the rules leave nothing out
  explicit ReadAccess(AccessRules rules, std::shared_ptr<const LaterLabels> later = nullptr);
  // The same rules for one version of the past, whose catalog must have all the labels of `later`.
  std::shared_ptr<const ReadAccess> with(std::shared_ptr<const LaterLabels> later) const;
  const LaterLabels* later_labels() const { return later_.get(); }  // null: none

  // Equal for equal rules, never 0: cached plans differ by it.
  uint64_t id() const { return id_; }
  const AccessRules& rules() const { return rules_; }
  std::shared_ptr<const AccessFilter> filter(const CatalogData& catalog) const;

 private:
  const AccessRules rules_;
  const uint64_t id_;
  const std::shared_ptr<const LaterLabels> later_;
  mutable Mutex mutex_;
  mutable std::shared_ptr<const AccessFilter> latest_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::graph
