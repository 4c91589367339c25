import { expect, test } from "bun:test";
import { readEnvironmentFile } from "./env_file.ts";

test("a file without an end is refused, and an empty device is an empty file", () => {
  expect(() => readEnvironmentFile("/dev/zero")).toThrow("--env-file: /dev/zero: the file is too long");
  expect(readEnvironmentFile("/dev/null")).toBe("");
});
