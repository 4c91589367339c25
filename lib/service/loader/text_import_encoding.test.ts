import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { scanImports } from "./scan_imports.ts";
import { assertTextsReadable } from "./text_import_encoding.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-texts-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const WORD = "Grüße";

function readAs(bytes: Uint8Array, type: string, name: string): void {
  writeFileSync(join(folder, name), bytes);
  const source = join(folder, "source.ts");
  writeFileSync(source, `import x from "./${name}"${type && ` with { type: "${type}" }`};\n`);
  assertTextsReadable(scanImports(source));
}

test("a text that is imported has to be in an encoding that the runtime reads", () => {
  const ansi = Buffer.from(WORD, "latin1");
  const utf16 = Buffer.from(`\ufeff${WORD}`, "utf16le").swap16();
  for (const [type, name] of [["text", "greeting.md"], ["", "greeting.txt"]] as const) {
    expect(() => readAs(ansi, type, name)).toThrow(`${name}: the byte 0xFC is not UTF-8`);
    expect(() => readAs(utf16, type, name)).toThrow("UTF-16 of a kind that the runtime does not read");
    readAs(Buffer.from(WORD), type, name);
    readAs(Buffer.from(`\ufeff${WORD}`, "utf16le"), type, name);
  }
});

test("a file that is imported by its path may hold anything", () => {
  readAs(Uint8Array.of(0xff, 0x00, 0xfc), "file", "photo.txt");
});
