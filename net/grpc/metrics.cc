#include "net/grpc/metrics.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <utility>
#include <vector>

namespace synchrodb::net {
namespace {

prometheus::MetricFamily gauge(const char* name, const char* help, double value) {
  prometheus::ClientMetric metric;
  metric.gauge.value = value;
  return {name, help, prometheus::MetricType::Gauge, {metric}};
}

prometheus::MetricFamily counter(const char* name, const char* help, std::uint64_t value) {
  prometheus::ClientMetric metric;
  metric.counter.value = static_cast<double>(value);
  return {name, help, prometheus::MetricType::Counter, {metric}};
}

prometheus::MetricFamily ended_calls(const CallStatistics& statistics) {
  prometheus::MetricFamily family{"synchrodb_grpc_calls_total",
                                  "Calls that have ended, by method and by gRPC's status code.",
                                  prometheus::MetricType::Counter,
                                  {}};
  for (std::size_t method = 0; method < kMethodNames.size(); ++method) {
    for (std::size_t code = 0; code < kCodeNames.size(); ++code) {
      const std::uint64_t ended = statistics.ended(method, code);
      if (ended == 0) continue;
      prometheus::ClientMetric metric;
      metric.counter.value = static_cast<double>(ended);
      metric.label = {{"method", kMethodNames[method]}, {"code", kCodeNames[code]}};
      family.metric.push_back(std::move(metric));
    }
  }
  return family;
}

}  // namespace

std::string grpc_metrics_text(const DatabaseRpc& rpc, bool serving) {
  const auto number = [](std::size_t value) { return static_cast<double>(value); };
  return prometheus::TextSerializer().Serialize({
      gauge("synchrodb_grpc_serving", "1: the cluster answers this server.", serving ? 1 : 0),
      gauge("synchrodb_grpc_calls", "Calls that are under way.", number(rpc.budget().calls())),
      gauge("synchrodb_grpc_watches", "Watches that are under way.", number(rpc.watches())),
      gauge("synchrodb_grpc_bytes", "Bytes of requests and answers that are under way.",
            number(rpc.budget().bytes())),
      counter("synchrodb_grpc_batches_total", "Batches of gets or puts sent to the cluster.",
              rpc.batches().batches),
      counter("synchrodb_grpc_batched_calls_total", "Calls in those batches.", rpc.batches().calls),
      ended_calls(rpc.statistics()),
  });
}

}  // namespace synchrodb::net
