import { expect, test } from "bun:test";
import { closestWord, didYouMean } from "./did_you_mean.ts";

const COMMANDS = ["run", "call", "check", "describe", "diff", "ps", "new", "bench", "doctor", "completions"];

test("a typing error finds the word that was meant", () => {
  expect(closestWord("desribe", COMMANDS)[0]).toBe("describe");
  expect(closestWord("chekc", COMMANDS)[0]).toBe("check");
  expect(closestWord("RUN", COMMANDS)[0]).toBe("run");
});

test("the beginning of a word finds the word", () => {
  expect(closestWord("comp", COMMANDS)).toContain("completions");
});

test("a word that is like nothing finds nothing", () => {
  expect(closestWord("zzzzzzzz", COMMANDS)).toEqual([]);
  expect(didYouMean("zzzzzzzz", COMMANDS)).toBe("");
});

test("a suggestion reads as a sentence", () => {
  expect(didYouMean("greeet", ["greet"])).toBe(" Did you mean greet?");
  expect(didYouMean("adx", ["ada", "adb", "adc"])).toBe(" Did you mean ada, adb or adc?");
});

test("a very long word costs no more than a long one", () => {
  expect(closestWord("x".repeat(1_000_000), ["y".repeat(1_000_000)])).toEqual([]);
});
