#include "sim/systems/programs/supervisor/code/program_code.h"

#include <Zydis/Zydis.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "sim/systems/programs/supervisor/code/go_table.h"

namespace synchrodb::supervisor {
namespace {

// A write counts as an update if one of so many instructions before it has read the same field.
constexpr std::size_t kUpdateSpan = 24;

// What matters here of one instruction.
struct Instruction {
  std::uint64_t address = 0;
  std::uint64_t next = 0;
  ZydisMnemonic mnemonic{};
  bool is_locked = false;
  bool sets_frame_pointer = false;
  std::optional<std::uint64_t> target = {};  // of a direct jump or call
  std::optional<ZydisDecodedOperand> memory = {};

  bool is_call() const { return mnemonic == ZYDIS_MNEMONIC_CALL; }
  bool reads() const { return memory && (memory->actions & ZYDIS_OPERAND_ACTION_MASK_READ) != 0; }
  bool writes() const { return memory && (memory->actions & ZYDIS_OPERAND_ACTION_MASK_WRITE) != 0; }
  bool falls_through() const {
    return !std::ranges::contains(
        std::array{ZYDIS_MNEMONIC_JMP, ZYDIS_MNEMONIC_RET, ZYDIS_MNEMONIC_UD2, ZYDIS_MNEMONIC_INT3},
        mnemonic);
  }
  // The address of a global, or the offset within an object.
  std::uint64_t field() const {
    const ZydisDecodedOperandMem& place = memory.value().mem;
    return static_cast<std::uint64_t>(place.disp.value) +
           (place.base == ZYDIS_REGISTER_RIP ? next : 0);
  }
};

std::optional<Instruction> decode(std::string_view code, std::uint64_t address) {
  ZydisDecoder decoder;
  ZydisDecoderInit(&decoder, ZYDIS_MACHINE_MODE_LONG_64, ZYDIS_STACK_WIDTH_64);
  ZydisDecodedInstruction whole;
  std::array<ZydisDecodedOperand, ZYDIS_MAX_OPERAND_COUNT> operands;
  if (ZYAN_FAILED(
          ZydisDecoderDecodeFull(&decoder, code.data(), code.size(), &whole, operands.data()))) {
    return std::nullopt;
  }
  Instruction one{address, address + whole.length, whole.mnemonic};
  one.is_locked =
      (whole.attributes & ZYDIS_ATTRIB_HAS_LOCK) != 0 || whole.mnemonic == ZYDIS_MNEMONIC_XCHG;
  one.sets_frame_pointer = code.starts_with("\x48\x89\xe5");  // mov rbp, rsp
  for (const ZydisDecodedOperand& each : operands | std::views::take(whole.operand_count_visible)) {
    if (each.type == ZYDIS_OPERAND_TYPE_IMMEDIATE && each.imm.is_relative != 0)
      one.target = one.next + each.imm.value.u;
    // The two segments hold a thread's own variables.
    if (each.type == ZYDIS_OPERAND_TYPE_MEMORY && each.mem.type == ZYDIS_MEMOP_TYPE_MEM &&
        each.mem.segment != ZYDIS_REGISTER_FS && each.mem.segment != ZYDIS_REGISTER_GS) {
      one.memory = each;
    }
  }
  return one;
}

// The instructions that may run. A breakpoint in data, or within an instruction, would damage the
// program, so there are none unless all bytes decode and all jumps meet an instruction.
std::vector<Instruction> decode_function(std::string_view code, AddressRange function) {
  std::vector<Instruction> all;
  for (std::uint64_t at = function.begin; at < function.end; at = all.back().next) {
    const std::optional<Instruction> one = decode(code.substr(at - function.begin), at);
    if (!one) return {};
    all.push_back(*one);
  }
  std::set<std::uint64_t> targets;
  bool has_jump_table = false;
  for (const Instruction& each : all) {
    has_jump_table |= each.mnemonic == ZYDIS_MNEMONIC_JMP && !each.target;
    if (!each.target || !function.contains(*each.target)) continue;
    if (!std::ranges::binary_search(all, *each.target, {}, &Instruction::address)) return {};
    targets.insert(*each.target);
  }
  std::vector<Instruction> reached;
  for (bool follows = true; const Instruction& each : all) {
    if (!follows && !has_jump_table && !targets.contains(each.address)) continue;
    reached.push_back(each);
    follows = each.falls_through();
  }
  return reached;
}

void forget_stack(std::vector<Instruction>& instructions) {
  const bool has_frame = std::ranges::any_of(instructions, &Instruction::sets_frame_pointer);
  for (Instruction& each : instructions) {
    const ZydisRegister base = each.memory ? each.memory->mem.base : ZYDIS_REGISTER_NONE;
    if (base == ZYDIS_REGISTER_RSP || (base == ZYDIS_REGISTER_RBP && has_frame)) each.memory = {};
  }
}

bool is_of_go_runtime(std::string_view name) {
  return !name.contains('.') || name.starts_with("runtime") || name.starts_with("internal/");
}

}  // namespace

ProgramCode::ProgramCode(const std::string& path)
    : file_(path), functions_(file_.unwound_functions()) {
  const GoTable go(file_);
  for (std::size_t i = 0; i < go.size(); ++i) {
    const AddressRange code = go.code_of(i);
    if (code.begin < code.end && !is_of_go_runtime(go.name_of(i))) functions_.push_back(code);
  }
  std::ranges::sort(functions_, {}, &AddressRange::begin);
}

std::optional<AddressRange> ProgramCode::function_at(std::uint64_t address) const {
  const auto after = std::ranges::upper_bound(functions_, address, {}, &AddressRange::begin);
  if (after == functions_.begin() || !after[-1].contains(address)) return std::nullopt;
  return after[-1];
}

std::vector<Site> ProgramCode::sites_in(AddressRange function) const {
  std::vector<Instruction> all = decode_function(file_.read(function), function);
  forget_stack(all);
  std::vector<Site> sites;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Instruction& one = all[i];
    if (one.is_call()) {
      const bool is_through_table = one.memory && one.memory->mem.base == ZYDIS_REGISTER_RIP;
      const bool leaves = one.target ? !function_at(*one.target) : is_through_table;
      sites.push_back({one.address, leaves ? Site::Kind::kLibraryCall : Site::Kind::kOther});
    } else if (one.writes()) {
      const bool was_read = std::ranges::any_of(
          std::span(all).first(i + 1).last(std::min(i + 1, kUpdateSpan)),
          [&](const Instruction& each) { return each.reads() && each.field() == one.field(); });
      sites.push_back({one.address, one.is_locked ? Site::Kind::kAtomic
                                    : was_read    ? Site::Kind::kUpdate
                                                  : Site::Kind::kOther});
    }
  }
  return sites;
}

std::optional<AddressRange> updated_memory(std::string_view code,
                                           const user_regs_struct& registers) {
  const std::optional<Instruction> one = decode(code, registers.rip);
  if (!one || !one->memory || one->is_locked ||
      !std::ranges::contains(
          std::array{ZYDIS_MNEMONIC_ADD, ZYDIS_MNEMONIC_SUB, ZYDIS_MNEMONIC_INC, ZYDIS_MNEMONIC_DEC,
                     ZYDIS_MNEMONIC_AND, ZYDIS_MNEMONIC_OR, ZYDIS_MNEMONIC_XOR},
          one->mnemonic) ||
      !one->writes()) {
    return std::nullopt;
  }
  const user_regs_struct& r = registers;
  const std::array values{r.rax, r.rcx, r.rdx, r.rbx, r.rsp, r.rbp, r.rsi, r.rdi,
                          r.r8,  r.r9,  r.r10, r.r11, r.r12, r.r13, r.r14, r.r15};
  const ZydisDecodedOperandMem& place = one->memory->mem;
  std::uint64_t address = one->field();
  for (const auto& [name, scale] : {std::pair{place.base, ZyanU8{1}}, {place.index, place.scale}}) {
    if (name == ZYDIS_REGISTER_NONE || name == ZYDIS_REGISTER_RIP) continue;
    if (ZydisRegisterGetClass(name) != ZYDIS_REGCLASS_GPR64) return std::nullopt;
    address += values.at(static_cast<std::uint8_t>(ZydisRegisterGetId(name))) * scale;
  }
  return AddressRange{address, address + one->memory->size / 8};
}

}  // namespace synchrodb::supervisor
