// Compares the derived index with exact answers while the graph changes and the index lags behind.

#include "cypher/search/vector_index.h"

#include <random>

#include <gtest/gtest.h>

#include "cypher/functions/vector_score.h"
#include "cypher/procedures/builtin.h"
#include "cypher/search/derived_index.h"
#include "cypher/test_database.h"
#include "env/posix/thread_runner.h"
#include "testing/manual_runner.h"

namespace graft::cypher {
namespace {

using graph::Value;

class Vectors : public ::testing::Test {
 protected:
  void SetUp() override { open(uint64_t{1} << 30); }

  // As a process that has just started.
  void open(uint64_t budget, env::TaskRunner* builder = nullptr, env::Processors* processors = nullptr) {
    const auto newest = [this] { return std::vector<graph::GraphView>{db_.view()}; };
    indexes_ = std::make_shared<VectorIndexes>(VectorIndexes::Services{
        builder != nullptr ? *builder : runner_, clock_, newest, {files_, nullptr, "vectors"}, budget, processors});
    add_search_procedures(*db_.procedures(), indexes_);
  }
  void build() {
    indexes_->wake();
    runner_.run();
  }
  void restart() {
    indexes_->save_at_stop();
    open(uint64_t{1} << 30);
  }
  size_t indexed(graph::IndexId index) {
    const auto derived = indexes_->find(db_.view(), index);
    return derived == nullptr ? 0 : derived->vectors();
  }
  std::string file() const { return "vectors/0-" + std::to_string(index_) + ".hnsw"; }
  // Further searches are for the vectors whose i % 100 is below this.
  void filter(int64_t percent) {
    percent_ = percent;
    std::erase_if(model_, [&](const auto& entry) { return entry.first % 100 >= percent; });
  }
  void replace(int64_t step, size_t dimensions) {
    graph::List rows;
    for (auto& [i, vector] : model_) {
      if (i % step == 0) vector = random_vector(dimensions);
      rows.push_back(value_of(vector));
    }
    run("MATCH (n:A) SET n.v = $rows[n.i]", {{"rows", Value::list(std::move(rows))}});
  }
  void create_index(int dimensions, const char* similarity) {
    run("CREATE VECTOR INDEX v FOR (n:A) ON (n.v) WITH [n.part] OPTIONS {indexConfig: {`vector.dimensions`: " +
        std::to_string(dimensions) + ", `vector.similarity_function`: '" + similarity + "'}}");
    index_ = db_.view().catalog().indexes().rbegin()->id;
  }
  QueryAnswer run(const std::string& text, const Parameters& parameters = {}) {
    auto answer = db_.run(text, parameters);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? std::move(answer).value() : QueryAnswer();
  }
  std::vector<float> random_vector(size_t dimensions) {
    std::normal_distribution<float> normal;
    std::vector<float> out(dimensions);
    for (float& f : out) f = offset_ + normal(random_);
    return out;
  }
  static Value value_of(const std::vector<float>& vector) {
    graph::List list;
    for (float f : vector) list.push_back(Value::floating(f));
    return Value::list(std::move(list));
  }
  // The ids (property i) of the k nearest vectors, as the procedure returns them.
  std::vector<int64_t> search(const std::vector<float>& query, int k) {
    const std::string call = percent_ == 100 ? "CALL db.index.vector.queryNodes('v', $k, $q) YIELD node, score"
                                             : "MATCH (node) SEARCH node IN (VECTOR INDEX v FOR $q "
                                               "WHERE node.part < $percent LIMIT $k) SCORE AS score";
    auto answer = run(call + " RETURN node.i AS i, score",
                      {{"k", Value::integer(k)}, {"q", value_of(query)}, {"percent", Value::integer(percent_)}});
    std::vector<int64_t> ids;
    for (const auto& row : answer.rows) {
      ids.push_back(row[0].as_integer());
      auto at = model_.find(ids.back());
      EXPECT_NE(at, model_.end()) << "found what is not there";
      if (at == model_.end()) continue;
      EXPECT_EQ(row[1].as_float(), double{vector_score(similarity_, query, at->second)});
    }
    return ids;
  }
  std::vector<int64_t> exact(const std::vector<float>& query, size_t k) {
    NearestVectors nearest(k);
    for (const auto& [i, vector] : model_)
      nearest.add({static_cast<uint64_t>(i), vector_score(similarity_, query, vector)});
    std::vector<int64_t> ids;
    for (const VectorHit& hit : nearest.take()) ids.push_back(static_cast<int64_t>(hit.id));
    return ids;
  }
  double recall(size_t dimensions, size_t queries, int k) {
    size_t found = 0;
    for (size_t n = 0; n < queries; ++n) {
      std::vector<float> query = random_vector(dimensions);
      std::vector<int64_t> got = search(query, k), wanted = exact(query, static_cast<size_t>(k));
      EXPECT_EQ(got.size(), wanted.size());
      for (int64_t id : wanted) found += std::count(got.begin(), got.end(), id) != 0 ? 1 : 0;
    }
    return static_cast<double>(found) / static_cast<double>(queries * static_cast<size_t>(k));
  }
  void create(size_t count, size_t dimensions) {
    graph::List rows;
    for (size_t n = 0; n < count; ++n) {
      std::vector<float> vector = random_vector(dimensions);
      rows.push_back(Value::map({{"i", Value::integer(next_)}, {"v", value_of(vector)}}));
      model_[next_++] = std::move(vector);
    }
    run("UNWIND $rows AS row CREATE (n:A) SET n = row, n.part = row.i % 100", {{"rows", Value::list(std::move(rows))}});
  }

  ManualClock clock_;
  ManualRunner runner_{clock_};
  MemoryFileSystem files_;
  InProcessDatabase db_;
  std::shared_ptr<VectorIndexes> indexes_;
  graph::IndexId index_ = 0;
  graph::VectorSimilarity similarity_ = graph::VectorSimilarity::kCosine;
  std::mt19937 random_{7};
  std::map<int64_t, std::vector<float>> model_;
  int64_t next_ = 0, percent_ = 100;
  float offset_ = 0;
};

TEST_F(Vectors, RecallOfTwentyThousandRandomVectors) {
  create_index(64, "cosine");
  for (int batch = 0; batch < 10; ++batch) create(2000, 64);
  EXPECT_EQ(recall(64, 2, 10), 1.0);  // nothing is built yet: exact
  runner_.run();
  ASSERT_EQ(indexed(index_), 20000u);
  double found = recall(64, 100, 10);
  std::printf("recall at 10 of 20,000 random vectors of 64 dimensions: %.4f\n", found);
  EXPECT_GE(found, 0.95);
  filter(20);  // enough points that the search takes more candidates, and does not compare all codes
  EXPECT_GE(recall(64, 30, 10), 0.95);
}

class ManyVectors : public Vectors {
 protected:
  static constexpr size_t kCount = 5000;  // more than a search would compare one by one
  void fill(size_t dimensions, const char* name = "cosine",
            graph::VectorSimilarity similarity = graph::VectorSimilarity::kCosine) {
    similarity_ = similarity;
    create_index(static_cast<int>(dimensions), name);
    create(kCount, dimensions);
    build();
    ASSERT_EQ(indexed(index_), kCount);
  }
};

TEST_F(ManyVectors, VectorsInTheMiddleHideNoOthers) {
  similarity_ = graph::VectorSimilarity::kEuclidean;
  create_index(128, "euclidean");
  create(kCount / 2, 128);
  for (const float component : {0.0F, 0.0F, 0.01F}) {
    const Value middle = value_of(model_[next_] = std::vector<float>(128, component));
    run("CREATE (:A {i: $i, v: $v})", {{"i", Value::integer(next_++)}, {"v", middle}});
  }
  create(kCount / 2, 128);
  build();
  int found = 0;
  for (int64_t i = next_ - 1000; i < next_; i += 20) found += search(model_[i], 10).front() == i ? 1 : 0;
  EXPECT_GE(found, 47);
  EXPECT_GE(recall(128, 20, 10), 0.95);
}

TEST_F(ManyVectors, RecallHoldsForFilters) {
  fill(16);
  for (const int64_t percent : {90, 1}) {
    filter(percent);
    EXPECT_GE(recall(16, 30, 10), 0.98) << percent;
  }
  filter(0);
  EXPECT_TRUE(search(random_vector(16), 10).empty());
}

TEST_F(ManyVectors, RecallHoldsForRestrictedUsers) {
  fill(16);
  for (const char* text :
       {"CREATE USER bob SET PASSWORD 'secret password' CHANGE NOT REQUIRED", "GRANT ROLE reader TO bob",
        "DENY TRAVERSE ON GRAPH * NODES Hidden TO reader", "DENY READ {v} ON GRAPH * NODES Unread TO reader"})
    run(text);
  const auto rights = graph::AccessRights(db_.view(), "bob").read_access();
  for (const int64_t percent : {90, 1}) {
    db_.restrict(nullptr);
    run("MATCH (n:A) WHERE n.part >= $p SET n:$(['Hidden', 'Unread'][n.i % 2])", {{"p", Value::integer(percent)}});
    std::erase_if(model_, [&](const auto& entry) { return entry.first % 100 >= percent; });
    db_.restrict(rights);
    EXPECT_GE(recall(16, 30, 10), 0.98) << percent;
  }
}

TEST_F(ManyVectors, RecallHoldsAfterHalfWereReplaced) {
  fill(16);
  replace(2, 16);
  EXPECT_EQ(recall(16, 2, 10), 1.0);  // every block is stale
  build();
  EXPECT_EQ(indexes_->find(db_.view(), index_)->dead_points(), kCount / 2);
  EXPECT_GE(recall(16, 30, 10), 0.98);
}

TEST_F(ManyVectors, RecallHoldsWithManyEqualVectors) {
  fill(16);
  const std::vector<float> common = model_[7];
  run("UNWIND range($i, $i + 4999) AS i CREATE (:A {i: i, part: i % 100, v: $v})",
      {{"i", Value::integer(next_)}, {"v", value_of(common)}});
  for (size_t copy = 0; copy < 5000; ++copy) model_[next_++] = common;
  build();
  EXPECT_EQ(indexes_->find(db_.view(), index_)->points(), kCount);
  EXPECT_GE(recall(16, 30, 10), 0.98);
  EXPECT_EQ(search(common, 20), exact(common, 20));
  filter(1);
  EXPECT_EQ(search(common, 20), exact(common, 20));
}

// Far from the centre of the first vectors, 8 bits cannot tell the later ones apart.
TEST_F(ManyVectors, RecallHoldsWhereTheCodesAreTooCoarse) {
  similarity_ = graph::VectorSimilarity::kEuclidean;
  create_index(64, "euclidean");
  create(300, 64);
  offset_ = 400;
  create(kCount, 64);
  build();
  EXPECT_GE(recall(64, 5, 10), 0.98);
}

TEST_F(ManyVectors, RecallByInnerProduct) {
  fill(64, "inner_product", graph::VectorSimilarity::kInnerProduct);
  EXPECT_GE(recall(64, 20, 10), 0.95);
}

TEST_F(ManyVectors, ARestartReadsTheFileAndSaysHowFarItIs) {
  fill(8);
  restart();
  const graph::GraphView view = db_.view();
  EXPECT_EQ(indexes_->built_percent(view, *view.catalog().indexes().rbegin()), 0);
  indexes_->wake();
  runner_.run(1);  // too little to build it
  EXPECT_EQ(indexed(index_), kCount);
  EXPECT_EQ(indexes_->built_percent(view, *view.catalog().indexes().rbegin()), 100);
  EXPECT_GE(recall(8, 20, 10), 0.98);
}

TEST_F(Vectors, TheGraphDoesNotDependOnTheNumberOfThreads) {
  create_index(8, "cosine");
  create(2000, 8);
  build();
  restart();
  const std::string alone = files_.read_file(file()).value();
  ASSERT_TRUE(files_.remove(file()).ok());
  env::ThreadRunner helpers("helper", 3);
  env::Processors processors(helpers, clock_, {4, 4});
  open(uint64_t{1} << 30, nullptr, &processors);
  build();
  helpers.stop();
  restart();
  EXPECT_TRUE(files_.read_file(file()).value() == alone);
}

TEST_F(Vectors, AStaleOrForeignFileChangesNoAnswer) {
  create_index(4, "cosine");
  create(600, 4);
  build();
  restart();
  const std::string old = files_.read_file(file()).value();
  for (const char* similarity : {"", "cosine", "euclidean"}) {
    SCOPED_TRACE(similarity);
    if (*similarity != '\0') {
      run("DROP INDEX v");
      create_index(4, similarity);
    }
    if (*similarity == 'e') similarity_ = graph::VectorSimilarity::kEuclidean;
    replace(3, 4);
    files_.put(file(), old);
    open(uint64_t{1} << 30);
    build();
    EXPECT_EQ(indexed(index_), 600u);
    EXPECT_EQ(recall(4, 5, 10), 1.0);
  }
}

TEST_F(Vectors, ADamagedFileIsBuiltAgain) {
  create_index(4, "cosine");
  create(300, 4);
  build();
  restart();
  const std::string whole = files_.read_file(file()).value();
  std::vector<std::string> damaged{"", whole.substr(0, 5), whole.substr(0, whole.size() - 1), whole + "x"};
  for (const size_t at : {size_t{0}, size_t{3}, size_t{5}, size_t{14}, whole.size() / 2, whole.size() - 1})
    damaged.emplace_back(whole)[at] ^= 0x10;
  for (const std::string& bytes : damaged) {
    files_.put(file(), bytes);
    build();
    EXPECT_EQ(recall(4, 1, 10), 1.0);
    restart();
    EXPECT_TRUE(files_.read_file(file()).value() == whole);
  }
}

// Also a test for the address sanitizer.
TEST_F(Vectors, WrongRecordsWithARightChecksumDoNoHarm) {
  create_index(4, "cosine");
  create(300, 4);
  build();
  restart();
  constexpr size_t kFrameHeader = 12;
  const std::string records = files_.read_file(file()).value().substr(kFrameHeader);
  for (int round = 0; round < 60; ++round) {
    std::string changed = records;
    changed[random_() % (round < 20 ? 60 : changed.size())] = static_cast<char>(random_());
    {
      const auto out = files_.open(file(), env::OpenMode::kCreate).value();
      RecordWriter writer(*out);
      writer.next().raw(changed);
      ASSERT_TRUE(writer.finish().ok());
    }
    open(uint64_t{1} << 30);
    build();
    EXPECT_EQ(search(random_vector(4), 10).size(), 10u);  // and each hit is in the model, with its exact score
  }
}

TEST_F(Vectors, FilesOfDroppedIndexesGo) {
  create_index(4, "cosine");
  create(300, 4);
  files_.put("vectors/0-99.hnsw", "dropped while the member was down");
  indexes_->start();
  runner_.pass(std::chrono::minutes(2));
  EXPECT_EQ(files_.list("vectors").value(), std::vector<std::string>{file().substr(8)});
  run("DROP INDEX v");
  runner_.pass(std::chrono::seconds(1));
  EXPECT_TRUE(files_.list("vectors").value().empty());
}

TEST_F(Vectors, AFullDiskOnlyPutsOffTheFile) {
  create_index(4, "cosine");
  create(300, 4);
  files_.set_room(1000);
  indexes_->start();
  runner_.pass(std::chrono::seconds(20));
  EXPECT_EQ(indexed(index_), 300u);
  EXPECT_TRUE(files_.list("vectors").value().empty());
  files_.set_room(uint64_t{1} << 30);
  runner_.pass(std::chrono::minutes(2));
  EXPECT_TRUE(files_.exists(file()).value());
}

TEST_F(Vectors, AnIndexWithoutDimensionsHoldsTheMostCommonOnes) {
  run("CREATE VECTOR INDEX v FOR (n:A) ON (n.v)");
  index_ = db_.view().catalog().indexes().rbegin()->id;
  create(3, 2);
  create(500, 4);
  build();
  EXPECT_EQ(indexes_->find(db_.view(), index_)->points(), 500u);
  EXPECT_EQ(search(random_vector(2), 10).size(), 3u);
  EXPECT_EQ(search(random_vector(4), 1000).size(), 500u);
}

TEST_F(Vectors, VectorsBeyondTheMemoryAreCompared) {
  open(400'000);
  create_index(4, "cosine");
  create(2000, 4);
  build();
  EXPECT_GT(indexed(index_), 0u);
  EXPECT_LE(indexes_->find(db_.view(), index_)->bytes(), 400'000u);
  EXPECT_EQ(recall(4, 5, 10), 1.0);
}

TEST(DotProducts, AllKernelsAreExactAtTheExtremes) {
  const auto check = []<class Number>(DotProduct kernel, Number most) {
    std::vector<Number> a(4096, most), b(4096, static_cast<Number>(-most));
    int64_t expected = 0;
    for (size_t i = 0; i < a.size(); ++i) {
      if (i % 7 == 0) a[i] = static_cast<Number>(static_cast<int>(i % 200) - 100);
      expected += int64_t{a[i]} * b[i];
    }
    EXPECT_EQ(kernel(reinterpret_cast<const char*>(a.data()), reinterpret_cast<const char*>(b.data()),
                     a.size() * sizeof(Number)),
              expected);
  };
  for (const DotProducts& kernels : supported_dot_products()) {
    check(kernels.of_int8, int8_t{127});
    check(kernels.of_int16, int16_t{32767});
  }
}

TEST_F(Vectors, SearchesSeeExactlyWhatTheirVersionHas) {
  similarity_ = graph::VectorSimilarity::kEuclidean;
  create_index(8, "euclidean");
  create(3000, 8);
  build();
  ASSERT_EQ(indexed(index_), 3000u);
  for (int round = 0; round < 60; ++round) {
    SCOPED_TRACE("round " + std::to_string(round));
    int64_t i = static_cast<int64_t>(random_() % static_cast<uint64_t>(next_));
    std::vector<float> vector = random_vector(8);
    Parameters parameters{{"i", Value::integer(i)}, {"v", value_of(vector)}};
    switch (round % 4) {
      case 0:
        run("MATCH (n:A {i: $i}) SET n.v = $v", parameters);
        if (model_.contains(i)) model_[i] = vector;
        break;
      case 1:
        run("MATCH (n:A {i: $i}) DETACH DELETE n", parameters);
        model_.erase(i);
        break;
      case 2:
        run("MATCH (n:A {i: $i}) REMOVE n:A", parameters);
        model_.erase(i);
        break;
      default: create(1 + random_() % 40, 8);
    }
    if (model_.contains(i)) {
      EXPECT_EQ(search(model_[i], 1), std::vector<int64_t>{i});
    }
    EXPECT_EQ(search(vector, 20).size(), 20u);  // and each hit is in the model, with its exact score
    runner_.run(random_() % 3);
  }
  EXPECT_GE(recall(8, 50, 10), 0.95);
  EXPECT_EQ(search(random_vector(8), static_cast<int>(model_.size()) + 10).size(), model_.size());
}

TEST_F(Vectors, TransactionsSeeTheirOwnWrites) {
  create_index(4, "cosine");
  create(2000, 4);
  build();
  ASSERT_EQ(indexed(index_), 2000u);
  std::vector<float> before = model_[5], changed = random_vector(4);
  db_.begin();
  run("MATCH (n:A {i: 5}) SET n.v = $v", {{"v", value_of(changed)}});
  model_[5] = changed;
  EXPECT_EQ(search(changed, 1), std::vector<int64_t>{5});
  db_.rollback();
  model_[5] = before;
  EXPECT_EQ(search(before, 1), std::vector<int64_t>{5});
}

TEST_F(Vectors, WithoutMemoryEverythingIsCompared) {
  open(0);
  create_index(4, "cosine");
  create(3000, 4);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(recall(4, 3, 10), 1.0);
    runner_.run();
  }
  EXPECT_EQ(indexed(index_), 0u);
}

// A background thread changes the derived index while this thread writes and searches. Also a test for the thread
// sanitizer.
TEST_F(Vectors, SearchesGoOnBesideTheSync) {
  env::ThreadRunner background("background");
  open(uint64_t{1} << 30, &background);
  create_index(8, "cosine");
  for (int round = 0; round < 30; ++round) {
    create(100, 8);
    std::vector<float> query = model_[next_ - 1 - static_cast<int64_t>(random_() % 100)];
    EXPECT_EQ(search(query, 5).size(), 5u);
  }
  background.stop();
  EXPECT_GE(recall(8, 10, 5), 0.9);
}

TEST_F(Vectors, TheExtremesOfEveryOptionWork) {
  create(1400, 2);
  for (const char* options : {"`vector.hnsw.m`: 1, `vector.hnsw.ef_construction`: 1",
                              "`vector.hnsw.m`: 512, `vector.hnsw.ef_construction`: 3200"}) {
    SCOPED_TRACE(options);
    run(std::string("CREATE VECTOR INDEX v FOR (n:A) ON (n.v) OPTIONS {indexConfig: {`vector.dimensions`: 2, ") +
        options + "}}");
    build();
    EXPECT_EQ(indexed(db_.view().catalog().indexes().rbegin()->id), 1400u);
    EXPECT_EQ(search(random_vector(2), 5).size(), 5u);
    EXPECT_EQ(search(random_vector(2), INT32_MAX).size(), 1400u);
    run("DROP INDEX v");
  }
}

TEST_F(Vectors, EqualVectorsDoNotHideTheOthers) {
  create_index(16, "cosine");
  const std::vector<float> common(16, 0.25f);
  for (int round = 0; round < 200; ++round) {
    run("UNWIND range($i, $i + 8) AS i CREATE (:A {i: i, v: $v})",
        {{"i", Value::integer(next_)}, {"v", value_of(common)}});
    for (int copy = 0; copy < 9; ++copy) model_[next_++] = common;
    create(1, 16);
  }
  build();
  ASSERT_EQ(indexed(index_), 2000u);
  for (int64_t i = 9; i < next_; i += 10) EXPECT_EQ(search(model_[i], 1), std::vector<int64_t>{i});
  EXPECT_EQ(search(common, 500), exact(common, 500));

  // Twice as long, they are still the same point.
  run("MATCH (n:A) WHERE n.i % 10 < 9 SET n.v = [x IN n.v | 2 * x]");
  build();
  EXPECT_EQ(indexed(index_), 2000u);
  EXPECT_EQ(search(common, 500), exact(common, 500));
}

TEST_F(Vectors, ADroppedIndexIsForgotten) {
  create_index(4, "cosine");
  create(3000, 4);
  build();
  graph::IndexId dropped = index_;
  ASSERT_EQ(indexed(dropped), 3000u);
  run("DROP INDEX v");
  create_index(4, "cosine");
  build();
  EXPECT_EQ(indexed(dropped), 0u);
  EXPECT_EQ(indexed(index_), 3000u);
}

TEST_F(Vectors, AMuchChangedIndexIsMadeAnew) {
  create_index(4, "cosine");
  create(2000, 4);
  for (int round = 0; round < 4; ++round) {
    replace(1, 4);
    build();
    EXPECT_LE(indexes_->find(db_.view(), index_)->points(), 4000u);
    EXPECT_EQ(indexed(index_), 2000u);
    EXPECT_GE(recall(4, 20, 10), 0.95);
  }
}

}  // namespace
}  // namespace graft::cypher
