#include "engine/acl/secrets.h"

#include <cstddef>

// The low-level functions are plain computations; EVP would read the machine's configuration.
#define OPENSSL_API_COMPAT 10101
#include <openssl/cast.h>
#include <openssl/sha.h>

#include <array>

#include "engine/base/hex.h"

namespace synchrodb {
namespace {

using Sha256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

Sha256 sha256_of(std::string_view bytes) {
  SHA256_CTX context;
  Sha256 digest{};
  SHA256_Init(&context);
  SHA256_Update(&context, bytes.data(), bytes.size());
  SHA256_Final(digest.data(), &context);
  return digest;
}

// CAST-128, for its blocks of 64 bits.
std::uint64_t permute(std::string_view key, std::uint64_t number,
                      void (*cipher)(CAST_LONG*, const CAST_KEY*)) {
  CAST_KEY schedule;
  CAST_set_key(&schedule, CAST_KEY_LENGTH, sha256_of(key).data());
  std::array block{static_cast<CAST_LONG>(number >> 32), static_cast<CAST_LONG>(number)};
  cipher(block.data(), &schedule);
  return std::uint64_t{block[0]} << 32 | block[1];
}

}  // namespace

std::string hash_password(std::string_view password) {
  const Sha256 digest = sha256_of(password);
  return to_hex(std::string(digest.begin(), digest.end()));
}

std::uint64_t encrypt_number(std::string_view key, std::uint64_t number) {
  return permute(key, number, &CAST_encrypt);
}

std::uint64_t decrypt_number(std::string_view key, std::uint64_t number) {
  return permute(key, number, &CAST_decrypt);
}

bool equal_secrets(std::string_view secret, std::string_view offered) {
  // Volatile, so that the compiler cannot stop the loop at the first difference.
  volatile unsigned char difference = secret.size() == offered.size() ? 0 : 1;
  std::size_t at = 0;
  for (const char c : offered) {
    const char expected = secret.empty() ? '\0' : secret[at];
    difference = static_cast<unsigned char>(difference | (c ^ expected));
    at = at + 1 < secret.size() ? at + 1 : 0;
  }
  return difference == 0;
}

}  // namespace synchrodb
