import { describe, expect, test } from "bun:test";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { CellError } from "../../base/mod.ts";
import type { Random } from "../../base/sim/mod.ts";
import {
  eachInFolder,
  forEachFixedSeed,
  mutateBytes,
  mutateText,
  seedCount,
  SOAK_LIMIT_MS,
} from "../../base/testing/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import { describeTree, type TarEntry, tarOf } from "../testing/mod.ts";
import { RootWriter } from "./mod.ts";
import { readTar } from "./read_tar.ts";

const SEEDS = seedCount(2, 40, 4000);
/** So few names that entries often replace each other, or lead through each other's links. */
const NAMES = ["a", "a", "b", "b", "c", ".."];
const TYPES = [
  "File",
  "Directory",
  "Directory",
  "SymbolicLink",
  "SymbolicLink",
  "SymbolicLink",
  "Link",
  "FIFO",
] as const;
const SPARSE_FILES = [
  { records: ["size=9", "map=1,2,5,2", "name=c"], content: "text" },
  { records: ["size=9", "offset=1", "numbytes=4"], content: "text" },
  { records: ["major=1", "realsize=9"], content: `${"2\n1\n2\n5\n2\n".padEnd(512, "\0")}text` },
];

let folder: string;
let root: string;
// The root lies deep, so that a faulty writer still stays in the test's folder.
eachInFolder((path) => root = join(folder = path, "a/".repeat(12), "root"));

function oddEntry(random: Random): TarEntry {
  const path = (): string => Array.from({ length: random.integer(1, 2) }, () => random.pick(NAMES)).join("/");
  if (random.withProbability(0.2)) return { path: `${path()}/.wh.${random.pick([...NAMES, ".wh..opq"])}` };
  const type = random.pick(TYPES);
  const link = type.endsWith("Link") && { linkpath: random.pick(["", "../", `${dirname(root)}/`]) + path() };
  return { path: path(), type, mode: random.integer(0, 0o7777), ...link };
}

function oddSparseFile(random: Random): TarEntry[] {
  const odd = (text: string): string => random.withProbability(0.2) ? mutateText(text, random, [..."019,\n"]) : text;
  const { records, content } = random.pick(SPARSE_FILES);
  const lines = records.map((record) => ` GNU.sparse.${odd(record)}\n`).map((line) => `${line.length + 2}${line}`);
  return [{ path: "header", type: "ExtendedHeader", content: lines.join("") }, { path: "b", content: odd(content) }];
}

/** Applies a layer. Returns false after a refusal that is safe for a terminal, and is no mistake of the program. */
async function isApplied(layer: Uint8Array): Promise<boolean> {
  mkdirSync(root, { recursive: true });
  writeFileSync(join(folder, "layer"), layer);
  try {
    await new RootWriter(root).apply(join(folder, "layer"), () => {});
    return true;
  } catch (error) {
    if (!(error instanceof CellError) || error.cause instanceof TypeError || error.cause instanceof RangeError) {
      throw error;
    }
    expect(`${error.code} ${error.message}`).toMatch(/^INVALID_ARGUMENT \P{Cc}{1,600}$/u);
    return false;
  }
}

describe.skipIf(process.platform !== "linux")("odd layers", () => {
  test("links, whiteouts and modes change nothing outside of the root, and give no file a special bit", async () => {
    mkdirSync(join(root, "../a"), { recursive: true });
    for (const name of ["../b", "../a/b", "../../b"]) writeFileSync(join(root, name), "outside");
    const outside = describeTree(folder, "a");
    await forEachFixedSeed(SEEDS, async (random) => {
      for (let layer = 0; layer < 4; layer++) {
        const last = { path: `${random.pick(NAMES)}/last`, content: `layer ${layer}` };
        if (!await isApplied(tarOf([oddEntry(random), oddEntry(random), oddEntry(random), last]))) continue;
        expect(readFileSync(resolveInRoot(root, last.path), "utf8")).toBe(last.content);
      }
      expect(describeTree(root).join("\n")).not.toMatch(/outside| [2-7]\d{3}\b/);
      rmSync(root, { recursive: true });
      expect(describeTree(folder, "a")).toEqual(outside);
    });
  }, SOAK_LIMIT_MS);

  test("a damaged archive is applied or refused, in each compression", async () => {
    await forEachFixedSeed(SEEDS, async (random) => {
      const damaged = (bytes: Uint8Array): Uint8Array =>
        random.withProbability(0.4) ? mutateBytes(bytes, random) : bytes;
      const tar = damaged(tarOf([...oddSparseFile(random), { path: "é".repeat(99), content: "text" }]));
      await isApplied(damaged(random.pick([() => tar, () => gzipSync(tar), () => zstdCompressSync(tar)])()));
      rmSync(root, { recursive: true });
      expect(describeTree(dirname(root))).toEqual([]);
    });
  }, SOAK_LIMIT_MS);

  test("names and contents are read as they were written, wherever the chunks end", async () => {
    await forEachFixedSeed(SEEDS, async (random) => {
      const written = [..."aé "].map((letter) => ({
        path: letter.repeat(random.integer(1, 300)),
        content: "x".repeat(random.pick([0, 1, 511, 512, 513])),
      }));
      async function* chunksOf(tar: Buffer): AsyncGenerator<Uint8Array> {
        for (let at = 0; at < tar.length;) yield tar.subarray(at, at += random.integer(1, 700));
      }
      const read: typeof written = [];
      await readTar(chunksOf(tarOf(written)), (event) => {
        if (event.type === "entry") read.push({ path: event.entry.path, content: "" });
        if (event.type === "body") read.at(-1)!.content += Buffer.from(event.data).toString();
      });
      expect(read).toEqual(written);
    });
  }, SOAK_LIMIT_MS);
});
