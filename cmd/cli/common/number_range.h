// The check of an option that takes a fraction.
#pragma once

#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdlib>
#include <string>

namespace synchrodb::cli {

// CLI::Range alone lets "nan" pass, which is neither below nor above any bound.
inline CLI::Validator number_range(double least, double most) {
  const CLI::Range range(least, most);
  const auto check = [range](std::string& text) {
    if (std::isnan(std::strtod(text.c_str(), nullptr))) return text + " is not a number";
    return range(text);
  };
  return {check, range.get_description()};
}

}  // namespace synchrodb::cli
