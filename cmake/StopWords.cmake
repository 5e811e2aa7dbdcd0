# Compiles Lucene's lists of stop words into the library graft_stop_words. The jar is only read as a ZIP file.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_file(GRAFT_LUCENE_JAR lucene-analyzers-common-8.x.jar
  PATHS /usr/share/maven-repo/org/apache/lucene/lucene-analyzers-common/8.x NO_CMAKE_FIND_ROOT_PATH REQUIRED)
set(stop_words_source ${CMAKE_BINARY_DIR}/stop_words.cc)
add_custom_command(
  OUTPUT ${stop_words_source}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/cmake/stop_words.py ${GRAFT_LUCENE_JAR} ${stop_words_source}
  DEPENDS ${CMAKE_SOURCE_DIR}/cmake/stop_words.py ${GRAFT_LUCENE_JAR}
  VERBATIM)
add_library(graft_stop_words STATIC ${stop_words_source})
target_include_directories(graft_stop_words PRIVATE ${CMAKE_SOURCE_DIR}/src)
