import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dir, "../..");
/** Scripts and older nodes match these sentences, so they keep the name of the agent's service. */
const RELEASED = new RegExp(
  [
    "the nucleus (?:is not running|is going down|does not answer|of node)",
    "(?:reporting to|looking for) the nucleus",
    "outside of the nucleus\\. Stop",
    "The nucleus starts workers",
  ].join("|"),
  "g",
);

test("messages call the agent the agent", () => {
  const files = [...new Bun.Glob("{cmd,lib,sdk}/**/*.ts").scanSync(ROOT)].filter((path) =>
    !/\.(?:test|story)\./.test(path)
  );
  const others = files.flatMap((path) =>
    readFileSync(join(ROOT, path), "utf8").split("\n")
      .filter((line) => /["`].*\b[Tt]he nucleus\b/.test(line.replace(RELEASED, "")))
      .map((line) => `${path}: ${line.trim()}`)
  );
  expect(others).toEqual([]);
});
