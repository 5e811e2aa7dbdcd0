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
  uint64_t distinct = 0, repetitions = 0;

  void add(const graph::Value& key, graph::NodeId node);
};

// Chooses among the keys to which a column of ends may refer, by counting the ends that each key finds. Tables number
// their rows from 1, so several keys often find nodes. A name may propose a key, but only the values can choose it.
class KeyChoice {
 public:
  explicit KeyChoice(std::string column) : column_(std::move(column)) {}

  // If the nodes have an id, add it first. `ids` must outlive this object.
  void add_id(const std::string& key, const IdSpace& ids);
  // is_named: the name of a column proposes the property. Then call see_node() for all nodes.
  void add_property(const std::string& key, bool is_named);
  bool has(const std::string& key) const;
  void see_node(const graph::Value& value, graph::NodeId node);

  bool needs_ends() const;
  // `other_end` is the node at the row's other end, if the row may be that node's own.
  void see_end(const graph::Value& end, graph::NodeId other_end = graph::kNoId);

  // Several keys are a tie with different graphs, which only the user can settle. Of keys that give the same graph, the
  // result has the one that was added first. The result is empty if no candidate can be a key.
  std::vector<std::string> best_keys(bool creates_nodes) const;

 private:
  struct Candidate {
    std::string key;
    const IdSpace* ids = nullptr;  // null: `values` has the nodes
    bool is_named = false;
    KeyValues values;
    bool has_own_values = false;  // otherwise the first candidate has all its values, so it may be a reference
    uint64_t found = 0;           // the ends that it finds
    uint64_t loops = 0;           // those that are the row's other end, if the key has the column's name
    uint64_t digest = 0;          // of the node that each end finds

    graph::NodeId find(const graph::Value& value) const {
      return (ids != nullptr ? *ids : values.nodes).find_end(value);
    }
    bool repeats() const { return !values.repeated.is_null(); }
    // A key with a few duplicates must not silently give way to the id.
    bool may_be_key() const {
      return !repeats() || (is_named && has_own_values && values.repetitions < values.distinct);
    }
  };

  const std::string column_;  // the name of the ends' column
  std::vector<Candidate> candidates_;
  uint64_t ends_ = 0;
};

}  // namespace graft::tools
