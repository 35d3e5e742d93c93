# gRPC, for synchrodb-grpc and the tests that speak to it. SYNCHRODB_BUILD_GRPC: whether this build has
# them; a machine without Debian's gRPC builds everything else.
set(SYNCHRODB_GRPC AUTO CACHE STRING "Build synchrodb-grpc: ON, OFF, or AUTO, where gRPC is installed")
set(SYNCHRODB_BUILD_GRPC OFF)
if(SYNCHRODB_GRPC STREQUAL OFF OR SYNCHRODB_SANITIZE OR SYNCHRODB_FUZZ)
  return()
endif()

find_program(PROTOC protoc)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin)
find_path(GRPCPP_INCLUDE grpcpp/grpcpp.h)
# gRPC's own CMake package knows its shared libraries only. In the order in which they need each other.
set(archives)
set(missing)
foreach(library grpc++_reflection grpc++ grpc address_sorting re2 upb cares gpr protobuf z)
  find_library(GRPC_ARCHIVE_${library} lib${library}.a)
  list(APPEND archives ${GRPC_ARCHIVE_${library}})
  if(NOT GRPC_ARCHIVE_${library})
    list(APPEND missing lib${library}.a)
  endif()
endforeach()
if(missing OR NOT PROTOC OR NOT GRPC_CPP_PLUGIN OR NOT GRPCPP_INCLUDE)
  if(SYNCHRODB_GRPC STREQUAL AUTO)
    message(STATUS "No synchrodb-grpc in this build: gRPC is not installed (.ci/setup build)")
    return()
  endif()
  message(FATAL_ERROR "gRPC is not installed (.ci/setup build) ${missing}")
endif()
set(SYNCHRODB_BUILD_GRPC ON)

add_library(synchrodb_grpcpp INTERFACE)
target_link_libraries(synchrodb_grpcpp INTERFACE
  ${archives} absl::any_invocable absl::cord absl::flat_hash_map absl::flat_hash_set absl::hash
  absl::random_random absl::status absl::statusor absl::str_format absl::strings
  absl::synchronization absl::time OpenSSL::SSL OpenSSL::Crypto Threads::Threads ${CMAKE_DL_LIBS})
if(TARGET absl::absl_log)  # newer versions of re2 log through it
  target_link_libraries(synchrodb_grpcpp INTERFACE absl::absl_check absl::absl_log absl::flags)
endif()

# A library of what protoc makes of ROOT/FILE. Its headers are included as "ROOT/….grpc.pb.h".
function(synchrodb_grpc_schema name root file)
  string(REGEX REPLACE "\\.proto$" "" stem ${CMAKE_BINARY_DIR}/${root}/${file})
  set(made ${stem}.pb.cc ${stem}.pb.h ${stem}.grpc.pb.cc ${stem}.grpc.pb.h)
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/${root})
  add_custom_command(
    OUTPUT ${made}
    COMMAND ${PROTOC} --proto_path=${CMAKE_SOURCE_DIR}/${root} --cpp_out=${CMAKE_BINARY_DIR}/${root}
            --grpc_out=${CMAKE_BINARY_DIR}/${root} --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} ${file}
    DEPENDS ${CMAKE_SOURCE_DIR}/${root}/${file})
  # Apart from synchrodb_options: generated code has warnings of its own.
  add_library(${name} STATIC ${made})
  set_target_properties(${name} PROPERTIES UNITY_BUILD ${SYNCHRODB_UNITY})
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_BINARY_DIR} ${CMAKE_BINARY_DIR}/${root})
  target_link_libraries(${name} PUBLIC synchrodb_grpcpp)
  add_custom_target(${name}_sources DEPENDS ${made})
  add_dependencies(${name} ${name}_sources)
endfunction()
