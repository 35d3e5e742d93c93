// What the build makes of this folder's C files, and of the system's headers.
#pragma once

#include <string>
#include <string_view>

namespace synchrodb::supervisor {

// Where programs find the two images.
inline constexpr const char* kVdsoPath = "/dev/.vdso";
inline constexpr const char* kPreloadPath = "/dev/.random_device.so";

std::string_view vdso_image();
std::string_view random_device_library();
// "flock", or "system call 999".
std::string name_of_call(long number);

}  // namespace synchrodb::supervisor
