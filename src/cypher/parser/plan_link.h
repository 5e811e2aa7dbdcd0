#pragma once

#include "base/check.h"

namespace graft::cypher {

struct PlanNode;

// A pointer to an operator that fails a check, instead of crashing, when a missing operator is accessed.
class PlanLink {
 public:
  PlanLink() = default;
  explicit PlanLink(PlanNode* node) : node_(node) {}
  PlanLink& operator=(PlanNode* node) {
    node_ = node;
    return *this;
  }

  operator PlanNode*() const { return node_; }
  PlanNode* get() const { return node_; }
  PlanNode* operator->() const {
    GRAFT_CHECK(node_ != nullptr);
    return node_;
  }
  PlanNode& operator*() const { return *operator->(); }

 private:
  PlanNode* node_ = nullptr;
};

}  // namespace graft::cypher
