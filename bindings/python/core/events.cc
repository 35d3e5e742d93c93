// Histories of any object, event by event: for models that only Python knows.
#include "sim/check/formats/events.h"
#include "bindings/python/core/bind.h"
#include "bindings/python/core/convert.h"
#include "bindings/python/core/errors.h"
#include "bindings/python/core/history.h"

namespace synchrodb::python {
namespace {

using check::Edn;

py::object to_object(const Edn& form);

// Symbols, booleans, floats and characters come as they are written.
py::object to_scalar(const std::string& word) {
  if (word == "true" || word == "false") return py::bool_(word == "true");
  py::object text = from_text(word);
  PyObject* number = PyFloat_FromString(text.ptr());
  if (number != nullptr) return py::reinterpret_steal<py::object>(number);
  PyErr_Clear();
  return text;
}

py::object to_dict(const Edn& map) {
  py::dict made;
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    const Edn& key = map.items[i];
    // Lists cannot be keys in Python; what is printed in one way can stand for them.
    const bool plain = key.kind != Edn::Kind::kVector && key.kind != Edn::Kind::kMap;
    made[plain ? to_object(key) : from_text(key.print())] = to_object(map.items[i + 1]);
  }
  return made;
}

py::object to_object(const Edn& form) {
  switch (form.kind) {
    case Edn::Kind::kNil:
      return py::none();
    case Edn::Kind::kInteger:
      return py::int_(form.integer);
    case Edn::Kind::kString:
    case Edn::Kind::kKeyword:
      return from_bytes(form.text);
    case Edn::Kind::kOther:
      return to_scalar(form.text);
    case Edn::Kind::kMap:
      return to_dict(form);
    case Edn::Kind::kVector:
      break;
  }
  py::list items;
  for (const Edn& item : form.items) items.append(to_object(item));
  return items;
}

const char* word_of(check::EventType type) {
  switch (type) {
    case check::EventType::kInvoke:
      return "invoke";
    case check::EventType::kOk:
      return "ok";
    case check::EventType::kFail:
      return "fail";
    case check::EventType::kInfo:
      break;
  }
  return "info";
}

class EventList final : public check::EventSink {
 public:
  std::string take(const check::EventFields& fields, const Edn& map,
                   std::size_t /*line*/) override {
    // Elle's transactions need none.
    const bool is_transaction = fields.value != nullptr && fields.value->kind == Edn::Kind::kVector;
    if (fields.function == nullptr && !is_transaction) return "an event has no :f";
    py::dict event = to_dict(map);
    event["type"] = word_of(fields.type);
    event["process"] = fields.process;
    event["f"] = from_text(fields.function == nullptr ? "txn" : *fields.function);
    event["time"] = fields.time_ns;
    events.append(event);
    return "";
  }

  py::list events;
};

py::list read_events(const py::object& text, const std::string& format, const std::string& order) {
  const check::ReadOptions options = to_read_options(format, order);
  EventList sink;
  const check::EventsResult read = check::read_events(to_history_bytes(text), options, sink);
  if (!read.error.empty()) throw Failure(Error{ErrorCode::kInvalid, "history: " + read.error});
  return sink.events;
}

}  // namespace

void bind_events(py::module_& module) {
  module.def("read_events", &read_events, py::arg("text"), py::arg("format") = "auto",
             py::arg("order") = "auto",
             "The events of clients in a history of any object, as dicts.");
}

}  // namespace synchrodb::python
