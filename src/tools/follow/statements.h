#pragma once

// The Cypher that applying and comparing share. In these statements, `r` is a row of the parameter.

#include "tools/client/client.h"
#include "tools/follow/model.h"

namespace graft::tools::follow {

// Runs a statement, and passes on the rows of its result.
struct RunStatement {
  std::function<Status(const std::string& statement, graph::Map parameters, const RowHandler& on_row)> run;
  Client* transaction = nullptr;  // set if all statements run in this client's open transaction

  Status operator()(const std::string& statement, graph::Map parameters, const RowHandler& on_row) const {
    return run(statement, std::move(parameters), on_row);
  }
};

// Runs a statement for any number of rows, in requests of a bounded size. Sends nothing if there is no row. No other
// statement may run between add() and flush().
//
// The server protects a transaction against other writers only while the client's pauses add up to less than
// reservation_timeout_ms. Requests are therefore pipelined: the next one is on its way while the previous one runs.
class BulkStatement {
 public:
  // A long result is read before the next request is sent, or both sides could block on full sockets.
  enum class Results : uint8_t { kShort, kLong };

  BulkStatement(const RunStatement& run, const std::string& body, RowHandler on_row = {},
                Results results = Results::kShort, graph::Map parameters = {})
      : run_(run),
        statement_("UNWIND $rows AS r " + body),
        on_row_(std::move(on_row)),
        results_(results),
        parameters_(std::move(parameters)) {}

  Status add(graph::List row);
  Status flush();

 private:
  Status send();
  Status receive_all_but(size_t requests);

  const RunStatement& run_;
  const std::string statement_;
  const RowHandler on_row_;
  const Results results_;
  const graph::Map parameters_;
  graph::List rows_;
  size_t bytes_ = 0, unanswered_ = 0;
};

// Stands for a value that the stream has left out. No property can be a node.
inline graph::Value unchanged_value() { return graph::Value::node(0); }
inline bool is_unchanged(const graph::Value& value) { return value.type() == graph::ValueType::kNode; }
// Returns the map for SET +=, in which null removes a property.
graph::Value changed_properties(const FollowedTable& table, const graph::List& values);

// "n.`id`" for each column.
std::vector<std::string> property_terms(const char* variable, const FollowedTable& table, const Places& places);
Places stored_places(const FollowedTable& table);

// The following statements expect the table's columns, or at least its identity, at the start of `r`.
// Binds a node to `n`, or a join table's relationship to `n` and its ends to `a` and `b`.
std::string match_row(const Model& model, const FollowedTable& table);
std::string create_row(const Model& model, const FollowedTable& table);
std::string match_ends(const Model& model, const FollowedTable& join);

// "(n:`Label`)" or "(a:`Start`)-[n:`TYPE`]->(b:`End`)", and the expressions for the identity of such a row.
std::string table_pattern(const Model& model, const FollowedTable& table);
std::vector<std::string> identity_terms(const Model& model, const FollowedTable& table);
inline std::string match_id(bool is_join) {
  return is_join ? "MATCH ()-[n]->() WHERE id(n) = r[0] " : "MATCH (n) WHERE id(n) = r[0] ";
}
// The condition that users have given the node `n` the label of a second table, and its parameter.
inline constexpr const char* kHasOtherTable =
    "(size(labels(n)) > 1 AND any(label IN labels(n) WHERE label IN $labels))";
graph::Map other_labels(const Model& model, const std::string& label);

// These clauses follow a MATCH of `n`, and make the relationships of a foreign key agree with the nodes' properties.
// Stale relationships must be removed before missing ones are added.
enum class Side : uint8_t { kNewChild, kChild, kParent };
std::string remove_stale_links(const Model& model, const FollowedTable& child, const Link& link, Side side);
std::string remove_repeated_links(const Model& model, const Link& link);  // `n` is the child
std::string add_missing_links(const Model& model, const FollowedTable& child, const Link& link, Side side);

}  // namespace graft::tools::follow
