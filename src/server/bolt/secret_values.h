#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/secret.h"
#include "graph/value/value.h"

namespace graft::server {

// Overwrites a value's text, which affects every value that shares it.
inline void wipe_text(const graph::Value& value) {
  if (value.type() != graph::ValueType::kString) return;
  const std::string_view text = value.as_string();
  wipe(const_cast<char*>(text.data()), text.size());
}

// The parameters of a statement that contains a password. Their strings are wiped when the last reference is dropped,
// so the code that runs the statement must hold one.
class SecretParameters {
 public:
  explicit SecretParameters(std::vector<std::pair<std::string, graph::Value>> parameters)
      : parameters_(std::move(parameters)) {}
  ~SecretParameters() {
    for (const auto& [name, value] : parameters_) wipe_text(value);
  }
  SecretParameters(const SecretParameters&) = delete;
  SecretParameters& operator=(const SecretParameters&) = delete;

 private:
  const std::vector<std::pair<std::string, graph::Value>> parameters_;
};

}  // namespace graft::server
