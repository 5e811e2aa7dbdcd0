#pragma once

#include <new>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace graft {

// Errors are rare, and nearly every function passes them on. Handling them out of line, instead of through
// std::variant, makes the code smaller and much faster to compile.
namespace result_detail {
void copy_error(Error* to, const Error& from);
void move_error(Error* to, Error& from) noexcept;
void destroy_error(Error* error) noexcept;
[[noreturn, gnu::cold]] void wrong_access(bool ok);
struct NoValue {};
}  // namespace result_detail

// A value or an Error. Use GRAFT_TRY to pass an error on.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}
  Result(Error&& error) { result_detail::move_error(&error_, error); }
  Result(const Error& error) { result_detail::copy_error(&error_, error); }

  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
      : ok_(other.ok_) {
    if (ok_) new (&value_) T(other.value_);
    else result_detail::copy_error(&error_, other.error_);
  }
  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) { move_from(other); }
  Result& operator=(Result other) noexcept {
    destroy();
    move_from(other);
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok_; }

  T& value() & {
    expect(true);
    return value_;
  }
  const T& value() const& {
    expect(true);
    return value_;
  }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  const Error& error() const& {
    expect(false);
    return error_;
  }
  Error&& error() && {
    expect(false);
    return std::move(error_);
  }

 private:
  void expect(bool ok) const {
    if (ok_ != ok) result_detail::wrong_access(ok_);
  }
  void move_from(Result& other) {
    ok_ = other.ok_;
    if (ok_) new (&value_) T(std::move(other.value_));
    else result_detail::move_error(&error_, other.error_);
  }
  void destroy() {
    if (ok_) value_.~T();
    else result_detail::destroy_error(&error_);
  }

  union {
    T value_;
    Error error_;
  };
  bool ok_ = false;
};

// Success, or an Error.
template <>
class [[nodiscard]] Result<void> {
 public:
  Result() : state_(result_detail::NoValue()) {}
  Result(Error&& error) : state_(std::move(error)) {}
  Result(const Error& error) : state_(error) {}

  bool ok() const { return state_.ok(); }
  explicit operator bool() const { return ok(); }
  void value() const { state_.value(); }
  const Error& error() const& { return state_.error(); }
  Error&& error() && { return std::move(state_).error(); }

 private:
  Result<result_detail::NoValue> state_;
};

using Status = Result<void>;

}  // namespace graft

// GRAFT_TRY(expression): returns the error to the caller if there is one (for Result<void>).
#define GRAFT_TRY(expression)                                                                      \
  do {                                                                                             \
    if (auto graft_try_r = (expression); !graft_try_r.ok()) return std::move(graft_try_r).error(); \
  } while (false)

#define GRAFT_CONCAT_INNER(a, b) a##b
#define GRAFT_CONCAT(a, b) GRAFT_CONCAT_INNER(a, b)

// GRAFT_TRY_ASSIGN(auto x, expression): x is the value; an error is returned to the caller.
#define GRAFT_TRY_ASSIGN(declaration, expression)                                                             \
  auto GRAFT_CONCAT(graft_try_, __LINE__) = (expression);                                                     \
  if (!GRAFT_CONCAT(graft_try_, __LINE__).ok()) return std::move(GRAFT_CONCAT(graft_try_, __LINE__)).error(); \
  declaration = std::move(GRAFT_CONCAT(graft_try_, __LINE__)).value()
