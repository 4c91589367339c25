import { expect, test } from "bun:test";
import { lockText, parseLock } from "./lock_file.ts";

const ALICE = `ed25519:${"7a".repeat(32)}`;
const HASH = "5c".repeat(32);
const line = (service: string, release: number) => ({ service, authority: ALICE, release, package: HASH });

test("a lock file has one sorted line for each release, and reads back", () => {
  const text = lockText([line("ledger", 10), line("exchange", 1), line("ledger", 9), line("exchange", 1)]);
  expect(text).toBe(`exchange ${ALICE} 1 ${HASH}\nledger ${ALICE} 9 ${HASH}\nledger ${ALICE} 10 ${HASH}\n`);
  expect(parseLock("cell.lock", text)).toEqual([line("exchange", 1), line("ledger", 9), line("ledger", 10)]);
});

test("line ends of Windows, comments, tabs and capital digits are read like clean text", () => {
  const text = `# locked\r\n\r\n  ledger\t${ALICE.toUpperCase()}  3 ${HASH.toUpperCase()} \r\n`;
  expect(parseLock("cell.lock", text)).toEqual([line("ledger", 3)]);
});

test.each([
  ["a conflict", "<<<<<<< HEAD", "a merge has left a conflict"],
  ["a short hash", `ledger ${ALICE} 3 5c5c5c5c`, "expected a name, an author's key"],
  ["a name for a key", `ledger alice 3 ${HASH}`, "expected a name, an author's key"],
  ["release 0", `ledger ${ALICE} 0 ${HASH}`, "expected a name, an author's key"],
  ["a path", `../ledger ${ALICE} 1 ${HASH}`, "expected a name, an author's key"],
])("%s is refused with its line", (_, text, message) => {
  expect(() => parseLock("cell.lock", `\n${text}`)).toThrow(`cell.lock:2: ${message}`);
});
