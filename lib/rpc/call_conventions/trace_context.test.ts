import { expect, test } from "bun:test";
import { continueTrace, readTraceparent } from "./trace_context.ts";

const IDS = "4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7";

test.each([
  [`00-${IDS}-01`, true],
  [`cc-${IDS}-01`, true],
  [`cc-${IDS}-01-later`, true],
  [`00-${IDS}-01-later`, false],
  [`cc-${IDS}-01later`, false],
  [`ff-${IDS}-01`, false],
  [`00-${IDS.toUpperCase()}-01`, false],
  [`00-${"0".repeat(32)}-00f067aa0ba902b7-01`, false],
  [`00-${IDS.slice(0, 33)}${"0".repeat(16)}-01`, false],
])("%s is a traceparent: %p", (text, isOne) => expect(readTraceparent(text) !== undefined).toBe(isOne));

test("a trace keeps its caller's flags, unless a tracer has decided", () => {
  const flagsOf = (flags: string, sampled?: boolean): string => continueTrace(`00-${IDS}-${flags}`, sampled).slice(-2);
  expect([flagsOf("00"), flagsOf("01"), flagsOf("03"), flagsOf("03", false)]).toEqual(["00", "01", "03", "02"]);
});

test("one new trace in a hundred is sampled", () => {
  const sampled = Array.from({ length: 20_000 }, () => continueTrace(undefined)).filter((text) => text.endsWith("-01"));
  // Seven standard deviations.
  expect(sampled.length).toBeWithin(100, 300);
});
