#pragma once

// Compares the names of columns, labels and tables, ignoring case and punctuation. Any thread.

#include <string>
#include <string_view>
#include <vector>

namespace graft::tools {

// "FromNodeId", "~from node id" and "from_node_id" have the same words, in lower case.
std::vector<std::string> words_of_name(std::string_view name);
// The words without anything between them.
std::string joined_name(std::string_view name);
// Returns the joined words from each word on, the longest first: "billingaddressid", "addressid", "id".
std::vector<std::string> endings_of_name(std::string_view name);

// Whether two joined names are equal, or one is the plural of the other.
bool is_same_noun(const std::string& a, const std::string& b);
// Whether the column is the label's name followed by the key's, as customer_code is for customers and code.
bool is_label_with_key(const std::string& column, const std::string& label, const std::string& key = "id");
// Whether the column is called like id or row_id, which says nothing about the table.
bool is_own_id(const std::string& column);
// Whether the names leave no doubt that the column refers to that key.
bool agree_exactly(const std::string& column, const std::string& label, const std::string& key);

}  // namespace graft::tools
