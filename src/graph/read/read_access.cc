#include "graph/read/read_access.h"

#include <algorithm>
#include <string>

#include "base/checksum.h"

namespace graft::graph {

namespace {

bool contains(const std::vector<uint32_t>& sorted, uint32_t token) {
  return std::binary_search(sorted.begin(), sorted.end(), token);
}

uint64_t id_of(const AccessRules& rules) {
  std::string text;
  for (const AccessRule& rule : rules) {
    text += {static_cast<char>(rule.deny), static_cast<char>(rule.action), static_cast<char>(rule.kind)};
    text += std::to_string(rule.name.size()) + ':' + rule.name + std::to_string(rule.key.size()) + ':' + rule.key;
  }
  return std::max<uint64_t>(1, checksum64(text));
}

bool allows_everything(const AccessRules& rules) {
  auto grants_all = [&](AccessAction action, EntityKind kind) {
    return std::any_of(rules.begin(), rules.end(), [&](const AccessRule& rule) {
      return rule.action == action && rule.kind == kind && rule.name.empty() && rule.key.empty();
    });
  };
  if (std::any_of(rules.begin(), rules.end(), [](const AccessRule& rule) { return rule.deny; })) return false;
  for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship})
    if (!grants_all(AccessAction::kTraverse, kind) || !grants_all(AccessAction::kRead, kind)) return false;
  return true;
}

}  // namespace

void TokenPrivilege::add(bool deny, std::optional<uint32_t> token) {
  if (!token) {
    (deny ? all_denied_ : all_granted_) = true;
    return;
  }
  std::vector<uint32_t>& list = deny ? denied_ : granted_;
  auto at = std::lower_bound(list.begin(), list.end(), *token);
  if (at == list.end() || *at != *token) list.insert(at, *token);
}

bool TokenPrivilege::covers(std::span<const uint32_t> tokens) const {
  if (all_denied_) return false;
  bool granted = all_granted_;
  for (uint32_t token : tokens) {
    if (contains(denied_, token)) return false;
    granted = granted || contains(granted_, token);
  }
  return granted;
}

bool TokenPrivilege::covers_all_with(uint32_t label) const { return grants(label) && !all_denied_ && denied_.empty(); }
bool TokenPrivilege::denies(uint32_t token) const { return all_denied_ || contains(denied_, token); }
bool TokenPrivilege::grants(uint32_t token) const { return all_granted_ || contains(granted_, token); }

AccessFilter::AccessFilter(const AccessRules& rules, const CatalogData& catalog) : revision_(catalog.revision()) {
  // Rules for all keys come first: each key with rules of its own starts from them.
  for (bool for_one_key : {false, true}) {
    for (const AccessRule& rule : rules) {
      const bool one_key = rule.action == AccessAction::kRead && !rule.key.empty();
      if (one_key != for_one_key) continue;
      Part& part = parts_[index(rule.kind)];
      std::optional<uint32_t> token;
      if (!rule.name.empty()) {
        token = rule.kind == EntityKind::kNode ? catalog.label(rule.name) : catalog.type(rule.name);
        if (!token) continue;
      }
      TokenPrivilege* privilege = rule.action == AccessAction::kTraverse ? &part.traverse : &part.other_keys;
      if (for_one_key) {
        const auto key = catalog.property_key(rule.key);
        if (!key) continue;
        privilege = &part.keys.try_emplace(*key, part.other_keys).first->second;
      }
      privilege->add(rule.deny, token);
    }
  }
}

std::shared_ptr<const ReadAccess> ReadAccess::of(AccessRules rules) {
  return allows_everything(rules) ? nullptr : std::make_shared<const ReadAccess>(std::move(rules));
}

ReadAccess::ReadAccess(AccessRules rules, std::shared_ptr<const LaterLabels> later)
    : rules_(std::move(rules)), id_(id_of(rules_)), later_(std::move(later)) {}

std::shared_ptr<const ReadAccess> ReadAccess::with(std::shared_ptr<const LaterLabels> later) const {
  return std::make_shared<const ReadAccess>(rules_, std::move(later));
}

std::shared_ptr<const AccessFilter> ReadAccess::filter(const CatalogData& catalog) const {
  {
    MutexLock lock(mutex_);
    if (latest_ != nullptr && latest_->revision() == catalog.revision()) return latest_;
  }
  auto made = std::make_shared<const AccessFilter>(rules_, catalog);
  MutexLock lock(mutex_);
  return latest_ = std::move(made);
}

}  // namespace graft::graph
