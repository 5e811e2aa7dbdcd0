# Builds the browser page (web/) into the library graft_page. Rebuilt when one of the page's files has changed.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(page_source ${CMAKE_BINARY_DIR}/page.cc)
if(EXISTS ${page_source}.failed)  # try again
  file(REMOVE ${page_source} ${page_source}.failed)
endif()
file(GLOB_RECURSE page_inputs CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/web/src/*)
file(GLOB page_settings ${CMAKE_SOURCE_DIR}/web/*.json ${CMAKE_SOURCE_DIR}/web/*.ts ${CMAKE_SOURCE_DIR}/web/index.html)
add_custom_command(
  OUTPUT ${page_source}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/cmake/page.py ${CMAKE_SOURCE_DIR}/web ${page_source}
  DEPENDS ${CMAKE_SOURCE_DIR}/cmake/page.py ${page_inputs} ${page_settings} ${CMAKE_SOURCE_DIR}/examples/shop.cypher
  COMMENT "Building the browser page"
  USES_TERMINAL VERBATIM)
add_library(graft_page STATIC ${page_source})
target_include_directories(graft_page PRIVATE ${CMAKE_SOURCE_DIR}/src)
