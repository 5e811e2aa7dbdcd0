# The target `manual` builds share/graft/manual.tar, which the server reads at its start. No program depends on that
# file, so it is built beside the compilers, and a changed page links nothing.
set(manual_archive ${CMAKE_BINARY_DIR}/share/graft/manual.tar)
file(GLOB_RECURSE manual_pages CONFIGURE_DEPENDS docs/*)
# The generator, and the pages and downloads outside docs/ to which the manual links.
file(GLOB manual_inputs CONFIGURE_DEPENDS LIST_DIRECTORIES false
  scripts/docs/* scripts/docs/templates/* *.md LICENSE CMakeLists.txt examples/* examples/*/* monitoring/*
  bench/*.md bench/peers/*.cypher tests/*.md tests/*/*.md src/replication/commit/*.md)
# Like the page, the manual needs npm. A server is of use without them, so only `make programs` insists on both.
add_custom_command(
  OUTPUT ${manual_archive}
  COMMAND sh -c "\"$0\" \"$1\" || echo 'warning: lgraph_server will have no manual' >&2"
          ${CMAKE_SOURCE_DIR}/scripts/docs/package ${CMAKE_BINARY_DIR}
  DEPENDS ${manual_pages} ${manual_inputs}
  COMMENT "Building the manual"
  VERBATIM)
add_custom_target(manual ALL DEPENDS ${manual_archive})
add_dependencies(programs manual)
install(FILES ${manual_archive} DESTINATION share/graft COMPONENT programs OPTIONAL)
