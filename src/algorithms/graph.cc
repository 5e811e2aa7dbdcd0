#include "algorithms/graph.h"

#include <cmath>
#include <limits>
#include <numeric>

namespace graft::algorithms {
namespace {

// Without branches on the data, which a processor could not predict.
template <class T>
void merge_two_runs(const T* a, const T* middle, const T* end, T* out) {
  for (const T* b = middle; a != middle || b != end;) {
    if (a == middle || b == end) {
      std::copy(b, end, std::copy(a, middle, out));
      return;
    }
    const ptrdiff_t safe = std::min<ptrdiff_t>({middle - a, end - b, 4096});
    WorkMeter::steps(static_cast<size_t>(safe));
    for (ptrdiff_t i = 0; i < safe; ++i) {
      const bool second = *b < *a;
      *out++ = second ? *b : *a;
      b += second ? 1 : 0;
      a += second ? 0 : 1;
    }
  }
}

// A natural merge sort.
template <class T>
void merge_runs(std::span<T> items, std::vector<T>* scratch) {
  T* const end = items.data() + items.size();
  for (size_t runs = 2; runs > 1;) {
    runs = 0;
    for (T* begin = items.data(); begin != end; ++runs) {
      T* const middle = std::is_sorted_until(begin, end);
      if (middle == end) {
        ++runs;
        break;
      }
      T* const stop = std::is_sorted_until(middle, end);
      if (scratch->size() < items.size()) scratch->resize(items.size());
      merge_two_runs(begin, middle, stop, scratch->data());
      begin = std::copy_n(scratch->data(), stop - begin, begin);
    }
  }
}

// Replaces a missing value by the aggregation's neutral element.
double or_neutral(Aggregation how, double value) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (!std::isnan(value) || how == Aggregation::kFirst) return value;
  return how == Aggregation::kSum ? 0 : how == Aggregation::kMin ? kInfinity : -kInfinity;
}

double aggregate(Aggregation how, double so_far, double next) {
  next = or_neutral(how, next);
  switch (how) {
    case Aggregation::kFirst: return so_far;
    case Aggregation::kSum: return so_far + next;
    case Aggregation::kMin: return std::min(so_far, next);
    case Aggregation::kMax: return std::max(so_far, next);
  }
  return so_far;
}

template <class T>
void append_part(std::vector<T>* all, const std::vector<T>& part) {
  WorkMeter::steps(part.size());
  if (all->size() + part.size() > all->capacity()) reserve_room(all, all->size() * 3 / 2 + part.size());
  all->insert(all->end(), part.begin(), part.end());
}

template <class T>
void trim_spare(std::vector<T>* items) {
  if (items->capacity() - items->size() > items->size() / 4) items->shrink_to_fit();
}

// A counting sort of entries by their list. each_entry(put) calls put(list, target, index) for all, the same way twice.
Adjacency distribute(Node nodes, std::span<const std::span<const double>> columns, const auto& each_entry) {
  Adjacency out;
  out.offsets = filled<uint64_t>(size_t{nodes} + 2);
  uint64_t* const next = out.offsets.data() + 1;  // ends as the lists' ends
  each_entry([&](Node list, Node, uint64_t) { ++next[size_t{list} + 1]; });
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  out.targets = filled<Node>(out.offsets.back());
  for (size_t c = 0; c < columns.size(); ++c) out.columns.push_back(filled<double>(out.targets.size()));
  each_entry([&](Node list, Node target, uint64_t index) {
    const uint64_t at = next[list]++;
    out.targets[at] = target;
    for (size_t c = 0; c < columns.size(); ++c) out.columns[c][at] = columns[c][index];
  });
  out.offsets.pop_back();
  return out;
}

}  // namespace

size_t Adjacency::bytes() const {
  size_t total = offsets.capacity() * sizeof(uint64_t) + targets.capacity() * sizeof(Node);
  for (const std::vector<double>& column : columns) total += column.capacity() * sizeof(double);
  return total;
}

void Adjacency::sort_lists() {
  std::vector<Node> scratch;
  std::vector<uint64_t> keys, key_scratch;  // the neighbour above its position
  std::vector<double> values;
  for (size_t v = 0; v + 1 < offsets.size(); ++v) {
    const std::span<Node> list(targets.data() + offsets[v], offsets[v + 1] - offsets[v]);
    WorkMeter::steps(list.size() + 1);
    if (columns.empty()) {
      merge_runs(list, &scratch);
      continue;
    }
    if (std::ranges::is_sorted(list)) continue;
    keys.resize(list.size());
    for (size_t i = 0; i < list.size(); ++i) keys[i] = uint64_t{list[i]} << 32 | i;
    merge_runs(std::span(keys), &key_scratch);
    for (size_t i = 0; i < list.size(); ++i) list[i] = static_cast<Node>(keys[i] >> 32);
    for (std::vector<double>& column : columns) {
      double* const first = column.data() + offsets[v];
      values.assign(first, first + list.size());
      for (size_t i = 0; i < list.size(); ++i) first[i] = values[static_cast<uint32_t>(keys[i])];
    }
  }
}

void Adjacency::merge_parallel(std::span<const Aggregation> how) {
  uint64_t kept = 0, from = 0;
  for (size_t v = 1; v < offsets.size(); ++v) {
    WorkMeter::steps(offsets[v] - from + 1);
    for (const uint64_t first = kept; from < offsets[v]; ++from) {
      if (kept > first && targets[kept - 1] == targets[from]) {
        for (size_t c = 0; c < columns.size(); ++c)
          columns[c][kept - 1] = aggregate(how[c], columns[c][kept - 1], columns[c][from]);
        continue;
      }
      for (size_t c = 0; c < columns.size(); ++c) columns[c][kept] = or_neutral(how[c], columns[c][from]);
      targets[kept++] = targets[from];
    }
    offsets[v] = kept;
  }
  targets.resize(kept);
  for (std::vector<double>& column : columns) column.resize(kept);
}

Adjacency build_lists(Workers& workers, Node nodes, Node chunk_size, size_t columns, uint64_t expected,
                      const std::function<void(const Chunk&, Adjacency*)>& fill) {
  Adjacency all;
  reserve_room(&all.offsets, size_t{nodes} + 1);
  reserve_room(&all.targets, expected);
  all.columns.resize(columns);
  for (std::vector<double>& column : all.columns) reserve_room(&column, expected);
  std::vector<std::unique_ptr<Adjacency>> parts(Workers::chunks(nodes, chunk_size));
  workers.for_chunks(
      nodes, chunk_size,
      [&](const Chunk& chunk) {
        auto part = std::make_unique<Adjacency>();
        part->columns.resize(columns);
        part->targets.reserve(expected / parts.size());
        fill(chunk, part.get());
        parts[chunk.number] = std::move(part);
      },
      [&](size_t number) {
        const std::unique_ptr<Adjacency> part = std::move(parts[number]);
        for (size_t i = 1; i < part->offsets.size(); ++i) all.offsets.push_back(all.targets.size() + part->offsets[i]);
        append_part(&all.targets, part->targets);
        for (size_t c = 0; c < columns; ++c) append_part(&all.columns[c], part->columns[c]);
      });
  trim_spare(&all.targets);
  for (std::vector<double>& column : all.columns) trim_spare(&column);
  return all;
}

Adjacency from_edges(Node nodes, const EdgeList& edges, bool undirected) {
  const std::vector<std::span<const double>> columns(edges.columns.begin(), edges.columns.end());
  Adjacency out = distribute(nodes, columns, [&](const auto& put) {
    for (size_t e = 0; e < edges.sources.size(); ++e) {
      WorkMeter::steps(1);
      put(edges.sources[e], edges.targets[e], e);
      if (undirected) put(edges.targets[e], edges.sources[e], e);
    }
  });
  out.sort_lists();
  return out;
}

Adjacency transposed(const Graph& graph) {
  return distribute(graph.nodes(), {&graph.weights, graph.weights.empty() ? 0U : 1U}, [&](const auto& put) {
    for (Node v = 0; v < graph.nodes(); ++v) {
      uint64_t edge = graph.offsets[v];
      for (const Node target : graph.neighbours(v)) put(target, v, edge++);
    }
  });
}

Adjacency united(Workers& workers, Node nodes, std::span<const Graph> graphs, const std::vector<Node>* kept) {
  const auto count = kept == nullptr ? nodes : static_cast<Node>(kept->size());
  std::vector<Node> number;
  if (kept != nullptr) {
    number = filled<Node>(nodes, kNoNode);
    for (Node i = 0; i < count; ++i) number[(*kept)[i]] = i;
  }
  const bool weighted = std::ranges::any_of(graphs, [](const Graph& graph) { return !graph.weights.empty(); });
  uint64_t expected = 0;
  for (const Graph& graph : graphs) expected += kept == nullptr ? graph.targets.size() : 0;
  return build_lists(workers, count, kChunkNodes, weighted ? 1 : 0, expected, [&](const Chunk& chunk, Adjacency* part) {
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      for (const Graph& graph : graphs) {
        graph.for_edges(kept == nullptr ? v : (*kept)[v], [&](Node target, double weight) {
          if (kept != nullptr) target = number[target];
          if (target == kNoNode) return;
          part->targets.push_back(target);
          if (weighted) part->columns[0].push_back(weight);
        });
      }
      part->end_list();
    }
    part->sort_lists();
  });
}

}  // namespace graft::algorithms
