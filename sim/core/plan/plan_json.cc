// Plans as JSON. Whoever wrote the text may be hostile: sizes and depth are bounded, every field is
// checked for type and range, and what is not understood is refused.
#include <algorithm>
#include <array>
#include <cmath>
#include <concepts>
#include <limits>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <utility>

#include "base/format.h"
#include "base/text.h"
#include "sim/check/history/printable.h"
#include "sim/core/plan/plan.h"
#include "sim/core/plan/plan_text.h"
#include "sim/core/plan/system_rules.h"
#include "sim/core/plan/workload_table.h"
#include "sim/core/support/duration_text.h"
#include "sim/core/support/nearest_word.h"

namespace synchrodb::sim {
namespace {

using Json = nlohmann::ordered_json;
using IntegerMap = std::map<std::string, std::int64_t>;

constexpr int kMaxDepth = 8;

// The fields of one object. The first problem stays in `problem`; after it reads do nothing.
class Fields {
 public:
  Fields(const Json& object, std::string path, std::string& problem)
      : object_(object), path_(std::move(path)), problem_(problem) {
    if (!object.is_object()) fail(path_.empty() ? "the plan" : path_, "must be an object");
  }

  void require(const char* name) {
    if (find(name) == nullptr) fail(path_ + name, "is missing");
  }
  // Null when absent.
  const Json* find(const char* name) {
    if (!problem_.empty()) return nullptr;
    known_.insert(name);
    const auto position = object_.find(name);
    return position == object_.end() ? nullptr : &*position;
  }

  // An absent field leaves `out` as it is.
  template <class Value>
  void read(const char* name, Value& out) {
    if (const Json* value = find(name)) convert(*value, path_ + name, out);
  }

  void refuse_unknown() {
    if (!problem_.empty()) return;
    for (const auto& [key, value] : object_.items()) {
      if (known_.contains(key)) continue;
      const std::vector<std::string_view> fields(known_.begin(), known_.end());
      return fail(path_ + printable_name(key), "unknown field" + did_you_mean(key, fields));
    }
  }

 private:
  void fail(const std::string& field, const std::string& why) {
    if (problem_.empty()) problem_ = field + ": " + why;
  }

  template <std::unsigned_integral Number>
  void convert(const Json& value, const std::string& field, Number& out) {
    constexpr std::uint64_t kLimit = std::numeric_limits<Number>::max();
    if (!value.is_number_unsigned() || value.get<std::uint64_t>() > kLimit) {
      return fail(field, formatted("must be an integer from 0 to {}", kLimit));
    }
    out = value.get<Number>();
  }
  void convert(const Json& value, const std::string& field, std::int64_t& out) {
    const bool fits = value.is_number_unsigned()
                          ? std::in_range<std::int64_t>(value.get<std::uint64_t>())
                          : value.is_number_integer();
    if (!fits) return fail(field, "must be a whole number of at most 63 bits");
    out = value.get<std::int64_t>();
  }
  void convert(const Json& value, const std::string& field, bool& out) {
    if (!value.is_boolean()) return fail(field, "must be true or false");
    out = value.get<bool>();
  }
  void convert(const Json& value, const std::string& field, std::string& out) {
    if (!value.is_string()) return fail(field, "must be a string");
    out = value.get<std::string>();
  }
  void convert(const Json& value, const std::string& field, Duration& out) {
    if (!value.is_string()) return fail(field, "must be a duration as a string, such as \"1.5s\"");
    const Result<Duration> duration = parse_duration(value.get_ref<const std::string&>());
    if (!duration) return fail(field, duration.error().message);
    out = duration.value();
  }
  void convert(const Json& value, const std::string& field, IntegerMap& out) {
    if (!value.is_object()) return fail(field, "must be an object");
    for (const auto& [key, number] : value.items()) {
      convert(number, field + "." + printable_name(key), out[key]);
    }
  }
  template <class Element>
  void convert(const Json& value, const std::string& field, std::vector<Element>& out) {
    if (!value.is_array()) return fail(field, "must be an array");
    if (value.size() > kMaxFaultActions) return fail(field, "is too long");
    for (std::size_t i = 0; i < value.size() && problem_.empty(); ++i) {
      convert(value[i], formatted("{}[{}]", field, i), out.emplace_back());
    }
  }
  // Each part of a plan has an overload of read_part().
  template <class Part>
  void convert(const Json& value, const std::string& field, Part& out) {
    Fields fields(value, field + ".", problem_);
    read_part(fields, out);
    fields.refuse_unknown();
  }

  const Json& object_;
  std::string path_;
  std::string& problem_;
  std::set<std::string> known_;
};

// nlohmann's parser takes the last of two equal keys in silence, and any depth.
class Guard {
 public:
  // The parser reads `text` from `in`.
  Guard(std::string_view text, std::istream& in) : text_(text), in_(in) {}

  bool operator()(int depth, Json::parse_event_t event, Json& parsed) {
    using Event = Json::parse_event_t;
    if (depth > kMaxDepth) refuse(formatted("the plan: nested more than {} deep", kMaxDepth));
    if (event == Event::object_start) keys_.emplace_back();
    if (event == Event::object_end && !keys_.empty()) keys_.pop_back();
    if (event == Event::key && !keys_.empty()) {
      const auto& key = parsed.get_ref<const std::string&>();
      if (!keys_.back().insert(key).second) refuse(printable_name(key) + ": named twice");
    }
    return problem_.empty();
  }
  const std::string& problem() const { return problem_; }

 private:
  void refuse(const std::string& why) {
    if (problem_.empty()) problem_ = why + " (" + place_of_token(text_, bytes_read(in_)) + ")";
  }

  std::string_view text_;
  std::istream& in_;
  std::vector<std::set<std::string>> keys_;
  std::string problem_;
};

Error refused(const std::string& why) {
  return {ErrorCode::kInvalid, why};
}

Result<Json> parse(std::string_view text) {
  std::istringstream in{std::string(text)};
  Guard guard(text, in);
  std::string slip;
  Json json;
  try {
    json = Json::parse(in, std::ref(guard));
  } catch (const Json::parse_error& error) {
    // The parser's message quotes the text, so it must be bounded and printable.
    constexpr std::size_t kLongestReason = 250;
    const std::string_view reason = error.what();  // after the exception's id
    slip = "the plan is not valid JSON: " +
           check::printable(reason.substr(reason.find(' ') + 1), kLongestReason);
  } catch (const Json::exception&) {
    slip = place_in(text, bytes_read(in) - 1) + ": a number that is out of range";
  }
  if (!guard.problem().empty()) return refused(guard.problem());
  if (!slip.empty()) return refused(slip);
  return json;
}

void read_part(Fields& fields, FaultAction& action) {
  fields.require("fault");
  fields.read("fault", action.fault);
  fields.require("at");
  fields.read("at", action.at);
  fields.read("on", action.on);
  fields.read("lasting", action.lasting);
  fields.read("nodes", action.nodes);
  fields.read("target", action.target);
  fields.read("message", action.message);
  fields.read("action", action.action);
  fields.read("parameters", action.parameters);
}

void read_part(Fields& fields, DrawOverride& draw) {
  for (const char* name : {"purpose", "counter", "value"}) fields.require(name);
  fields.read("purpose", draw.purpose);
  fields.read("a", draw.a);
  fields.read("b", draw.b);
  fields.read("counter", draw.counter);
  fields.read("value", draw.value);
}

void read_part(Fields& fields, PlanBranch& branch) {
  for (const char* name : {"at", "noise_key"}) fields.require(name);
  fields.read("at", branch.at);
  fields.read("noise_key", branch.noise_key);
}

void read_part(Fields& fields, WorkloadPlan& workload) {
  fields.require("name");
  fields.read("name", workload.name);
  fields.read("clients", workload.clients);
  fields.read("milli_rate", workload.milli_rate);
  fields.read("keys", workload.keys);
  fields.read("mix", workload.mix);
  if (fields.find("mix") == nullptr) workload.mix = default_mix(workload.name);
}

void read_part(Fields& fields, Vocabulary& vocabulary) {
  fields.read("roles", vocabulary.roles);
  fields.read("events", vocabulary.events);
  fields.read("messages", vocabulary.messages);
}

void read_part(Fields& fields, PlannedOperation& operation) {
  for (const char* name : {"at", "client", "json"}) fields.require(name);
  fields.read("at", operation.at);
  fields.read("client", operation.client);
  fields.read("json", operation.json);
}

void read_part(Fields& fields, PlannedMachine& machine) {
  for (const char* name : {"name", "role"}) fields.require(name);
  fields.read("name", machine.name);
  fields.read("role", machine.role);
  fields.read("ports", machine.ports);
  fields.read("serves_check", machine.serves_check);
  fields.read("supervised", machine.supervised);
  fields.read("prepared", machine.prepared);
}

Json machine_json(const PlannedMachine& machine) {
  Json json{{"name", machine.name}, {"role", machine.role}};
  if (!machine.ports.empty()) json["ports"] = machine.ports;
  if (machine.serves_check) json["serves_check"] = true;
  if (!machine.supervised.empty()) json["supervised"] = machine.supervised;
  if (!machine.prepared.empty()) json["prepared"] = machine.prepared;
  return json;
}

void write_protocol_parts(const Plan& plan, Json& json) {
  if (!plan.protocol.empty()) {
    json["protocol"] = {{"roles", plan.protocol.roles},
                        {"events", plan.protocol.events},
                        {"messages", plan.protocol.messages}};
  }
  if (!plan.operations) return;
  json["operations"] = Json::array();
  for (const PlannedOperation& each : *plan.operations) {
    json["operations"].push_back(
        {{"at", format_duration(each.at)}, {"client", each.client}, {"json", each.json}});
  }
}

Plan read_fields(const Json& json, std::int64_t& version, std::string& problem) {
  Plan plan;
  Fields fields(json, "", problem);
  fields.require("version");
  fields.read("version", version);
  if (problem.empty() && (version < 1 || version > kPlanVersion)) {
    problem =
        formatted("version: {} is not 1 to {}, those that this build reads", version, kPlanVersion);
  }
  for (const char* name : {"noise_key", "nodes", "time", "faulty_time", "faults"}) {
    fields.require(name);
  }
  fields.read("system", plan.system);
  fields.read("seed", plan.seed);
  fields.read("noise_key", plan.noise_key);
  fields.read("nodes", plan.nodes);
  fields.read("time", plan.time);
  fields.read("faulty_time", plan.faulty_time);
  fields.read("strategy", plan.strategy);
  fields.read("encode_messages", plan.encode_messages);
  fields.read("options", plan.options);
  fields.require("workload");
  fields.read("workload", plan.workload);
  fields.read("faults", plan.faults);
  fields.read("buggify", plan.buggify);
  fields.read("overrides", plan.overrides);
  fields.read("branches", plan.branches);
  fields.read("defect", plan.defect);
  fields.read("beyond_budget", plan.beyond_budget);
  fields.read("tolerated", plan.tolerated);
  fields.read("protocol", plan.protocol);
  if (fields.find("operations") != nullptr) fields.read("operations", plan.operations.emplace());
  fields.read("needs", plan.needs);
  fields.read("machines", plan.machines);
  fields.refuse_unknown();
  return plan;
}

// Stored plans may name options that are gone. This replaces them, and returns whether the plan
// ended in a power outage, which is a fault now. Older nodes always run the last release now.
bool migrate_options(IntegerMap& options) {
  // These are in the order of the bits of side-clients-focus.
  constexpr std::array kFocusOptions{
      "drill-large-ms",        "drill-pipeline-ms",  "drill-scan-ms",  "drill-scripts-ms",
      "drill-field-expiry-ms", "drill-atomicity-ms", "drill-users-ms", "drill-deleted-user-ms"};
  const auto take = [&options](const char* name) -> std::int64_t {
    const auto option = options.extract(name);
    return option ? option.mapped() : 0;
  };
  for (std::size_t bit = 0; bit < kFocusOptions.size(); ++bit) {
    const std::int64_t pause = take(kFocusOptions.at(bit));
    if (pause == 0) continue;
    std::int64_t& shortest = options["side-clients-ms"];
    shortest = shortest == 0 ? pause : std::min(shortest, pause);
    options["side-clients-focus"] |= std::int64_t{1} << bit;
  }
  options.erase("older-level");
  return take("end-in-outage") != 0;
}

// Plans before 0.5 name no system, and those of other systems list options and buggify sites of the
// store that have no effect on them. A build without the store does not know those.
void forget_names_of_missing_store(Plan& plan) {
  const auto names_system = [](const std::string& need) {
    return need.starts_with("protocol") || need.starts_with("system");
  };
  const bool of_another = plan.needs_protocol() || std::ranges::any_of(plan.needs, names_system);
  if (!of_another || plan.system != kDefaultSystem || rules_of(plan).check_built()) return;
  std::erase_if(plan.options, [](const auto& one) { return find_option(one.first) == nullptr; });
  plan.buggify.clear();
}

Json action_json(const FaultAction& action) {
  Json json;
  json["fault"] = action.fault;
  json["at"] = format_duration(action.at);
  if (!action.on.empty()) json["on"] = action.on;
  if (action.lasting.ns != 0) json["lasting"] = format_duration(action.lasting);
  if (!action.nodes.empty()) json["nodes"] = action.nodes;
  if (!action.target.empty()) json["target"] = action.target;
  if (!action.message.empty()) json["message"] = action.message;
  if (!action.action.empty()) json["action"] = action.action;
  if (!action.parameters.empty()) json["parameters"] = action.parameters;
  return json;
}

}  // namespace

std::map<std::string, std::int64_t> default_mix(std::string_view workload) {
  IntegerMap mix;
  if (const WorkloadSpec* spec = find_workload(workload)) {
    for (const OperationKind& kind : spec->operations) mix[std::string(kind.name)] = kind.weight;
  }
  return mix;
}

std::string write_plan(const Plan& plan) {
  Json json;
  json["version"] = plan.version;
  if (plan.system != kDefaultSystem) json["system"] = plan.system;
  json["seed"] = plan.seed;
  json["noise_key"] = plan.noise_key;
  json["nodes"] = plan.nodes;
  json["time"] = format_duration(plan.time);
  json["faulty_time"] = format_duration(plan.faulty_time);
  json["strategy"] = plan.strategy;
  json["encode_messages"] = plan.encode_messages;
  json["options"] = plan.options;
  Json& workload = json["workload"];
  workload["name"] = plan.workload.name;
  workload["clients"] = plan.workload.clients;
  workload["milli_rate"] = plan.workload.milli_rate;
  workload["keys"] = plan.workload.keys;
  workload["mix"] = plan.workload.mix;
  json["faults"] = Json::array();
  for (const FaultAction& action : plan.faults) json["faults"].push_back(action_json(action));
  json["buggify"] = plan.buggify;
  json["overrides"] = Json::array();
  for (const DrawOverride& draw : plan.overrides) {
    json["overrides"].push_back({{"purpose", draw.purpose},
                                 {"a", draw.a},
                                 {"b", draw.b},
                                 {"counter", draw.counter},
                                 {"value", draw.value}});
  }
  for (const PlanBranch& branch : plan.branches) {
    json["branches"].push_back(
        {{"at", format_duration(branch.at)}, {"noise_key", branch.noise_key}});
  }
  json["defect"] = plan.defect;
  json["beyond_budget"] = plan.beyond_budget;
  if (!plan.tolerated.empty()) json["tolerated"] = plan.tolerated;
  write_protocol_parts(plan, json);
  if (!plan.needs.empty()) json["needs"] = plan.needs;
  for (const PlannedMachine& machine : plan.machines) {
    json["machines"].push_back(machine_json(machine));
  }
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

Result<Plan> read_plan(std::string_view text) {
  if (text.size() > kMaxPlanBytes) return refused("the plan: longer than 64 MiB");
  if (!looks_like_text(text)) return refused(std::string("the plan ") + kIsNotText);
  const Result<Json> json = parse(text);
  if (!json) return json.error();
  std::string problem;
  std::int64_t version = 0;
  Plan plan = read_fields(json.value(), version, problem);
  const bool ends_in_outage = migrate_options(plan.options);
  forget_names_of_missing_store(plan);
  if (problem.empty()) {
    if (Result<> valid = validate(plan); !valid) problem = valid.error().message;
  }
  if (!problem.empty()) return refused(problem + place_of_field(text, problem));
  if (version == 1 || ends_in_outage) {
    // Only after the validation above, whose errors count the faults as the text has them.
    const FaultAction power_outage = outage(FaultKind::kPowerOutage);
    if (ends_in_outage && !std::ranges::contains(plan.faults, power_outage))
      add_fault(plan, power_outage);
    if (version == 1) upgrade_from_version_1(plan);
    if (Result<> valid = validate(plan); !valid) return valid.error();
  }
  return plan;
}

}  // namespace synchrodb::sim
