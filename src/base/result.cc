#include "base/result.h"

namespace graft::result_detail {

void copy_error(Error* to, const Error& from) { new (to) Error(from); }
void move_error(Error* to, Error& from) noexcept { new (to) Error(std::move(from)); }
void destroy_error(Error* error) noexcept { error->~Error(); }

void wrong_access(bool ok) {
  check_failed(ok ? "the Result has an error" : "the Result has a value", __FILE__, __LINE__);
}

}  // namespace graft::result_detail
