// Sines and their inverse by + - * / and the square root alone, which every processor rounds alike.
//
// The C library takes for them what suits the processor, and the last digits differ. GEOSEARCHSTORE
// writes by distances, and must write the same on every replica.
#pragma once

#include <cmath>
#include <numbers>

namespace synchrodb::geo {

// Of an angle between -pi and pi.
inline double sine(double angle) {
  // Between -pi/2 and pi/2 a dozen terms of Taylor's series are exact enough.
  if (std::fabs(angle) > std::numbers::pi / 2) {
    angle = std::copysign(std::numbers::pi, angle) - angle;
  }
  double term = angle;
  double sum = angle;
  for (int n = 2; n <= 24; n += 2) {
    term *= -angle * angle / (n * (n + 1));
    sum += term;
  }
  return sum;
}

inline double cosine(double angle) {
  const double half = sine(angle / 2);
  return 1 - 2 * half * half;
}

// Of a number between 0 and 1.
inline double arcsine(double sine_of_it) {
  // The series is quick for small numbers, and half an angle has one.
  if (sine_of_it > 0.5) {
    return std::numbers::pi / 2 - 2 * arcsine(std::sqrt((1 - sine_of_it) / 2));
  }
  double term = sine_of_it;
  double sum = sine_of_it;
  for (int n = 1; n <= 26; ++n) {
    term *= sine_of_it * sine_of_it * (2 * n - 1) / (2 * n);
    sum += term / (2 * n + 1);
  }
  return sum;
}

}  // namespace synchrodb::geo
