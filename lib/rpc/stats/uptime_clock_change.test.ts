import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { eachAtTime, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { createServer } from "../mod.ts";
import { serviceOf } from "../testing/test_service.ts";

const timeOfDay = eachAtTime(Date.now());
const steady = eachOnSteadyClock();

test.each([-24, 24])("a clock that is set by %d hours leaves the uptime as it is", (hours) => {
  const server = createServer({ ...serviceOf({}), instance: "test" });
  steady.nowMs += 3 * SECOND + 0.4;
  timeOfDay.nowMs += hours * 60 * MINUTE;
  expect(server.stats().uptimeMs).toBe(3 * SECOND);
});
