#include "engine/health/assessment.h"

#include <algorithm>
#include <string_view>

namespace synchrodb {
namespace {

constexpr std::size_t kColumns = 80;
constexpr std::ptrdiff_t kLines = 24;
constexpr std::ptrdiff_t kLinesForTheRest = 2;

bool fits(const std::string& text, std::ptrdiff_t lines) {
  return std::ranges::count(text, '\n') <= lines;
}

// Other nodes' texts and users' labels must not steer the terminal.
std::string without_control_characters(std::string text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const bool is_c1 = byte == 0xc2 && i + 1 < text.size() &&
                       (static_cast<unsigned char>(text[i + 1]) & 0xe0) == 0x80;
    if (byte < 0x20 || byte == 0x7f || is_c1) text.replace(i, is_c1 ? 2 : 1, "?");
  }
  return text;
}

// A command in backquotes is never broken, so that it can be copied.
std::size_t end_of_word(std::string_view text) {
  const std::size_t closing = text.starts_with('`') ? text.find('`', 1) : std::string_view::npos;
  return std::min(text.find(' ', closing != std::string_view::npos ? closing : 0), text.size());
}

void append_paragraph(std::string_view lead, const std::string& paragraph, std::string& out) {
  const std::string clean = without_control_characters(paragraph);
  std::string line(lead);
  for (std::string_view rest = clean; !rest.empty();) {
    const std::string_view word = rest.substr(0, end_of_word(rest));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    if (line.size() > lead.size() && line.size() + 1 + word.size() > kColumns) {
      out += line + "\n";
      line.assign(lead.size(), ' ');
    }
    if (line.size() > lead.size()) line += ' ';
    line += word;
  }
  out += line + "\n";
}

}  // namespace

std::string to_text(const Assessment& assessment) {
  std::string out;
  append_paragraph("", assessment.verdict + ": " + assessment.summary, out);
  std::string left_out;
  for (const Finding& problem : assessment.problems) {
    std::string told;
    append_paragraph("* ", problem.text, told);
    append_paragraph("  -> ", problem.advice, told);
    if (left_out.empty() && fits(out + told, kLines - kLinesForTheRest)) {
      out += told;
    } else {
      left_out += (left_out.empty() ? "" : ", ") + problem.kind;
    }
  }
  if (!left_out.empty()) append_paragraph("* ", "--json also tells of " + left_out, out);
  for (const std::string& note : assessment.notes) {
    std::string told;
    append_paragraph("- ", note, told);
    if (fits(out + told, kLines)) out += told;
  }
  return out;
}

}  // namespace synchrodb
