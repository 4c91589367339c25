import { expect, test } from "bun:test";
import { decodeText } from "./mod.ts";

const TEXT = "Köln = 1 €\nüber\n";

function utf16(text: string, isBigEndian: boolean): Uint8Array {
  const bytes = Buffer.from(text, "utf16le");
  return isBigEndian ? bytes.swap16() : bytes;
}

test("UTF-8 is read with a byte-order mark or without, and UTF-16 with one", () => {
  const saved = [
    Buffer.from(TEXT),
    Buffer.from(`\uFEFF${TEXT}`),
    utf16(`\uFEFF${TEXT}`, false),
    utf16(`\uFEFF${TEXT}`, true),
  ];
  for (const bytes of saved) expect(decodeText(bytes, "a.txt"), bytes.toString("hex")).toBe(TEXT);
  expect(decodeText(new Uint8Array(), "a.txt")).toBe("");
  expect(decodeText(Buffer.from("a"), "a.txt")).toBe("a");
});

test("another encoding is refused with the line, the byte and what to do", () => {
  // The replacement character before it is the file's own.
  const bytes = Buffer.concat([Buffer.from("a\n\uFFFD K"), Buffer.of(0xf6), Buffer.from("ln\n")]);
  expect(() => decodeText(bytes, "my.env")).toThrow(
    "my.env:2: the byte 0xF6 is not UTF-8. Save the text as UTF-8",
  );
  for (const rest of [[], [97]]) {
    expect(() => decodeText(Buffer.of(97, 0xef, ...rest), "a")).toThrow("a: the byte 0xEF is not UTF-8");
  }
  expect(() => decodeText(Buffer.of(0xff, 0xfe, 97), "a")).toThrow(
    "a: it begins as UTF-16, but the rest is not valid UTF-16",
  );
});

test("UTF-16 without a mark and UTF-32 are refused, although their bytes pass a decoder", () => {
  for (const bytes of [utf16("A=1", false), utf16("A=1", true), Buffer.of(0xff, 0xfe, 0, 0, 65, 0, 0, 0)]) {
    expect(() => decodeText(bytes, "my.env")).toThrow("my.env: it has zero bytes");
  }
});
