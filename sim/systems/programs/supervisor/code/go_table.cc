#include "sim/systems/programs/supervisor/code/go_table.h"

#include <algorithm>
#include <format>
#include <map>

#include "sim/systems/programs/supervisor/threads/code_memory.h"

namespace synchrodb::supervisor {
namespace {

std::uint32_t take_varint(std::string_view bytes, std::uint64_t& at) {
  std::uint32_t value = 0;
  for (unsigned shift = 0; shift < 32; shift += 7) {
    const auto byte = value_at<std::uint8_t>(bytes, at++);
    value |= (byte & 0x7fU) << shift;
    if (byte < 0x80) break;
  }
  return value;
}

// The assembler takes all other bytes between quotes.
std::string for_assembler(std::string_view text) {
  std::string plain(text);
  std::ranges::replace_if(
      plain, [](unsigned char byte) { return byte < ' ' || std::strchr("\"\\@", byte); }, '_');
  return plain;
}

}  // namespace

struct GoTable::Written {
  std::map<std::string, int> names;  // how often each was used
  std::map<std::string_view, std::size_t> files;
};

GoTable::GoTable(const ElfFile& file)
    : table_(file.section(".gopclntab")), text_(file.text().begin) {
  if (!table_.starts_with("\xf0\xff\xff\xff") && !table_.starts_with("\xf1\xff\xff\xff")) return;
  size_ = std::min<std::uint64_t>(part(Part::kFunctions), table_.size());
  if (!find_base(file)) size_ = 0;
}

// With cgo, code in C may come first, and the header need not say where Go's begins. But Go aligns
// its functions, and fills the gaps with int3.
bool GoTable::find_base(const ElfFile& file) {
  constexpr std::size_t kSamples = 256;
  constexpr std::uint64_t kAlignment = 16;
  if (size_ < kSamples) return false;
  const std::string text = file.read(file.text());
  const std::uint64_t length = code_of(size_ - 1).end;
  for (std::uint64_t offset = 0; offset + length <= text.size(); offset += kAlignment) {
    std::size_t misses = 0;
    for (std::size_t i = 1; i < kSamples && misses <= kSamples / 4; ++i) {
      const std::uint64_t begin = offset + code_of(i * size_ / kSamples).begin;
      misses += text.at(begin - 1) != kInt3 || text.at(begin) == kInt3 ? 1U : 0U;
    }
    if (misses > kSamples / 4) continue;
    base_ = text_ + offset;
    return true;
  }
  return false;
}

std::uint64_t GoTable::part(Part which) const {
  return value_at<std::uint64_t>(table_, 8 * std::uint64_t{std::to_underlying(which)});
}

AddressRange GoTable::code_of(std::size_t function) const {
  const std::uint64_t pair = part(Part::kRecords) + 8 * function;
  return {base_ + value_at<std::uint32_t>(table_, pair),
          base_ + value_at<std::uint32_t>(table_, pair + 8)};
}

std::uint32_t GoTable::field(std::size_t function, Field which) const {
  const std::uint64_t records = part(Part::kRecords);
  const std::uint64_t record =
      records + value_at<std::uint32_t>(table_, records + 8 * function + 4);
  return value_at<std::uint32_t>(table_, record + 4 * std::uint64_t{std::to_underlying(which)});
}

std::string_view GoTable::text_at(std::uint64_t offset) const {
  const std::string_view rest = std::string_view(table_).substr(offset);
  return rest.substr(0, rest.find('\0'));
}

std::string_view GoTable::name_of(std::size_t function) const {
  return text_at(part(Part::kNames) + field(function, Field::kName));
}

std::string_view GoTable::file_of(std::size_t function, std::int32_t number) const {
  const std::uint64_t entry = field(function, Field::kUnit) + static_cast<std::uint64_t>(number);
  const auto offset = value_at<std::uint32_t>(table_, part(Part::kUnits) + 4 * entry);
  return offset == ~0U ? "?" : text_at(part(Part::kFiles) + offset);
}

// Each step adds to the value, in zigzag form, and then says for how many bytes of code that holds.
std::vector<GoTable::Change> GoTable::changes(std::size_t function, Field which) const {
  std::vector<Change> all;
  const AddressRange code = code_of(function);
  std::uint64_t at = field(function, which);
  if (at == 0) return all;
  at += part(Part::kValues);
  std::uint32_t value = ~0U;
  for (std::uint64_t address = code.begin; address < code.end;) {
    const std::uint32_t step = take_varint(table_, at);
    if (step == 0 && !all.empty()) break;
    value += (step >> 1) ^ -(step & 1);
    all.push_back({address, static_cast<std::int32_t>(value)});
    address += take_varint(table_, at);
  }
  return all;
}

void GoTable::write_symbols(std::ostream& out, std::optional<std::uint64_t> only) const {
  Written written;
  if (size_ > 0) out << ".cfi_sections .debug_frame\n";
  for (std::size_t i = 0; i < size_; ++i) {
    if (!only || code_of(i).contains(*only)) write_function(out, i, written);
  }
}

void GoTable::write_function(std::ostream& out, std::size_t function, Written& written) const {
  std::string name = for_assembler(name_of(function));
  // A wrapper between two calling conventions has the name of its function.
  if (const int before = written.names[name]++; before > 0) name += std::format(".{}", before);
  std::map<std::uint64_t, std::string> directives;
  for (const auto& [address, size] : changes(function, Field::kFrameSizes))
    directives[address] = std::format(".cfi_def_cfa_offset {}\n", size + 8L);
  const std::vector<Change> files = changes(function, Field::kFiles);
  for (const auto& [address, line] : changes(function, Field::kLines)) {
    const auto after = std::ranges::upper_bound(files, address, {}, &Change::address);
    if (after == files.begin() || after[-1].value < 0 || line <= 0) continue;
    const auto [file, is_new] =
        written.files.try_emplace(file_of(function, after[-1].value), written.files.size() + 1);
    if (is_new) out << std::format(".file {} \"{}\"\n", file->second, for_assembler(file->first));
    // The assembler gives a line to the next instruction.
    directives[address] += std::format(".loc {} {}\nnop\n", file->second, line);
  }
  const AddressRange code = code_of(function);
  out << std::format(".org {0}\n.type \"{1}\",@function\n\"{1}\":\n.cfi_startproc\n",
                     code.begin - text_, name);
  for (const auto& [address, text] : directives) out << ".org " << address - text_ << '\n' << text;
  out << std::format(".org {}\n.cfi_endproc\n.size \"{}\",{}\n", code.end - text_, name,
                     code.size());
}

}  // namespace synchrodb::supervisor
