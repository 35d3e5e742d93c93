# find_package(synchrodb) gives the target synchrodb::client: the typed client of net/client/database.h.
# It also gives synchrodb::node, for plug-ins of the simulator. `COMPONENTS node` gives only that, and
# needs no other package.
include(${CMAKE_CURRENT_LIST_DIR}/synchrodb-node.cmake)
if("${synchrodb_FIND_COMPONENTS}" STREQUAL "node")
  return()
endif()
include(CMakeFindDependencyMacro)
find_dependency(OpenSSL 3)
find_dependency(CapnProto CONFIG)
include(${CMAKE_CURRENT_LIST_DIR}/synchrodb-targets.cmake)
