#include "net/client/health_messages.h"

#include <string>
#include <vector>

namespace synchrodb::net {
namespace {

// A label may have a zero byte in it.
capnp::Text::Reader whole_text(const std::string& text) {
  return {text.c_str(), text.size()};
}

std::string whole_string(capnp::Text::Reader text) {
  return {text.begin(), text.size()};
}

kj::ArrayPtr<const std::uint64_t> id_array(const std::vector<std::uint64_t>& ids) {
  return {ids.data(), ids.size()};
}

std::vector<std::uint64_t> id_vector(capnp::List<std::uint64_t>::Reader in) {
  std::vector<std::uint64_t> ids(in.size());
  for (unsigned i = 0; i < in.size(); ++i) ids[i] = in[i];
  return ids;
}

}  // namespace

void fill_assessment(const Assessment& assessment, wire::Assessment::Builder out) {
  out.setVerdict(whole_text(assessment.verdict));
  out.setSummary(whole_text(assessment.summary));
  auto problems = out.initProblems(static_cast<unsigned>(assessment.problems.size()));
  for (unsigned i = 0; i < problems.size(); ++i) {
    const Finding& finding = assessment.problems[i];
    problems[i].setKind(whole_text(finding.kind));
    problems[i].setText(whole_text(finding.text));
    problems[i].setAdvice(whole_text(finding.advice));
    problems[i].setNodes(id_array(finding.nodes));
    problems[i].setGroups(id_array(finding.groups));
  }
  auto notes = out.initNotes(static_cast<unsigned>(assessment.notes.size()));
  for (unsigned i = 0; i < notes.size(); ++i) notes.set(i, whole_text(assessment.notes[i]));
}

Assessment read_assessment(wire::Assessment::Reader in) {
  Assessment assessment{whole_string(in.getVerdict()), whole_string(in.getSummary())};
  for (const auto one : in.getProblems()) {
    assessment.problems.push_back({whole_string(one.getKind()), whole_string(one.getText()),
                                   whole_string(one.getAdvice()), id_vector(one.getNodes()),
                                   id_vector(one.getGroups())});
  }
  for (const auto note : in.getNotes()) assessment.notes.push_back(whole_string(note));
  return assessment;
}

void fill_comparison(const Comparison& comparison, wire::Comparison::Builder out) {
  out.setGroup(comparison.group);
  out.setIndex(comparison.index);
  out.setNextGroup(comparison.next_group);
  auto copies = out.initCopies(static_cast<unsigned>(comparison.copies.size()));
  for (unsigned i = 0; i < copies.size(); ++i) {
    const Comparison::Copy& copy = comparison.copies[i];
    copies[i].setNode(copy.node);
    copies[i].setHasDigest(copy.digest.has_value());
    copies[i].setDigest(copy.digest.value_or(0));
    copies[i].setDamaged(copy.damaged);
    copies[i].setUnchecked(whole_text(copy.unchecked));
    copies[i].setFilesChecked(copy.files_checked);
    auto files = copies[i].initDamagedFiles(static_cast<unsigned>(copy.damaged_files.size()));
    for (unsigned j = 0; j < files.size(); ++j) {
      files[j].setName(whole_text(copy.damaged_files[j].name));
      files[j].setWhat(whole_text(copy.damaged_files[j].what));
    }
  }
}

Comparison read_comparison(wire::Comparison::Reader in) {
  Comparison comparison{in.getGroup(), in.getIndex(), {}, in.getNextGroup()};
  for (const auto one : in.getCopies()) {
    comparison.copies.push_back(
        {one.getNode(), one.getHasDigest() ? std::optional(one.getDigest()) : std::nullopt,
         one.getDamaged(), whole_string(one.getUnchecked()), one.getFilesChecked()});
    for (const auto file : one.getDamagedFiles()) {
      comparison.copies.back().damaged_files.push_back(
          {whole_string(file.getName()), whole_string(file.getWhat())});
    }
  }
  return comparison;
}

}  // namespace synchrodb::net
