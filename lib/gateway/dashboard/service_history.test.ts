import { expect, test } from "bun:test";
import type { Work } from "../../service/inspect/mod.ts";
import { type Graphs, withHistory } from "./page/history_points.ts";
import { POINTS_MAX, ServiceHistory } from "./service_history.ts";

const ALL = () => true;

function work(service: string, calls: number, micros = 15): Work {
  const durations = { upperMicros: [micros], counts: [calls], sumMicros: 0 };
  const outcomes = [{ method: "greet", code: "OK", hasStreams: false, durations }];
  return {
    service,
    instance: service,
    calls,
    errors: 0,
    cpuMs: 0,
    outcomes,
    callers: [],
    perSecond: 1,
  };
}

test("a page that gets only new points has the last hour, as one that has just opened", () => {
  const history = new ServiceHistory();
  const none: Graphs = { stepMs: 0, points: new Map() };
  let graphs = none;
  let steps = 0;
  for (let step = 1; step <= 2 * POINTS_MAX + 9; step++) {
    history.add([
      work("hello", step),
      ...(step === 5 ? [work("gone", 1)] : []),
      ...(step > 700 ? [work("late", 1)] : []),
    ]);
    if (step % 3 !== 0) continue;
    graphs = withHistory(withHistory(graphs, history.since(steps, ALL)), history.since(history.steps, ALL));
    steps = history.steps;
  }
  expect(graphs).toEqual(withHistory(none, history.since(0, ALL)));
  expect([...graphs.points].map(([name, { length }]) => [name, length])).toEqual([["hello", POINTS_MAX], ["late", 29]]);
  expect(graphs.points.get("hello")!.at(-1)).toEqual([729, 0, 15, 15]);
  expect(history.since(0, (service) => service === "late").points.length).toBe(1);
});

test("the usual p99 is the median of a minute or more, so one peak does not move it", () => {
  const history = new ServiceHistory();
  for (const micros of [15, 15, 8191, 15, 15]) history.add([work("hello", 1, micros)]);
  expect(history.usualP99Micros("hello")).toBeUndefined();
  history.add([work("hello", 1, 31)]);
  expect(history.usualP99Micros("hello")).toBe(15);
});
