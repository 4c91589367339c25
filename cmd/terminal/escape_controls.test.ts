import { expect, test } from "bun:test";
import { styleFor } from "./color.ts";
import { cutToWidth, escapeControls, onOneLine, withStyles } from "./escape_controls.ts";

const style = styleFor(true, {});

test("control characters and those that reorder text are shown; lines, tabs and other text stay", () => {
  expect(escapeControls("\x1b[2J\x07\x7f\x9b31m\0")).toBe("\\u001b[2J\\u0007\\u007f\\u009b31m\\u0000");
  expect(escapeControls("a\u202eb\u2066c")).toBe("a\\u202eb\\u2066c");
  expect(escapeControls("one\r\ntwo\tthree\rfour\n")).toBe("one\ntwo\tthree\\u000dfour\n");
  expect(escapeControls("größe 日本 שלום\u200f 🙂")).toBe("größe 日本 שלום\u200f 🙂");
  expect(onOneLine("one\r\ntwo\tthree")).toBe("one\\u000d\\u000atwo\\u0009three");
});

test("the styles of this process become escape sequences, and foreign text cannot imitate them", () => {
  const foreign = "\x1b[32mup\x1b[39m";
  expect(withStyles(escapeControls(style.red(`down ${foreign}`)))).toBe(
    "\x1b[31mdown \\u001b[32mup\\u001b[39m\x1b[39m",
  );
  expect(withStyles(foreign)).toBe(foreign);
});

test("a line is cut to the columns that it takes, and its styles end", () => {
  const line = `${style.bold("abc")}${style.red("日本\x1b[2J")} end`;
  expect(withStyles(cutToWidth(line, 100))).toBe("\x1b[1mabc\x1b[22m\x1b[31m日本\\u001b[2J\x1b[39m end");
  expect(withStyles(cutToWidth(line, 6))).toBe("\x1b[1mabc\x1b[22m\x1b[31m日…\x1b[39m");
  for (let width = 1; width < 30; width++) {
    expect(Bun.stringWidth(cutToWidth(line, width)), String(width)).toBeLessThanOrEqual(width);
  }
});
