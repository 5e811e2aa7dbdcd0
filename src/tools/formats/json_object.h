#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/file.h"
#include "graph/value/value.h"

namespace graft::tools {

// An object in a possibly hand-written JSON file. A member that is missing or of the wrong type reads as empty, and
// status() reports the first such error in the file.
class JsonObject {
 public:
  static Result<JsonObject> read(env::FileSystem& files, const std::string& path);

  bool has(std::string_view key) const { return value_.find(key) != nullptr; }
  std::string text(std::string_view key) const;
  int64_t integer(std::string_view key) const;
  bool flag(std::string_view key) const;  // may be missing
  std::vector<std::string> texts(std::string_view key) const;
  std::vector<JsonObject> objects(std::string_view key) const;
  JsonObject object(std::string_view key) const;
  const graph::Value& value() const { return value_; }

  // Notes that a member "must be `expected`".
  void refuse(std::string_view key, std::string_view expected) const;
  // Notes any other member, which is probably misspelt.
  void allow_only(const std::vector<std::string>& keys) const;
  Status status() const { return *status_; }

 private:
  graph::Value member(std::string_view key, graph::Value empty, std::string_view expected) const;
  graph::List list(std::string_view key, graph::ValueType element, std::string_view expected) const;

  graph::Value value_;
  std::string place_;  // "import.json: files[2]."
  std::shared_ptr<Status> status_ = std::make_shared<Status>();
};

}  // namespace graft::tools
