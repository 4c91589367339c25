import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import { parseServiceConfig } from "./service_config.ts";

const routingIn = (text: string) => parseServiceConfig("cell.toml", text).routing;

test("[cell.routing] is for a service's callers, and a table below it for its own calls", () => {
  expect(routingIn(`[cell.routing]
strategy = "consistent-hash"
key = "user.id"
attempts = 2
hedge = false
shed = false

[cell.routing.ledger]
priority = "low"
subset = 4
inject_delay = "1.5s"
inject_delay_share = "10%"
inject_error = "UNAVAILABLE"
inject_error_share = 0.25
`)).toEqual({
    own: { strategy: "consistent-hash", key: "user.id", attempts: 2, hedge: false },
    of: {
      ledger: {
        priority: "low",
        subset: 4,
        injectDelayMs: 1500,
        injectDelayShare: 0.1,
        injectError: "UNAVAILABLE",
        injectErrorShare: 0.25,
      },
    },
    shed: false,
  });
});

test("values are read in other spellings and in quotes", () => {
  const text = '[cell.routing]\nstrategy = "Round Robin"\nattempts = "2"\nhedge = "False"\npriority = "HIGH"\n' +
    'inject_error = "deadline exceeded"\ninject_error_share = "2,5 %"\ninject_delay = "0ms"\n';
  expect(routingIn(text)!.own).toEqual({
    strategy: "round-robin",
    attempts: 2,
    hedge: false,
    priority: "high",
    injectError: "DEADLINE_EXCEEDED",
    injectErrorShare: 0.025,
    injectDelayMs: 0,
  });
});

test("an error names the line of the key in its own table", () => {
  expect(() => routingIn("[cell.routing]\nattempts = 2\n\n[cell.routing.shop]\nhedge = true\nattempts = 99\n"))
    .toThrow("cell.toml:6: [cell.routing.shop] attempts: expected");
});

test.each([
  [
    'strategy = "fastets"',
    /cell.toml:2: \[cell.routing\] strategy: expected one of adaptive, .*Did you mean fastest\?/,
  ],
  ["attempts = 4", /attempts: expected a whole number from 1 to 3, found 4/],
  ["inject_delay = 200", /inject_delay: expected a duration .*found 200/],
  ['inject_error_share = "150%"', /expected a share from 0 to 1, found "150%"/],
  ["inject_error_share = 5%", /Write a share in quotes: inject_error_share = "5%"/],
  ["stratgy = 1", /there is no such key. Did you mean strategy\?/],
  ["weight = 2", /write it below \[node\] in its node.toml/],
  ["[cell.routing.ledger]\nshed = false", /It belongs to the service that is called/],
  ["[cell.routing.Not_a_Name]", /expected the name of a service/],
])("%j is refused with what was expected", (line, message) => {
  expect(thrownBy(() => routingIn(`[cell.routing]\n${line}\n`)).message).toMatch(message);
});
