# The processors and compilers that can build this, and the flags that make their results the same
# (docs/platforms.md).
if(NOT CMAKE_SYSTEM_NAME STREQUAL Linux OR NOT CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$"
   OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  message(FATAL_ERROR "SynchroDB needs 64-bit Linux on x86-64 or arm64; this is "
                      "${CMAKE_SYSTEM_NAME} on ${CMAKE_SYSTEM_PROCESSOR}.")
endif()
set(compiler ${CMAKE_CXX_COMPILER_ID})
set(version ${CMAKE_CXX_COMPILER_VERSION})
if(NOT ((compiler STREQUAL GNU AND version VERSION_GREATER_EQUAL 16) OR
        (compiler STREQUAL Clang AND version VERSION_GREATER_EQUAL 22)))
  message(FATAL_ERROR "SynchroDB needs g++ 16 or clang 22, or a later one; this is "
                      "${compiler} ${version}.")
endif()

# The least that brings the CRC32C instruction, so that one binary runs on every such machine.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set(SYNCHRODB_PLATFORM_FLAGS -march=x86-64-v2)
else()
  set(SYNCHRODB_PLATFORM_FLAGS -march=armv8-a+crc -fsigned-char)
endif()
# A fused multiply-add rounds once where the source rounds twice.
list(APPEND SYNCHRODB_PLATFORM_FLAGS -ffp-contract=off)

# Each compiler release brings new warnings, which must not stop a user's build.
set(compiler_of_ci OFF)
if("${CMAKE_SYSTEM_PROCESSOR} ${compiler} ${version}" MATCHES "^x86_64 GNU 16\\.2\\.")
  set(compiler_of_ci ON)
endif()
option(SYNCHRODB_WERROR "Warnings are errors; by default only with g++ 16.2" ${compiler_of_ci})
set(SYNCHRODB_WARNING_FLAGS -Wall -Wextra -Wpedantic -Wshadow -Wconversion)
if(SYNCHRODB_WERROR)
  list(APPEND SYNCHRODB_WARNING_FLAGS -Werror)
endif()
