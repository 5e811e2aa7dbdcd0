#include "algorithms/workers.h"

namespace graft::algorithms {

void Workers::for_chunks(Node count, Node size, const std::function<void(const Chunk&)>& produce,
                         const std::function<void(size_t)>& consume) {
  env::ParallelLoop loop;
  loop.items = chunks(count, size);
  loop.produce = [&](size_t thread, size_t item) {
    const auto begin = static_cast<Node>(item * size);
    produce({thread, item, begin, begin + std::min(size, count - begin)});
  };
  if (consume != nullptr) {
    loop.consume = [&](size_t item) {
      consume(item);
      return true;
    };
  }
  run(std::move(loop));
}

}  // namespace graft::algorithms
