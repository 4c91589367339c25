import { expect, test } from "bun:test";
import { lineFingerprints, variablesAfter, type VariablesAndLines } from "./variables_after.ts";

type Variables = Record<string, string>;

/** A deploy with this `[cell.env]`, or without a `cell.toml`, and with these options. */
function deploy(file: Variables | undefined, options: Variables = {}): VariablesAndLines {
  return { env: { ...file, ...options }, lines: file && lineFingerprints(file) };
}

test.each<[string, VariablesAndLines, VariablesAndLines, Variables]>([
  ["an option leaves the others", deploy(undefined, { A: "1" }), deploy(undefined, { B: "2" }), { A: "1", B: "2" }],
  ["an option changes its variable", deploy({}, { A: "1" }), deploy({}, { A: "2" }), { A: "2" }],
  ["the file leaves an earlier option", deploy({}, { A: "1" }), deploy({ B: "2" }), { A: "1", B: "2" }],
  ["a deleted line goes", deploy({ A: "1", B: "2" }, { C: "3" }), deploy({ B: "2" }), { B: "2", C: "3" }],
  ["the last deleted line goes", deploy({ A: "1" }), deploy({}), {}],
  ["a source without a cell.toml keeps all", deploy({ A: "1" }), deploy(undefined), { A: "1" }],
  ["an option outlasts an unchanged line", deploy({ A: "1" }, { A: "2" }), deploy({ A: "1" }), { A: "2" }],
  ["an option outlasts a deleted line", deploy({ A: "1" }, { A: "2" }), deploy({}), { A: "2" }],
  ["an edited line applies", deploy({ A: "1" }, { A: "2" }), deploy({ A: "3" }), { A: "3" }],
  ["a new line applies", deploy(undefined, { A: "2", B: "2" }), deploy({ A: "3" }), { A: "3", B: "2" }],
])("%s", (_, before, asked, expected) => {
  expect(variablesAfter(before, asked).env).toEqual(expected);
});

test("an unset variable goes, or gets the value of its line again", () => {
  const before = deploy({ A: "1" }, { A: "2", B: "2" });
  expect(variablesAfter(before, deploy({ A: "1" })).overriding).toEqual(["A"]);
  expect(variablesAfter(before, deploy({ A: "1" }), ["A", "B"])).toEqual({ env: { A: "1" }, overriding: [] });
});
