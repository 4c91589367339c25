import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import {
  eachInFolder,
  forEachFixedSeed,
  mutateBytes,
  mutateJson,
  SOAK_LIMIT_MS,
  soakSize,
} from "../../base/testing/mod.ts";
import { type EntryHead, FIRST_LINE } from "./backup_format.ts";
import { checkBackup, unpackBackup } from "./read_backup.ts";

const FILE: EntryHead = { path: "data/hello/notes", encoding: "latin1", kind: "file", mode: 0o600, modifiedAt: 1000 };
/** The parts of an archive: its head, a folder, a file with its content and its end, and the archive's end. */
const PARTS = [{ node: "ann", createdAt: 1000 }, { ...FILE, path: "data/hello", kind: "folder" }, FILE, "text", "", ""];

let root: string;
eachInFolder((folder) => root = folder);

/** Returns an archive with a correct digest, in which a head or a few bytes are odd. */
function oddArchive(random: Random): Buffer {
  const oddPart = random.pick(PARTS.slice(0, 4));
  const content = Buffer.concat(PARTS.flatMap((part) => {
    const text = typeof part === "string" ? part : part === oddPart ? mutateJson(part, random) : JSON.stringify(part);
    const prefix = Buffer.alloc(4);
    prefix.writeUInt32BE(Buffer.byteLength(text));
    return [prefix, Buffer.from(text)];
  }));
  const bytes = Buffer.concat([Buffer.from(FIRST_LINE), oddPart === "text" ? mutateBytes(content, random) : content]);
  return Buffer.concat([bytes, new Bun.CryptoHasher("sha256").update(bytes).digest()]);
}

test("a path that cannot be converted to text is refused", async () => {
  const path = join(root, "backup");
  writeFileSync(path, oddArchive(new Random(367)));
  await expect(unpackBackup(path, root)).rejects.toThrow("a path that does not belong in a home");
});

test("a mutated archive is unpacked within its folder, or is refused with a reason", async () => {
  await forEachFixedSeed(soakSize(20, 3000), async (random) => {
    const folder = mkdtempSync(join(root, "seed-"));
    const path = join(folder, "backup");
    const target = join(folder, "home");
    writeFileSync(path, oddArchive(random));
    mkdirSync(target);
    await checkBackup(path);
    await unpackBackup(path, target).catch((error: unknown) => {
      // The file system may refuse a name, and its error says which.
      if (!(error instanceof CellError)) expect(String(error)).toMatch(/EEXIST|ENAMETOOLONG/);
    });
    expect(readdirSync(folder).sort()).toEqual(["backup", "home"]);
    expect(readdirSync(target).filter((name) => name !== "data")).toEqual([]);
  });
}, SOAK_LIMIT_MS);
