#include "engine/server/peers/incarnations.h"

#include <algorithm>

#include "engine/base/codec.h"
#include "engine/server/folder/checked_file.h"

namespace synchrodb {
namespace {

// starts ids:count { id }* peers:count { folder incarnation copies:count { incarnation }* }*
constexpr const char* kIncarnationsFile = "incarnations";
constexpr std::size_t kMaxIncarnationsBytes = std::size_t{4} << 20;
constexpr std::size_t kMaxCopiesOfFolder = 16;

void put_incarnation(const Incarnation& incarnation, std::string& out) {
  put_varint(incarnation.number, out);
  put_fixed64(incarnation.id, out);
}

Incarnation take_incarnation(ByteReader& in) {
  return {.number = in.varint(), .id = in.fixed64()};
}

// Without the file, the other nodes would take the folder for a copy, so deleting it is no help.
Error damaged_incarnations() {
  return {ErrorCode::kCorrupt,
          "the file 'incarnations' in the data folder is damaged. Remove the node from its "
          "cluster, and let an empty folder join under an id that was never used. A node that is "
          "alone starts once the file is deleted"};
}

}  // namespace

std::optional<Incarnation> Lineage::at(std::uint64_t number) const {
  if (number > starts || starts - number >= ids.size()) return std::nullopt;
  return Incarnation{number, ids[ids.size() - 1 - (starts - number)]};
}

bool Lineage::may_descend_from(const Incarnation& earlier) const {
  return earlier.number <= starts && at(earlier.number).value_or(earlier) == earlier;
}

void Lineage::add(std::uint64_t id) {
  ++starts;
  if (ids.size() == kMaxIds) ids.erase(ids.begin());
  ids.push_back(id);
}

std::optional<Incarnation> Incarnations::known(const std::string& folder) const {
  const auto peer = peers_.find(folder);
  return peer != peers_.end() ? std::optional(peer->second.known) : std::nullopt;
}

bool Incarnations::is_copy(const std::string& folder, const Lineage& lineage) const {
  const auto peer = peers_.find(folder);
  if (peer == peers_.end() || lineage.empty()) return false;
  const auto is_listed = [&](const Incarnation& copy) { return lineage.at(copy.number) == copy; };
  return !lineage.may_descend_from(peer->second.known) ||
         std::ranges::any_of(peer->second.copies, is_listed);
}

bool Incarnations::learn(const std::string& folder, const Lineage& lineage) {
  if (folder.empty() || lineage.empty() || known(folder) == lineage.latest()) return false;
  peers_[folder].known = lineage.latest();
  return true;
}

void Incarnations::note_copy(const std::string& folder, const Incarnation& copy) {
  std::vector<Incarnation>& copies = peers_.at(folder).copies;
  if (std::ranges::contains(copies, copy)) return;
  if (copies.size() == kMaxCopiesOfFolder) copies.erase(copies.begin());
  copies.push_back(copy);
}

Result<Incarnations> Incarnations::load(Disk& folder) {
  Incarnations all;
  const Result<std::string> bytes =
      read_checked_file(folder, kIncarnationsFile, kMaxIncarnationsBytes);
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return all;
  if (!bytes)
    return bytes.error().code == ErrorCode::kCorrupt ? damaged_incarnations() : bytes.error();
  ByteReader in(bytes.value());
  all.own.starts = in.varint();
  all.own.ids.resize(in.count(sizeof(std::uint64_t)));
  for (std::uint64_t& id : all.own.ids) id = in.fixed64();
  for (std::size_t left = in.count(1); left > 0 && in.ok(); --left) {
    Peer& peer = all.peers_[std::string(in.string())];
    peer.known = take_incarnation(in);
    peer.copies.resize(in.count(sizeof(std::uint64_t)));
    for (Incarnation& copy : peer.copies) copy = take_incarnation(in);
  }
  if (!in.ok() || !in.at_end() || !all.own.is_well_formed()) return damaged_incarnations();
  return all;
}

Result<> Incarnations::save(Disk& folder) const {
  std::string out;
  put_varint(own.starts, out);
  put_varint(own.ids.size(), out);
  for (const std::uint64_t id : own.ids) put_fixed64(id, out);
  put_varint(peers_.size(), out);
  for (const auto& [folder_id, peer] : peers_) {
    put_string(folder_id, out);
    put_incarnation(peer.known, out);
    put_varint(peer.copies.size(), out);
    for (const Incarnation& copy : peer.copies) put_incarnation(copy, out);
  }
  return write_checked_file(folder, kIncarnationsFile, out);
}

}  // namespace synchrodb
