import { expect, test } from "bun:test";
import { withoutColors } from "./mod.ts";

test("colours are removed as programs write them, and other control codes stay", () => {
  expect(withoutColors("\x1b[1;31ma\x1b[0m \x1b[38:2::1:2:3mb\x1b(B\x1b[m \x1b[01m\x1b[Kc")).toBe("a b c");
  const others = "\x1b[2J\x1b[K\x1b]0;title\x07\x1b[>4;2m\r[31m";
  expect(withoutColors(others)).toBe(others);
});
