# What `cmake --install` puts into a prefix. Components: `server` is the programs with what belongs to
# them, and all of the Debian package; `development` is the C++ client and the header for plug-ins;
# `wheel` (only by name) is what the Python package needs beside its Python files.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(programs synchrodb-server synchrodb-cli synchrodb-sim)
if(TARGET synchrodb-grpc)
  list(APPEND programs synchrodb-grpc)
endif()

# Installs the licences of the libraries in the targets into a folder. The rest is as for install().
function(install_notices targets notices_folder component)
  list(TRANSFORM targets REPLACE "(.+)" "\"$<TARGET_FILE:\\1>\"")
  list(JOIN targets " " notices_files)
  set(script ${CMAKE_CURRENT_BINARY_DIR}/notices-${component}.cmake)
  configure_file(notices.cmake.in ${script}.configured @ONLY)
  file(GENERATE OUTPUT ${script} INPUT ${script}.configured)
  install(SCRIPT ${script} COMPONENT ${component} ${ARGN})
endfunction()

# ---- server
# Manuals come from what the programs say of themselves.
set(manuals)
foreach(program ${programs})
  set(manual ${CMAKE_CURRENT_BINARY_DIR}/${program}.1)
  add_custom_command(OUTPUT ${manual}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/manual.py $<TARGET_FILE:${program}>
            ${manual}
    DEPENDS ${program} manual.py)
  list(APPEND manuals ${manual})
endforeach()
set(commands ${programs})
if(SYNCHRODB_PYTHON)
  list(APPEND commands synchrodb)
  set(manual ${CMAKE_CURRENT_BINARY_DIR}/synchrodb.1)
  file(GLOB command_sources ${CMAKE_SOURCE_DIR}/bindings/python/synchrodb/__main__.py
                            ${CMAKE_SOURCE_DIR}/bindings/python/synchrodb/cli/*.py)
  add_custom_command(OUTPUT ${manual}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/manual.py
            ${CMAKE_BINARY_DIR}/bin/synchrodb ${manual}
    DEPENDS synchrodb_core ${command_sources} manual.py)
  list(APPEND manuals ${manual})
endif()
add_custom_target(manuals ALL DEPENDS ${manuals})

install(TARGETS ${programs} RUNTIME COMPONENT server)
install(FILES ${manuals} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT server)
foreach(program ${commands})  # bash-completion loads a file by the name of the command
  install(FILES completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
          RENAME ${program} COMPONENT server)
endforeach()
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT server)
set(linked ${programs})
if(SYNCHRODB_PYTHON)  # the command `synchrodb`, with the package where that looks for it
  set(own lib/synchrodb)
  install(PROGRAMS ${CMAKE_BINARY_DIR}/bin/synchrodb TYPE BIN COMPONENT server)
  install(DIRECTORY ${CMAKE_SOURCE_DIR}/bindings/python/synchrodb DESTINATION ${own}/python
          COMPONENT server PATTERN __pycache__ EXCLUDE)
  install(TARGETS synchrodb_core synchrodb_net_module
          LIBRARY DESTINATION ${own}/python/synchrodb COMPONENT server)
  list(APPEND linked synchrodb_core synchrodb_net_module)
  if(TARGET synchrodb-supervisor)
    install(TARGETS synchrodb-supervisor RUNTIME DESTINATION ${own}/bin COMPONENT server)
    list(APPEND linked synchrodb-supervisor)
  endif()
endif()
install_notices("${linked}" ${CMAKE_INSTALL_DOCDIR} server)
install(FILES prometheus-rules.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/synchrodb COMPONENT server)
configure_file(service.cmake.in service.cmake @ONLY)
install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/service.cmake COMPONENT server)
if(TARGET synchrodb-grpc)  # what clients of other languages are made from
  install(FILES ${CMAKE_SOURCE_DIR}/net/grpc/synchrodb_v1.proto COMPONENT server
          DESTINATION ${CMAKE_INSTALL_DATADIR}/synchrodb)
endif()

# ---- development
# The client alone, without the server around it: the same objects, in an archive of their own.
set(client_objects $<TARGET_OBJECTS:synchrodb_wire_schema>)
set(objects "unity_client_cxx")
foreach(source ${SYNCHRODB_CLIENT_SOURCES})  # those that are in no batch
  file(RELATIVE_PATH object ${CMAKE_SOURCE_DIR} ${source})
  string(REGEX MATCH "/.*" object ${object})
  string(APPEND objects "|${object}.o")
endforeach()
foreach(library synchrodb_base synchrodb_consensus synchrodb_engine synchrodb_net)
  list(APPEND client_objects "$<FILTER:$<TARGET_OBJECTS:${library}>,INCLUDE,${objects}>")
endforeach()
add_library(synchrodb_client STATIC ${client_objects})
set_target_properties(synchrodb_client PROPERTIES LINKER_LANGUAGE CXX EXPORT_NAME client)
target_compile_features(synchrodb_client INTERFACE cxx_std_23)
target_include_directories(synchrodb_client INTERFACE
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/synchrodb>)
target_link_libraries(synchrodb_client INTERFACE CapnProto::capnp-rpc CapnProto::kj-tls
                                                 OpenSSL::SSL)

install(TARGETS synchrodb_client EXPORT synchrodb ARCHIVE COMPONENT development)
execute_process(COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/sources_of.py
                        ${CMAKE_SOURCE_DIR} net/client/database.h
                OUTPUT_VARIABLE client_headers COMMAND_ERROR_IS_FATAL ANY)
foreach(header ${client_headers})
  get_filename_component(folder ${header} DIRECTORY)
  install(FILES ${CMAKE_SOURCE_DIR}/${header} COMPONENT development
          DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/synchrodb/${folder})
endforeach()
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/synchrodb)
install(EXPORT synchrodb NAMESPACE synchrodb:: DESTINATION ${package} COMPONENT development
        FILE synchrodb-targets.cmake)
set_target_properties(synchrodb_node PROPERTIES EXPORT_NAME node)
install(TARGETS synchrodb_node EXPORT synchrodb-node INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(FILES ${CMAKE_SOURCE_DIR}/sim/plugin/synchrodb_node.h TYPE INCLUDE COMPONENT development)
install(EXPORT synchrodb-node NAMESPACE synchrodb:: DESTINATION ${package} COMPONENT development)
# A project that asks for an earlier release builds with this one too.
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/synchrodb-config-version.cmake
                                 COMPATIBILITY SameMajorVersion)
install(FILES synchrodb-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/synchrodb-config-version.cmake
        DESTINATION ${package} COMPONENT development)

# ---- wheel
# Modules and programs are taken as they were built, with the run path that leads to the shared
# libraries beside them: a machine that has Python needs nothing else. (What `server` installs has none:
# there, Debian's packages bring them.)
if(SYNCHRODB_PYTHON)
  if(TARGET synchrodb-supervisor)  # only the Python package starts it
    list(APPEND programs synchrodb-supervisor)
  endif()
  set(modules synchrodb_core synchrodb_net_module)
  set_target_properties(${modules} PROPERTIES BUILD_RPATH "\$ORIGIN/lib")
  set_target_properties(${programs} PROPERTIES BUILD_RPATH "\$ORIGIN/../lib")
  foreach(target ${modules} ${programs})  # it holds for libraries of libraries, too
    target_link_options(${target} PRIVATE LINKER:--disable-new-dtags)
  endforeach()
  add_custom_target(wheel DEPENDS ${modules} ${programs})
  list(TRANSFORM programs REPLACE "(.+)" "\"$<TARGET_FILE:\\1>\"" OUTPUT_VARIABLE program_files)
  list(JOIN program_files " " program_files)
  configure_file(wheel.cmake.in wheel.cmake.configured @ONLY)
  file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/wheel.cmake
       INPUT ${CMAKE_CURRENT_BINARY_DIR}/wheel.cmake.configured)
  install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/wheel.cmake COMPONENT wheel EXCLUDE_FROM_ALL)
  install_notices("${modules};${programs}" . wheel EXCLUDE_FROM_ALL)
endif()

# `make build` leaves all that is installed.
add_dependencies(binaries manuals synchrodb_client)
