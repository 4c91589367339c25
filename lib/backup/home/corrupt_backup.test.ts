import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CellError } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { DIGEST_BYTES, FIRST_LINE } from "./backup_format.ts";
import { restoreBackup, writeBackup } from "./mod.ts";
import { contentsOf, fillHome } from "./testing/backup_home.ts";
import { rejection } from "../../base/testing/mod.ts";

const HEAD = { node: "a", createdAt: 0 };
const FOLDER = { kind: "folder", mode: 0o700, modifiedAt: 0 };
const FILE = { ...FOLDER, kind: "file" };
const END = "";

/** A file that says of itself that it is whole, with these parts. */
function forged(parts: readonly (object | string)[], firstLine = FIRST_LINE): Uint8Array {
  const bytes = parts.flatMap((part) => {
    const content = Buffer.from(typeof part === "string" ? part : JSON.stringify(part));
    const prefix = Buffer.alloc(4);
    prefix.writeUInt32BE(content.length);
    return [prefix, content];
  });
  return closed(Buffer.concat([Buffer.from(firstLine), ...bytes]));
}

function closed(content: Uint8Array): Uint8Array {
  return Buffer.concat([content, new Bun.CryptoHasher("sha256").update(content).digest()]);
}

/** The error of restoring these bytes, which must have changed nothing in the home or beside it. */
async function refusal(place: TestHome, bytes: Uint8Array): Promise<CellError> {
  const file = join(place.folder, "hostile");
  writeFileSync(file, bytes);
  const before = contentsOf(place.folder);
  const error = await rejection(restoreBackup(file));
  expect(contentsOf(place.folder)).toEqual(before);
  expect(error.message).toContain("Nothing was changed");
  return error;
}

test("a backup that was cut off or changed anywhere is refused, and so is what never was one", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = join(place.folder, "backup");
  await writeBackup(file);
  const bytes = readFileSync(file);
  for (let at = 0; at < bytes.length; at += Math.floor(bytes.length / 25)) {
    const flipped = Uint8Array.from(bytes);
    flipped[at]! ^= 1;
    expect(["DATA_LOSS", "FAILED_PRECONDITION"], `byte ${at}`).toContain((await refusal(place, flipped)).code);
    expect(await refusal(place, bytes.subarray(0, at)), `cut at ${at}`).toMatchObject({ code: "DATA_LOSS" });
  }
  expect((await refusal(place, Buffer.concat([bytes, bytes]))).message).toContain("cut off, or changed since");
  expect((await refusal(place, readFileSync(join(home(), "state.db")))).message).toContain("it is not a Cell backup");
});

test("a backup of a newer version is refused, and which one it takes is said", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const error = await refusal(place, forged([HEAD, END], "cell backup 2\n"));
  expect(error).toMatchObject({ code: "FAILED_PRECONDITION", message: expect.stringContaining("use a newer one") });
});

test("files that belong into no home, or not there, are refused", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const paths = [
    "../x",
    "/etc/x",
    "data/../../x",
    "data/./x",
    "data//x",
    "data/",
    "",
    ".",
    "run/x",
    "logs",
    "data/a\0b",
  ];
  for (const path of paths) {
    for (const kind of [FILE, FOLDER]) {
      const error = await refusal(place, forged([HEAD, { ...kind, path }, END, END]));
      expect(error.message, path).toContain("does not belong in a home");
    }
  }
  for (
    const wrong of [{ kind: "link" }, { mode: "0777" }, { modifiedAt: null }, { modifiedAt: 1e300 }, { path: 7 }, {
      encoding: "hex",
    }, {
      path: "data/..\u012f..\u012f..\u012fx",
      encoding: "latin1",
    }]
  ) {
    await refusal(place, forged([HEAD, { ...FILE, path: "data/x", ...wrong }, END, END]));
  }
  // A file twice, a file as a folder, a name that no disk takes.
  const file = { ...FILE, path: "data/x" };
  for (const second of ["data/x", "data/x/y", `data/${"x".repeat(300)}`]) {
    await refusal(place, forged([HEAD, file, END, { ...FILE, path: second }, END, END]));
  }
});

test("parts that are none, or larger than what follows, are refused before memory is taken for them", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const file = { ...FILE, path: "data/x" };
  for (
    const parts of [[], [END], [HEAD], ["null"], ["[]", END], ["{", END], [HEAD, "\xff", END], [HEAD, file], [
      HEAD,
      END,
      END,
    ]]
  ) {
    await refusal(place, forged(parts));
  }
  for (const parts of [[], [HEAD], [HEAD, file]]) {
    const content = forged(parts).subarray(0, -DIGEST_BYTES);
    const huge = closed(Buffer.concat([content, Buffer.from([0xff, 0xff, 0xff, 0xff]), Buffer.alloc(100)]));
    expect(await refusal(place, huge)).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  }
});

test("a state that is none, and packages that are not what their names say, are refused", async () => {
  await using place = new TestHome();
  fillHome("hello");
  const state = { ...FILE, path: "state.db" };
  await refusal(place, forged([HEAD, state, "SQLite format 3\0", END, END]));
  for (const name of ["x", "0".repeat(64)]) {
    await refusal(place, forged([HEAD, { ...FILE, path: `packages/${name}/manifest.json` }, "{}", END, END]));
  }
  await refusal(place, forged([HEAD, { ...FOLDER, path: "packages" }, END]));
  for (const path of ["data", "packages", "keys"]) await refusal(place, forged([HEAD, { ...FILE, path }, END, END]));
  for (const path of ["state.db", "node.toml"]) await refusal(place, forged([HEAD, { ...FOLDER, path }, END]));
  await refusal(place, forged([HEAD, { ...FILE, path: "node.toml" }, "[node", END, END]));
  await refusal(place, forged([HEAD, { ...FILE, path: "keys/identity.pem" }, "x", END, END]));
});
