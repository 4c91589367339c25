import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Change, encodeChanges, FileTable, PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { endFrame, type Frame } from "./frames.ts";
import { replayOneFile } from "./replay_one_file.ts";

const root = mkdtempSync(join(tmpdir(), "cell-one-file-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function file(path: string, text: string): Change[] {
  return [
    { kind: "file", path, size: text.length, mode: 0o600, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 },
    { kind: "write", path, offset: 0, bytes: Buffer.from(text) },
  ];
}

async function replay(path: string, changes: Change[]): Promise<Record<string, string>> {
  const table = new FileTable();
  for (const change of changes) table.apply(change);
  async function* frames(): AsyncGenerator<Frame> {
    yield* [{ changes: encodeChanges(changes), mark: null }, endFrame(table)];
  }
  const folder = mkdtempSync(join(root, "to-"));
  await replayOneFile(frames, path, folder);
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

test("only the one file is written, also if it got its contents under other names", async () => {
  const others = [...file("a", "first"), ...file("other", "other")];
  expect(await replay("a", others)).toEqual({ a: "first" });
  const renames: Change[] = [{ kind: "rename", from: "a", path: "b" }, { kind: "rename", from: "b", path: "c" }];
  expect(await replay("c", [...others, ...renames])).toEqual({ c: "first" });
  expect(await replay("a", [...others, ...renames])).not.toHaveProperty("a");
});
