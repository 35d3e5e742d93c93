#include "sim/check/formats/read.h"

#include <utility>

#include "sim/check/formats/build.h"
#include "sim/check/history/edn.h"

namespace synchrodb::check {
namespace {

class Reader : public EventSink {
 public:
  explicit Reader(Leniency leniency) : builder_(&result_.history, leniency) {}

  ReadResult run(std::string_view bytes, const ReadOptions& options) {
    static_cast<EventsResult&>(result_) = read_events(bytes, options, *this);
    if (result_.error.empty()) imply();
    result_.unclear_failures = builder_.unclear_failures();
    result_.missed_a_key = builder_.missed_a_key();
    result_.remarks = builder_.take_remarks();
    return std::move(result_);
  }

 private:
  std::string look(const EventFields& event, const Edn& map) override {
    return builder_.look(event, map);
  }
  std::string take(const EventFields& event, const Edn& map, std::size_t line) override {
    return builder_.take(event, map, line);
  }

  // What the file says about itself.
  std::string label(const Edn& label) override {
    const Edn* version = label.find("version");
    if (version == nullptr || version->integer != 1) {
      return "the history is of a version that this program does not know";
    }
    if (const Edn* model = label.find("model")) result_.model = parse_model(model->text);
    if (const Edn* dialect = label.find("dialect")) result_.dialect = parse_dialect(dialect->text);
    if (const Edn* initial = label.find("initial")) {
      result_.initial = initial->is_nil()       ? Value::absent()
                        : initial->is_integer() ? Value::integer(initial->integer)
                                                : result_.history.text(initial->text);
    }
    if (const Edn* implied = label.find("implied")) implied_ = parse_dialect(implied->text);
    result_.states_dialect = result_.dialect.has_value();
    result_.states_initial = result_.initial.has_value();
    if (result_.states_dialect) builder_.take_as_recorded();
    return "";
  }

  // What the form of the file says where the file itself says nothing.
  void imply() {
    bool mutex = false;
    bool key_value = builder_.has_key_fields();
    for (const Operation& operation : result_.history.operations()) {
      const Function f = operation.function;
      mutex |= f == Function::kAcquire || f == Function::kRelease;
      key_value |= f == Function::kAppend || f == Function::kIncrement || f == Function::kDelete;
    }
    if (!result_.model) {
      result_.model = mutex ? Model::kMutex : key_value ? Model::kKeyValue : Model::kCasRegister;
    }
    if (!result_.states_dialect) {
      result_.dialect = result_.format == Format::kEdn && *result_.model != Model::kKeyValue
                            ? Dialect::kKnossos
                            : Dialect::kJepsenLog;
      if (implied_) result_.dialect = implied_;
      if (!result_.initial && builder_.has_key_fields() && result_.format == Format::kEdn) {
        result_.initial = result_.history.text("");
      }
    }
  }

  ReadResult result_;
  HistoryBuilder builder_;
  std::optional<Dialect> implied_;  // by the form of the file that this one was saved from
};

}  // namespace

ReadResult read_history(std::string_view bytes, const ReadOptions& options, Leniency leniency) {
  return Reader(leniency).run(bytes, options);
}

}  // namespace synchrodb::check
