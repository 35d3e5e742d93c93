// What files are before they are text.
#pragma once

#include <string>
#include <string_view>

namespace synchrodb::check {

// Empty if the bytes may be text in UTF-8. Otherwise what they are instead (compressed, UTF-16, …)
// and how to get text out of them. The first 16 bytes suffice.
std::string why_not_text(std::string_view bytes);

}  // namespace synchrodb::check
