import { expect, test } from "bun:test";
import { BuildOutputs } from "./build_outputs.ts";

test("a file that each build writes costs one more build, once", () => {
  const outputs = new BuildOutputs();
  expect([1, 2, 3].map(() => outputs.needsRepeat(["out.js"]))).toEqual([true, false, false]);
});

test("output with ever new names ends after the second build", () => {
  const outputs = new BuildOutputs();
  expect([1, 2].map((build) => outputs.needsRepeat([`out-${build}.js`]))).toEqual([true, false]);
});

test("saves during two builds in a row are both built", () => {
  const outputs = new BuildOutputs();
  outputs.onEdited(["main.ts"]);
  expect([["main.ts"], ["main.ts"], []].map((files) => outputs.needsRepeat(files))).toEqual([true, true, false]);
});

test("a build that rewrites its source does not run for ever", () => {
  const outputs = new BuildOutputs();
  outputs.onEdited(["main.ts"]);
  expect([1, 2, 3, 4].map(() => outputs.needsRepeat(["main.ts"]))).toEqual([true, true, true, false]);
});
