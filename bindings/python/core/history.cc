#include "bindings/python/core/history.h"

#include <algorithm>

#include "bindings/python/core/bind.h"
#include "bindings/python/core/columns.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "sim/check/formats/read.h"
#include "sim/check/write.h"

namespace synchrodb::python {
namespace {

using check::History;
using check::Operation;
using check::Value;

struct HistoryColumns {
  explicit HistoryColumns(const History& history);

  std::vector<std::int64_t> invoke_time;
  std::vector<std::int64_t> complete_time;  // -1: no completion
  std::vector<std::int32_t> process;
  std::vector<std::int16_t> type;
  std::vector<std::int16_t> f;
  std::vector<std::int32_t> key;  // number of the key
  std::vector<std::int64_t> invoke_order;
  std::vector<std::int64_t> complete_order;  // -1: no completion
};

// Of its completion, or of the moment when the client gave up; -1: neither.
std::int64_t completion_order(const Operation& operation) {
  const check::EventOrder order = std::min(operation.complete_order, operation.given_up_order);
  return order == check::kNeverCompleted ? -1 : std::int64_t{order};
}

HistoryColumns::HistoryColumns(const History& history) {
  for (const Operation& operation : history.operations()) {
    invoke_time.push_back(operation.invoke_time);
    const std::int64_t completed = completion_order(operation);
    complete_time.push_back(completed < 0 ? -1 : operation.complete_time);
    process.push_back(operation.process);
    type.push_back(static_cast<std::int16_t>(operation.outcome));
    f.push_back(static_cast<std::int16_t>(operation.function));
    key.push_back(static_cast<std::int32_t>(operation.key));
    invoke_order.push_back(operation.invoke_order);
    complete_order.push_back(completed);
  }
}

template <class Word, std::size_t count>
py::tuple names_of_enum() {
  py::tuple names(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::string_view word = name(static_cast<Word>(i));
    names[i] = py::str(word.data(), word.size());
  }
  return names;
}

py::dict columns(const HistoryObject& self) {
  const auto made = std::make_shared<HistoryColumns>(self.history);
  const py::capsule owner = capsule_of(made);
  py::dict all;
  all["invoke_time"] = as_array(made->invoke_time, owner);
  all["complete_time"] = as_array(made->complete_time, owner);
  all["process"] = as_array(made->process, owner);
  all["type"] = py::make_tuple(as_array(made->type, owner), names_of_enum<check::Outcome, 4>());
  all["f"] = py::make_tuple(as_array(made->f, owner), names_of_enum<check::Function, 8>());
  all["key_number"] = as_array(made->key, owner);
  all["invoke_order"] = as_array(made->invoke_order, owner);
  all["complete_order"] = as_array(made->complete_order, owner);
  return all;
}

py::object object_of(const History& history, Value value) {
  switch (value.kind()) {
    case Value::Kind::kInteger:
      return py::int_(value.number());
    case Value::Kind::kText:
      return from_bytes(history.bytes(value));
    case Value::Kind::kNone:
    case Value::Kind::kAbsent:
      break;
  }
  return py::none();
}

// As in Jepsen: what a read saw, what was written, [expected, new] of a cas.
py::object value_of_operation(const History& history, const Operation& operation) {
  switch (operation.function) {
    case check::Function::kRead:
      return object_of(history, operation.result);
    case check::Function::kCas: {
      py::list pair;
      pair.append(object_of(history, operation.expected));
      pair.append(object_of(history, operation.argument));
      return pair;
    }
    default:
      return object_of(history, operation.argument);
  }
}

py::dict objects(const HistoryObject& self) {
  const History& history = self.history;
  py::list keys;
  py::list values;
  py::list results;
  for (const Operation& operation : history.operations()) {
    keys.append(object_of(history, history.key_name(operation.key)));
    values.append(value_of_operation(history, operation));
    results.append(operation.function == check::Function::kRead
                       ? py::none()
                       : object_of(history, operation.result));
  }
  py::dict all;
  all["key"] = keys;
  all["value"] = values;
  all["result"] = results;
  return all;
}

// By operation: (error, whether it is marked as final).
py::dict remarks(const HistoryObject& self) {
  py::dict all;
  for (const auto& [id, remark] : self.remarks) {
    all[py::int_(id)] = py::make_tuple(from_text(remark.error), remark.is_final);
  }
  return all;
}

check::Label label_of(const HistoryObject& self) {
  check::Label label;
  label.model = self.model;
  label.dialect = self.dialect;
  if (self.initial) label.initial = *self.initial;
  return label;
}

std::shared_ptr<HistoryObject> read_history(const py::object& text, const std::string& format,
                                            const std::string& order) {
  const std::string bytes = to_history_bytes(text);
  const check::ReadOptions options = to_read_options(format, order);
  const ThrowingAssertions assertions;
  check::ReadResult read;
  {
    const py::gil_scoped_release released;
    read = check::read_history(bytes, options);
  }
  if (!read.error.empty()) refuse_value("history", read.error);
  auto made = std::make_shared<HistoryObject>();
  made->history = std::move(read.history);
  made->model = read.model.value_or(check::Model::kCasRegister);
  made->dialect = read.dialect.value_or(check::Dialect::kJepsenLog);
  made->initial = read.initial;
  made->guessed = !read.states_dialect;
  if (made->guessed) made->remarks = std::move(read.remarks);
  made->notes = std::move(read.notes);
  return made;
}

class LineSink : public check::EventSink {
 public:
  std::string take(const check::EventFields& /*event*/, const check::Edn& /*map*/,
                   std::size_t line) override {
    lines.append(line - 1);
    return "";
  }

  py::list lines;
};

// Positions among the lines of events, in order of time.
py::list event_order(const std::string& json_lines, const std::string& order) {
  LineSink sink;
  const check::EventsResult read =
      check::read_events(json_lines, to_read_options("jsonl", order), sink);
  if (!read.error.empty()) refuse_value("events", read.error);
  return sink.lines;
}

}  // namespace

std::string to_history_bytes(const py::object& text) {
  if (py::isinstance<py::str>(text)) {
    return text.attr("encode")("utf-8", "surrogateescape").cast<std::string>();
  }
  if (!py::isinstance<py::bytes>(text)) refuse_type("history", "a text or bytes", text);
  return text.cast<std::string>();
}

check::ReadOptions to_read_options(const std::string& format, const std::string& order) {
  const auto chosen = check::parse_format(format);
  if (!chosen) {
    refuse_value("format",
                 "unknown format \"" + format + "\"; there are auto, edn, jepsen-log and jsonl");
  }
  const auto sorting = check::parse_event_sorting(order);
  if (!sorting) refuse_value("order", "\"" + order + "\" is none of auto, lines, index and time");
  return {*chosen, *sorting};
}

void bind_history(py::module_& module) {
  py::class_<HistoryObject, std::shared_ptr<HistoryObject>>(
      module, "History", "What clients asked and were told; see synchrodb.History.")
      .def("__len__", [](const HistoryObject& self) { return self.history.size(); })
      .def_property_readonly("model", [](const HistoryObject& self) { return name(self.model); })
      .def_property_readonly("dialect",
                             [](const HistoryObject& self) { return name(self.dialect); })
      .def_property_readonly("notes",
                             [](const HistoryObject& self) {
                               py::tuple notes(self.notes.size());
                               for (std::size_t i = 0; i < self.notes.size(); ++i) {
                                 notes[i] = from_text(self.notes[i]);
                               }
                               return notes;
                             })
      .def("columns", &columns, "A dict of numpy arrays; of words, pairs (codes, categories).")
      .def("objects", &objects, "A dict of lists: key, value, result.")
      .def("remarks", &remarks, "By operation, pairs (error, whether it is marked as final).")
      .def("to_edn",
           [](const HistoryObject& self) {
             if (self.guessed)
               return from_bytes(rewrite_edn(self.history, self.remarks, self.dialect));
             return from_bytes(write_edn(self.history, label_of(self)));
           })
      .def("to_json_lines", [](const HistoryObject& self) {
        if (self.guessed)
          return from_bytes(rewrite_json_lines(self.history, self.remarks, self.dialect));
        return from_bytes(write_json_lines(self.history, label_of(self)));
      });
  module.def("read_history", &read_history, py::arg("text"), py::arg("format") = "auto",
             py::arg("order") = "auto", "Reads Jepsen's EDN or log lines, or JSON lines.");
  module.def("event_order", &event_order, py::arg("json_lines"), py::arg("order"),
             "Positions of the events, in order of time.");
}

}  // namespace synchrodb::python
