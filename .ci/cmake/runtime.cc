// Two functions that code from GCC 16 calls, and that Debian 12's libstdc++ lacks. GCC's archive
// has them too, but would bring a second terminate handler and a second std::cout with them.
#include <cxxabi.h>

#include <exception>
#include <ios>

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the names are the ABI's.

// Is called when an exception leaves a noexcept function.
extern "C" void __cxa_call_terminate(void* exception) noexcept {
  if (exception != nullptr) abi::__cxa_begin_catch(exception);  // for std::current_exception()
  std::terminate();
}

// <iostream> names this symbol to demand a library that constructs the standard streams itself.
extern "C" void _ZSt21ios_base_library_initv() {}

// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace {

// An older library does not, so they are constructed here, before all other static objects.
[[gnu::init_priority(101)]] const std::ios_base::Init kStandardStreams;

}  // namespace
