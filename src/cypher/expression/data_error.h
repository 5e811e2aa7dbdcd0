#pragma once

// Cypher leaves open in which order the parts of AND, OR and WHERE are evaluated. So that the order changes no answer,
// an error that a row's values cause counts only if no other part decides that row.

#include <exception>

#include "base/error.h"
#include "cypher/parser/position.h"

namespace graft::cypher {

// Whether a row's values cause the error. False for limits, termination, missing privileges and server faults.
inline bool is_data_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kType:
    case ErrorCode::kArgument:
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kArithmetic:
    case ErrorCode::kSyntax:    // a malformed date in a string
    case ErrorCode::kSemantic:  // an invalid regular expression
    case ErrorCode::kEntityNotFound:
    case ErrorCode::kProcedureCallFailed: return true;
    default: return false;
  }
}

// Holds back the first data error until the caller knows whether the error affects the result.
class HeldError {
 public:
  // Runs `work`, and returns false if it fails with a data error. Other errors are thrown.
  template <class Work>
  bool attempt(const Work& work) {
    try {
      work();
      return true;
    } catch (const QueryError& error) {
      if (!is_data_error(error.code)) throw;
      if (!first_) first_ = std::current_exception();
      return false;
    }
  }
  void throw_if_any() const {
    if (first_) std::rethrow_exception(first_);
  }

 private:
  std::exception_ptr first_;
};

}  // namespace graft::cypher
