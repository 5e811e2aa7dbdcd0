#pragma once

namespace graft::graph {

// For the simulator only: from now on, this process hashes new passwords with the lowest cost that argon2 allows.
void use_cheapest_password_hashes();

}  // namespace graft::graph
