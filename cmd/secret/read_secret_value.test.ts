import { expect, test } from "bun:test";
import { valueIn } from "./read_secret_value.ts";

const utf8 = (text: string) => new TextEncoder().encode(text);

test.each([
  ["printf", utf8(" pass wörd "), " pass wörd "],
  ["echo", utf8("hunter2\n"), "hunter2"],
  ["Notepad", utf8("\ufeffhunter2\r\n"), "hunter2"],
  ["PowerShell", Buffer.from("\ufeffhunter2\r\n", "utf16le"), "hunter2"],
  ["a PEM file", utf8("-----BEGIN-----\nAAAA\n-----END-----\n"), "-----BEGIN-----\nAAAA\n-----END-----\n"],
])("a value from %s", (_, bytes, value) => {
  expect(valueIn(bytes)).toBe(value);
});

test("bytes that are no text are refused, and not shown", () => {
  expect(() => valueIn(Uint8Array.of(0x41, 0xe9, 0x42))).toThrow(
    /^the value is no text in UTF-8 or UTF-16\. \D*base64$/,
  );
});
