# The example plug-ins. This is a part of the tests' build, and also a project of its own.
cmake_minimum_required(VERSION 3.25)
project(plugins LANGUAGES C CXX)
if(NOT TARGET synchrodb::node)
  find_package(synchrodb REQUIRED COMPONENTS node)
endif()
set(CMAKE_SHARED_MODULE_PREFIX "")

add_library(register MODULE register.c)
target_link_libraries(register PRIVATE synchrodb::node)

find_library(RAFT_LIBRARY raft)
find_file(RAFT_HEADER raft.h)
if(RAFT_HEADER)
  # The adapter is for 0.15. Later versions hide the log, and have other structures.
  file(STRINGS ${RAFT_HEADER} has_public_log REGEX "struct raft_log log;")
endif()
if(RAFT_LIBRARY AND has_public_log)
  add_library(libraft_node MODULE libraft/codec.cc libraft/node.cc)
  target_include_directories(libraft_node PRIVATE ../..)
  target_compile_features(libraft_node PRIVATE cxx_std_20)
  target_link_libraries(libraft_node PRIVATE synchrodb::node ${RAFT_LIBRARY})
endif()
