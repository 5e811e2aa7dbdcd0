# What `make install` installs beside the programs (see graft_program).
# The documents keep their places, so that the links between them work (tests/tidy/test_links.py).
get_filename_component(graft_root ${CMAKE_CURRENT_LIST_DIR} DIRECTORY)
foreach(document README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE bench/README.md tests/README.md
                 tests/differential/README.md tests/generator/README.md bench/peers/films.cypher
                 src/replication/commit/README.md)
  get_filename_component(folder ${document} DIRECTORY)
  install(FILES ${graft_root}/${document} DESTINATION share/doc/graft/${folder} COMPONENT docs)
endforeach()
# `make programs` writes it.
install(FILES ${CMAKE_BINARY_DIR}/THIRD-PARTY-NOTICES DESTINATION share/doc/graft COMPONENT docs OPTIONAL)
install(DIRECTORY ${graft_root}/docs ${graft_root}/examples ${graft_root}/monitoring
        DESTINATION share/doc/graft COMPONENT docs
        REGEX "/(node_modules|target|__pycache__|package-lock.json|.gitignore)$" EXCLUDE)

# An existing configuration stays.
install(CODE "
  if(NOT EXISTS \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/etc/lgraph.json\")
    file(INSTALL \"${CMAKE_SOURCE_DIR}/packaging/lgraph.json\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/etc\")
  endif()" COMPONENT configuration)
