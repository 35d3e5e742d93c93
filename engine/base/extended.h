// The arithmetic of x86-64's `long double`, with a significand of 64 bits, on every processor.
//
// Redis computes INCRBYFLOAT and timeouts in `long double`, and replicas must agree on the digits.
// arm64's has 113 bits and the same range of exponents, so it holds each such number exactly.
// There, these functions round each result as x86-64 does; on x86-64 they are the plain operations.
#pragma once

namespace synchrodb::extended {

// As strtold(), with ERANGE for a number that becomes infinite or zero.
long double parse(const char* text, char** end);

long double add(long double a, long double b);

// `factor` is below 2^48.
long double multiply(long double a, unsigned long factor);

}  // namespace synchrodb::extended
