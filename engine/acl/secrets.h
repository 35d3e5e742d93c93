// Comparing, hashing and using secrets.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace synchrodb {

// Takes a time that depends on the length of `offered` alone, and not on how much of it is right.
bool equal_secrets(std::string_view secret, std::string_view offered);

// SHA-256 as 64 hex digits, which is how Redis keeps passwords.
std::string hash_password(std::string_view password);

// A permutation of all numbers that cannot be guessed without the key, and its inverse.
std::uint64_t encrypt_number(std::string_view key, std::uint64_t number);
std::uint64_t decrypt_number(std::string_view key, std::uint64_t number);

}  // namespace synchrodb
