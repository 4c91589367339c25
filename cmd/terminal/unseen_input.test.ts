import { expect, test } from "bun:test";
import { valueIn } from "./unseen_input.ts";

const utf8 = (text: string) => new TextEncoder().encode(text);

test.each([
  ["printf", utf8(" pass wörd "), " pass wörd "],
  ["echo", utf8("hunter2\n"), "hunter2"],
  ["Notepad", utf8("\ufeffhunter2\r\n"), "hunter2"],
  ["PowerShell", Buffer.from("\ufeffhunter2\r\n", "utf16le"), "hunter2"],
  ["an editor that left blank lines", utf8("hunter2\n\n \n"), "hunter2"],
  ["Notepad with a blank line", utf8("hunter2 \r\n\r\n"), "hunter2 "],
  ["two lines", utf8("a\r\nb\r\n\r\n"), "a\r\nb\r\n\r\n"],
  ["a PEM file", utf8("-----BEGIN-----\nAAAA\n-----END-----\n"), "-----BEGIN-----\nAAAA\n-----END-----\n"],
])("a value from %s", (_, bytes, value) => {
  expect(valueIn(bytes)).toBe(value);
});

test("bytes that are no text are refused, and not shown", () => {
  expect(() => valueIn(Uint8Array.of(0x41, 0xe9, 0x42))).toThrow(
    /^the value is not text in UTF-8 or UTF-16\. \D*base64$/,
  );
});
