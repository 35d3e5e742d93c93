// How many voters elect a leader, and how many commit an entry.
#pragma once

#include <cstddef>

namespace synchrodb {

// How large a quorum of `voters` voters is.
//
// Majorities by default. With a surplus s an election needs s voters more than a majority (at most
// all), and in exchange a commit needs only as many as are sure to meet every election quorum: n -
// e + 1 (Howard, Malkhi and Spiegelman, "Flexible Paxos", 2016). Elections keep at least a
// majority, for two of them in one term must meet as well. Reads are confirmed by commit quorums:
// these meet every quorum that could have elected a successor.
class QuorumRule {
 public:
  constexpr QuorumRule() = default;
  constexpr explicit QuorumRule(std::size_t surplus) : surplus_(surplus) {}

  constexpr std::size_t election(std::size_t voters) const {
    const std::size_t wanted = voters / 2 + 1 + surplus_;
    return wanted < voters ? wanted : voters;
  }
  constexpr std::size_t commit(std::size_t voters) const {
    return surplus_ == 0 ? voters / 2 + 1 : voters - election(voters) + 1;
  }
  // Whether configurations that differ by one voter still overlap; otherwise every change of voters
  // needs joint consensus.
  constexpr bool adjacent_configurations_overlap() const { return surplus_ == 0; }

 private:
  std::size_t surplus_ = 0;
};

}  // namespace synchrodb
