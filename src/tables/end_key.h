#pragma once

// Decides which label and which key an end refers to. Single files, folders and online imports all bring their evidence
// here. Any thread.

#include <set>

#include "tables/id_space.h"
#include "tables/source.h"

namespace graft::tools {

// Whether the column is named after the label, possibly behind a role, as billing_customer_id is.
bool mentions_label(const std::string& column, const std::string& label);
// Returns the label after which the column is named, or the empty string if there is none or one of `own` fits as well.
std::string other_label_named_by(const std::string& column, const std::set<std::string>& labels,
                                 const std::set<std::string>& own);

// Returns the properties that have the column's name, possibly without a role or a number: from_isbn_2 names isbn. The
// longest name comes first.
std::vector<std::string> keys_named_by(const std::string& column, const std::vector<std::string>& properties);
// Returns the one property whose name says that it identifies the label's nodes, such as userId, or the empty string.
std::string id_among(const std::vector<std::string>& properties, const std::string& label);

// The values of one property or column, each with its node or row.
struct KeyValues {
  IdSpace nodes;
  graph::Value repeated;  // an example, or null
  bool has_null = false;

  void add(const graph::Value& key, graph::NodeId node);
};

// Chooses between the nodes' id and another property that an end's column names. Tables number their rows from 1, so
// both may find nodes. Show it all nodes and then all ends, for as long as is_open() holds.
class KeyChoice {
 public:
  enum class Verdict : uint8_t { kId, kNamed, kEither };

  // `ids` must outlive this object. It is empty if the nodes have no id.
  KeyChoice(const std::string& label, const std::string& id, const IdSpace& ids, const std::string& named);

  // The name is only that of the relationship's other end, and therefore settles no tie.
  void doubt_name() { name_settles_tie_ = false; }
  bool is_open() const { return !names_peer_ && (named_.repeated.is_null() || names_label_); }
  void see_node(const graph::Value& named_value, graph::NodeId node);
  // `other_end` is the node at the row's other end, if that is known.
  void see_end(const graph::Value& end, graph::NodeId other_end = graph::kNoId);
  Verdict verdict() const;

 private:
  const IdSpace& ids_;
  const bool names_peer_, names_label_, names_any_end_, may_be_reference_;
  bool name_settles_tie_;
  KeyValues named_;
  bool has_value_beyond_ids_ = false;
  uint64_t found_by_id_ = 0, found_by_name_ = 0, differences_ = 0, loops_by_name_ = 0;
};

}  // namespace graft::tools
