#include "engine/command_table/requeue.h"

#include "engine/base/long_vectors.h"
#include "engine/base/numbers.h"
#include "engine/command_table/command_table.h"
#include "engine/commands/blocking.h"

namespace synchrodb {
namespace {

void add_word(WorkBudget* budget, std::vector<std::string>& words, std::string word) {
  if (budget != nullptr) budget->worked(WorkBudget::units_of(word.size()));
  append_in_turns(budget, words, std::move(word));
}

// Of BLMPOP and BRPOP alike, in the order in which they were taken.
std::vector<std::string> requeue_elements(const CommandSpec& command, Args args,
                                          const std::vector<Reply>& taken, WorkBudget* budget) {
  const bool many = taken[1].kind() == Reply::Kind::kArray;
  commands::ManyPops pops;
  pops.first_end = command.has(kPopsHead);
  if (many && commands::parse_pops(args.subspan(2), "left", "right", pops)) return {};
  std::vector<std::string> back{pops.first_end ? "LPUSH" : "RPUSH", taken[0].text()};
  if (!many) back.push_back(taken[1].text());
  if (!many) return back;
  const std::vector<Reply>& elements = taken[1].elements();
  for (auto last = elements.rbegin(); last != elements.rend(); ++last)
    add_word(budget, back, last->text());
  return back;
}

std::vector<std::string> requeue_members(const std::vector<Reply>& taken, WorkBudget* budget) {
  std::vector<std::string> back{"ZADD", taken[0].text(), "NX"};
  const auto requeue = [&](const Reply& member, const Reply& score) {
    add_word(budget, back, format_double(score.real_number()));
    add_word(budget, back, member.text());
  };
  if (taken.size() == 3) {
    requeue(taken[1], taken[2]);
  } else {
    for (const Reply& pair : taken[1].elements()) {
      requeue(pair.elements()[0], pair.elements()[1]);
    }
  }
  return back;
}

}  // namespace

std::vector<std::string> giving_back(Args args, const Reply& reply, WorkBudget* budget) {
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr || !command->has(kBlocking) || reply.kind() != Reply::Kind::kArray) {
    return {};
  }
  const std::vector<Reply>& taken = reply.elements();
  return command->group == CommandGroup::kList ? requeue_elements(*command, args, taken, budget)
                                               : requeue_members(taken, budget);
}

}  // namespace synchrodb
