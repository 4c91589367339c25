import { expect, test } from "bun:test";
import { MIB } from "../../base/mod.ts";
import { parseServiceConfig } from "./service_config.ts";

const parse = (lines: string) => parseServiceConfig("cell.toml", `[cell.biology]\n${lines}`);

test("every scaling rule is read", () => {
  const text = `cpu_target = "150 %"\nin_flight_target = 50\nrps_target = "0.5"\np99_target = "100ms"
memory_target = "512MB"\nmetric = "backlog"\nmetric_target = 100\ncooldown = "0s"\ntime_zone = "europe/berlin"
[cell.biology.min_replicas_at]\n"Mon-Fri 08:00-18:00" = 5`;
  expect(parse(text)).toEqual({
    cpuTarget: 1.5,
    scaling: {
      inFlightTarget: 50,
      rpsTarget: 0.5,
      p99TargetMs: 100,
      memoryTargetBytes: 512 * MIB,
      metric: "backlog",
      metricTarget: 100,
      cooldownMs: 0,
      timeZone: "europe/berlin",
      minReplicasAt: { "Mon-Fri 08:00-18:00": 5 },
    },
  });
});

test.each(["512m", "512 MiB", "0,5gb", "524288K"])("%s is 512 MiB", (size) => {
  expect(parse(`memory_target = "${size}"`).scaling).toEqual({ memoryTargetBytes: 512 * MIB });
});

test.each([
  ["in_flight_target = 0", "in_flight_target: expected a number of calls above 0, such as 50, found 0"],
  ["rps_target = -5", "rps_target: expected calls a second above 0, such as 200, found -5"],
  ["rps_target = inf", "rps_target: expected calls a second above 0, such as 200, found Infinity"],
  ["p99_target = 100", 'p99_target: expected a duration above 0 in quotes, such as "100ms", found 100'],
  ["p99_target = '0ms'", "p99_target: expected a duration above 0"],
  [
    "memory_target = 512",
    'memory_target: expected a size in quotes above the use of an idle instance, such as "512MB"',
  ],
  ["memory_target = '1MB'", "memory_target: expected a size in quotes above the use of an idle instance"],
  ["metric = 'backlog'", "metric: expected a target beside it, such as metric_target = 100"],
  ["metric_target = 5", 'metric_target: expected a method beside it, such as metric = "backlog"'],
  ["cooldown = 60", 'cooldown: expected a duration in quotes such as "60s"'],
  ["time_zone = 'Mars/Base'", 'time_zone: expected a time zone such as "Europe/Berlin"'],
  ["min_replicas_at = { noon = 2 }", "min_replicas_at: expected up to 8 times"],
  [
    "min_replicas_at = { sat = 5 }\nmax_replicas = 3",
    'min_replicas_at: expected at most max_replicas, which is 3, found "sat" = 5',
  ],
])("%s is refused", (lines, message) => {
  expect(() => parse(lines)).toThrow(`cell.toml:2: [cell.biology] ${message}`);
});

test("near is a scaling rule, and needs callers that prefer a near instance", () => {
  const near = (value: string, more = "") =>
    parseServiceConfig("cell.toml", `[cell.cluster]\nnear = ${value}\n${more}`);
  expect(near('"20 MS"').scaling).toEqual({ nearMs: 20 });
  for (const value of ["20", '"0ms"', '"1m"', '"close"']) expect(() => near(value)).toThrow('such as "20ms"');
  expect(() => near('"20ms"', '[cell.routing]\nstrategy = "random"')).toThrow("do not prefer a near instance");
});
