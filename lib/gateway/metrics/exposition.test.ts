import { expect, test } from "bun:test";
import { fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import { fakeKept, fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import { exposition, type Family, formatFor } from "./exposition.ts";
import { ServiceTotals } from "./service_totals.ts";
import { metricFamilies } from "./metric_families.ts";

const CPU: Family = {
  name: "cpu_seconds",
  type: "counter",
  unit: "seconds",
  help: "Time.",
  samples: [{ labels: { zone: 'a"b\\c\nd' }, value: 1.5 }],
};

test("the formats differ in the name of a counter's family, the unit and the end; label values are escaped", () => {
  const sample = 'cpu_seconds_total{zone="a\\"b\\\\c\\nd"} 1.5\n';
  const families = [CPU, { ...CPU, name: "empty", samples: [] }];
  expect(exposition(families, "text")).toBe(
    `# HELP cpu_seconds_total Time.\n# TYPE cpu_seconds_total counter\n${sample}`,
  );
  expect(exposition(families, "openMetrics"))
    .toBe(`# HELP cpu_seconds Time.\n# TYPE cpu_seconds counter\n# UNIT cpu_seconds seconds\n${sample}# EOF\n`);
});

test.each(
  [
    [undefined, "text"],
    ["*/*", "text"],
    ["Application/OpenMetrics-Text", "openMetrics"],
    ["application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2", "openMetrics"],
    ["text/plain; q=0.9, application/openmetrics-text; q=0.1", "text"],
    ["application/openmetrics-text;q=0", "text"],
    ["application/openmetrics-text;q=...", "text"],
  ] as const,
)("Accept: %s gets %s", (accept, format) => {
  expect(formatFor(accept)).toBe(format);
});

test("the metrics have OpenTelemetry's names, buckets from 1 µs on, and no label that Prometheus renames", () => {
  const report = fakeReport([fakeReading({ OK: { 0: 1, 15: 2, 5119: 4 }, NOT_FOUND: { 63: 1 } }, { cpuMs: 250 })]);
  const totals = new ServiceTotals(0);
  totals.enter(report, [], 0);
  const self = fakeMember("pi");
  const cluster = { self, members: [self, fakeMember("vps", "failed")], hasAgent: true };
  const sources = { accounts: totals.accounts, kept: [fakeKept()], answered: [], domains: [], report, cluster };
  const text = exposition(metricFamilies({ ...sources, findings: [{ code: "disk-full", text: "" }] }), "text");
  const labels = 'rpc_system_name="cell",rpc_method="hello/greet",rpc_response_status_code="OK",service="hello"';
  const buckets = text.split("\n").filter((line) => line.includes(`_bucket{${labels},`));
  expect(buckets.map((line) => line.replace(/.*le="(.*)"\}/, "$1")).join(", ")).toBe(
    "1e-06 1, 4e-06 1, 1.6e-05 3, 6.4e-05 3, 0.000256 3, 0.001024 3, 0.004096 3, 0.016384 7, 0.065536 7, " +
      "0.262144 7, 1.048576 7, 4.194304 7, 16.777216 7, 67.108864 7, +Inf 7",
  );
  expect(text.split("\n")).toEqual(expect.arrayContaining([
    `rpc_server_call_duration_seconds_count{${labels}} 7`,
    `rpc_server_call_duration_seconds_sum{${labels}} 0.020506`,
    'cell_calls_total{service="hello"} 8',
    'cell_call_errors_total{service="hello"} 1',
    'cell_instances{service="hello",state="up"} 1',
    'cell_instances{service="hello",state="crash-looping"} 0',
    'cell_calls_in_flight{service="hello"} 0',
    'cell_cpu_seconds_total{service="hello"} 0.25',
    'cell_memory_bytes{service="hello"} 1048576',
    'cell_restarts_total{service="hello"} 0',
    'cell_kept_replicas_wanted{service="hello"} 2',
    'cell_nodes{state="failed"} 1',
    'cell_findings{code="disk-full",severity="problem",service=""} 1',
  ]));
  expect(text).not.toMatch(/[{,](instance|job)=/);
});
