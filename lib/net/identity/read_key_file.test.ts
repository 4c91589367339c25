import { expect, test } from "bun:test";
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { readKeyFile } from "./read_key_file.ts";

const MAX = 1_000;
let path: string;

eachInFolder((folder) => {
  path = join(folder, "secret");
  writeFileSync(path, "one", { mode: 0o600 });
});

const read = () => new TextDecoder().decode(readKeyFile(path, MAX));

test("a file that is not there is not read", () => {
  expect(readKeyFile(`${path}.other`, MAX)).toBeUndefined();
});

for (const mode of [0o640, 0o604, 0o644, 0o660, 0o666, 0o610]) {
  test(`a file with mode 0${mode.toString(8)} is refused, with what to do about it`, () => {
    chmodSync(path, mode);
    expect(read).toThrow(
      `its mode 0${
        mode.toString(8)
      } lets other users access this node's key. Expected 0600: run chmod 600 ${path}. If ` +
        "somebody may have read it, let this node be revoked and join again.",
    );
  });
}

test("a file that its user only reads is as good", () => {
  expect(read()).toBe("one");
  chmodSync(path, 0o400);
  expect(read()).toBe("one");
});

test.skipIf(process.geteuid?.() !== 0)("another user's file is refused, also by root", () => {
  chownSync(path, 12_345, 12_345);
  expect(read).toThrow("it belongs to user 12345");
});

test("a link, a folder and a pipe are refused, and not waited for", () => {
  symlinkSync(path, `${path}.link`);
  expect(() => readKeyFile(`${path}.link`, MAX)).toThrow("expected a file, found a symbolic link");
  mkdirSync(`${path}.folder`);
  expect(() => readKeyFile(`${path}.folder`, MAX)).toThrow("expected a file, found something else");
  expect(Bun.spawnSync(["mkfifo", "-m", "600", `${path}.pipe`]).success).toBe(true);
  expect(() => readKeyFile(`${path}.pipe`, MAX)).toThrow("expected a file, found something else");
});

test("a file that is too long is not read", () => {
  writeFileSync(path, new Uint8Array(MAX + 1));
  expect(read).toThrow("expected at most 1000 bytes, found 1001");
});
