find_package(GTest CONFIG REQUIRED)
find_package(benchmark REQUIRED)
include(GoogleTest)

# A test file keeps its helpers in a namespace of its own name, so that any two can share a batch. Those
# with a path in them are compiled again in each checkout, and stand apart.
function(synchrodb_batch_tests target)
  synchrodb_batch(${target} SIZE 14 APART "SYNCHRODB_(TEST_DATA|SERVER)")
  # They take longer to compile than to run.
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endfunction()

# One binary for each folder of tests, so that a wing builds without its neighbours.
function(synchrodb_test folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*_test.cc ${folder}/support/*.cc)
  if(sources)
    add_executable(test_${folder} ${sources})
    target_link_libraries(test_${folder} PRIVATE ${ARGN} GTest::gtest GTest::gmock GTest::gtest_main
                                                 rapidcheck)
    target_compile_definitions(test_${folder} PRIVATE
      SYNCHRODB_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
    synchrodb_batch_tests(test_${folder})
    gtest_discover_tests(test_${folder} DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 600 LABELS unit)
  endif()
endfunction()
synchrodb_test(consensus synchrodb_consensus)
synchrodb_test(engine synchrodb_engine)
target_include_directories(test_engine SYSTEM PRIVATE ${LUA_INCLUDE_DIR})
synchrodb_test(net synchrodb_net)
add_dependencies(test_net synchrodb-server)
target_compile_definitions(test_net PRIVATE SYNCHRODB_SERVER="$<TARGET_FILE:synchrodb-server>")
synchrodb_test(sim synchrodb_sim)
synchrodb_test(check synchrodb_check synchrodb_consensus)  # the latter for the command `check`

# What the tests of the command line talk to.
add_executable(stub_node cmd/stub_node.cc)
target_link_libraries(stub_node PRIVATE synchrodb_options synchrodb_wire_schema
                                        CapnProto::capnp-rpc CapnProto::kj-async CapnProto::kj-tls)

# Instrumented in every build: see the head of the file.
add_executable(test_sanitizer sanitizer/fiber_switch_test.cc)
target_compile_options(test_sanitizer PRIVATE ${SYNCHRODB_SANITIZE_FLAGS} -O1)
target_link_options(test_sanitizer PRIVATE ${SYNCHRODB_SANITIZE_FLAGS})
target_link_libraries(test_sanitizer PRIVATE synchrodb_options synchrodb_fibers_annotated
                                             GTest::gtest GTest::gtest_main)
gtest_discover_tests(test_sanitizer DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 120 LABELS unit)

file(GLOB benchmarks CONFIGURE_DEPENDS bench/*_bench.cc)
set(benchmarks_of_net disk_bench resp_bench)  # the others may use the simulator; the two never meet
foreach(source ${benchmarks})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  if(name IN_LIST benchmarks_of_net)
    target_link_libraries(${name} PRIVATE synchrodb_net)
  else()
    target_link_libraries(${name} PRIVATE synchrodb_sim)
  endif()
  target_link_libraries(${name} PRIVATE benchmark::benchmark benchmark::benchmark_main)
  target_compile_definitions(${name} PRIVATE
    SYNCHRODB_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
endforeach()

function(python_test name)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT 900)
endfunction()

# Tests of real servers in real time. Each has two processors to itself, but for the background.
function(real_time)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS real-time)
  set_tests_properties(${ARGN} PROPERTIES PROCESSORS 2)
endfunction()

# Long computations, whose command begins with `nice`. One at a time, they take what CPU the real-time
# tests leave.
function(background)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS background)
  set_tests_properties(${ARGN} PROPERTIES RESOURCE_LOCK background TIMEOUT 1800)
endfunction()

# The shape of the sources and of the binaries.
python_test(layering.self_test layering/self_test.py)
python_test(layering.includes layering/layering.py includes ${CMAKE_SOURCE_DIR})
python_test(layering.banned_calls layering/layering.py banned ${CMAKE_SOURCE_DIR})
python_test(layering.one_definition layering/layering.py names ${CMAKE_SOURCE_DIR})
python_test(layering.folders layering/layering.py folders ${CMAKE_SOURCE_DIR})
add_test(NAME format COMMAND ${CMAKE_SOURCE_DIR}/.ci/format-check)
add_test(NAME types
         COMMAND nice mypy --config-file ${CMAKE_SOURCE_DIR}/pyproject.toml
                 --cache-dir ${CMAKE_BINARY_DIR}/mypy -p synchrodb
         WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/bindings/python)
add_test(NAME lint COMMAND nice ${CMAKE_SOURCE_DIR}/.ci/lint)
background(types lint)

# The command line, against Debian's redis-server and a node with canned answers.
foreach(side resp administration interactive)
  python_test(cmd.cli_${side} cmd/cli_${side}_test.py $<TARGET_FILE:synchrodb-cli>
              $<TARGET_FILE:stub_node>)
endforeach()
python_test(cmd.cli_watch cmd/cli_watch_test.py $<TARGET_FILE:synchrodb-cli>
            $<TARGET_FILE:synchrodb-server>)
add_subdirectory(bench/peers)
if(SYNCHRODB_PYTHON)
  add_subdirectory(python)
  add_subdirectory(notebooks)
endif()
python_test(cmd.cluster cmd/cluster_test.py $<TARGET_FILE_DIR:synchrodb-server>)
python_test(cmd.container cmd/container_test.py $<TARGET_FILE_DIR:synchrodb-server>)
if(TARGET manuals)
  python_test(packages.documents packages/documents_test.py ${CMAKE_BINARY_DIR})
endif()

# The product as a whole: these compare this build's simulator with those of the defects and dev
# presets, which `make test` builds beside it.
option(SYNCHRODB_PRODUCT_TESTS "Test the binaries of several presets together" OFF)
if(SYNCHRODB_PRODUCT_TESTS AND TARGET synchrodb-sim)
  set(sim $<TARGET_FILE:synchrodb-sim>)
  set(sim_with_defects ${CMAKE_SOURCE_DIR}/build/defects/bin/synchrodb-sim)
  set(sim_dev ${CMAKE_SOURCE_DIR}/build/dev/bin/synchrodb-sim)

  python_test(layering.no_real_world layering/layering.py world ${sim})
  python_test(layering.no_defects layering/layering.py no-defects ${sim})
  python_test(layering.defects_told_apart layering/layering.py has-defects ${sim_with_defects})
  python_test(cmd.cli cmd/cli_test.py ${sim})
  python_test(sim.cli sim/cli_commands_test.py ${sim})
  python_test(cmd.found_bug cmd/found_bug_test.py ${sim} ${sim_with_defects})

  # 60 seconds in all on two processors. `make fuzz` has no such limit.
  file(GLOB fuzz_targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus fuzz/corpus/*)
  foreach(target ${fuzz_targets})
    python_test(fuzz.${target} fuzz/run.py ${CMAKE_SOURCE_DIR}/build/fuzz/bin ${target}
                --seed 20241 --seconds 15 --keep ${CMAKE_BINARY_DIR}/fuzz)
    set_tests_properties(fuzz.${target} PROPERTIES LABELS fuzz)
  endforeach()

  python_test(determinism.two_builds determinism/determinism.py ${sim} ${sim_dev} --count 40)

  # The names in sim/defect_table.cc: Defect::kVoteNotPersisted, "vote-not-persisted".
  set(defects_header ${CMAKE_SOURCE_DIR}/sim/defect_table.cc)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${defects_header})
  file(READ ${defects_header} text)
  string(REGEX MATCHALL "Defect::k[A-Za-z]+,[ \n]*\"[a-z0-9-]+\"" entries "${text}")
  list(TRANSFORM entries REPLACE ".*\"([a-z0-9-]+)\"" "\\1" OUTPUT_VARIABLE defects)
  if(NOT defects)
    message(FATAL_ERROR "no defect is named in ${defects_header}")
  endif()
  python_test(defects.names defects/defects.py names --defects ${sim_with_defects} ${defects})
  python_test(defects.shrink defects/shrink_test.py ${sim} ${sim_with_defects})
  set_tests_properties(defects.shrink PROPERTIES LABELS defects)
  python_test(defects.rules defects/rules_test.py ${sim_with_defects})
  set_tests_properties(defects.rules PROPERTIES LABELS defects)
  python_test(defects.judgement defects/judgement_test.py ${sim_with_defects})
  set_tests_properties(defects.judgement PROPERTIES LABELS defects)
  add_test(NAME defects.plans
           COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/defects/defects.py
                   replay --clean ${sim} --defects ${sim_with_defects})
  set_tests_properties(defects.plans PROPERTIES LABELS defects)
  background(defects.plans)
endif()

# The real server, and those who mean it no good or have no manners. They mostly wait.
foreach(side clients limits large peers tls certificates disks quiet)
  python_test(edge.${side} edge/${side}_test.py $<TARGET_FILE:synchrodb-server>
              $<TARGET_FILE:synchrodb-cli>)
  set_tests_properties(edge.${side} PROPERTIES LABELS edge)
endforeach()

# Real processes that are killed, cut off, starved and damaged: each is a whole cluster under load.
# Driven by the Python package.
if(SYNCHRODB_PYTHON)
  foreach(subject kills pauses_and_links clocks disk damage membership stops backup recovery
                  data_folder empty_folders returning shards shard_locks shard_clients shard_administration groups_option
                  move_failures shard_backups sleep polling persistence_none)
    add_test(NAME cluster.${subject}
             COMMAND ${Python3_EXECUTABLE} -B -m pytest
                     ${CMAKE_CURRENT_SOURCE_DIR}/cluster/${subject}_test.py -q -rA
                     -p no:cacheprovider --server $<TARGET_FILE:synchrodb-server>
                     --cli $<TARGET_FILE:synchrodb-cli> --sim $<TARGET_FILE:synchrodb-sim>)
    set_tests_properties(cluster.${subject} PROPERTIES TIMEOUT 900 LABELS cluster
      ENVIRONMENT "PYTHONPATH=${CMAKE_BINARY_DIR}/python;PYTHONDONTWRITEBYTECODE=1")
    real_time(cluster.${subject})
  endforeach()

  set_tests_properties(cluster.shard_clients PROPERTIES FIXTURES_REQUIRED "npm;valkey")

  # The last release beside this build. Its server is built once, from git's history, which a shallow
  # clone does not have.
  add_test(NAME upgrades.node_by_node
           COMMAND ${Python3_EXECUTABLE} -B -m pytest
                   ${CMAKE_CURRENT_SOURCE_DIR}/upgrades/upgrade_test.py -q -rA
                   -p no:cacheprovider --server $<TARGET_FILE:synchrodb-server>
                   --cli $<TARGET_FILE:synchrodb-cli> --sim $<TARGET_FILE:synchrodb-sim>)
  set_tests_properties(upgrades.node_by_node PROPERTIES TIMEOUT 1800 LABELS upgrades
    RESOURCE_LOCK released_server
    SKIP_REGULAR_EXPRESSION "this clone does not have commit"
    ENVIRONMENT "PYTHONPATH=${CMAKE_BINARY_DIR}/python;PYTHONDONTWRITEBYTECODE=1")
  real_time(upgrades.node_by_node)
endif()

add_subdirectory(clients)
if(SYNCHRODB_BUILD_GRPC)
  add_subdirectory(grpc)
endif()
