import { describe, expect, test } from "bun:test";
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { eachInFolder, rejection } from "../../base/testing/mod.ts";
import { IMAGE_BYTES_MAX } from "../format/mod.ts";
import { describeTree, type TarEntry, tarOf } from "../testing/mod.ts";
import { RootWriter } from "./mod.ts";

let folder: string;
eachInFolder((path) => mkdirSync(join(folder = path, "root")));

const symbolic = (path: string, linkpath: string): TarEntry => ({ path, linkpath, type: "SymbolicLink" });
const hard = (path: string, linkpath: string): TarEntry => ({ path, linkpath, type: "Link" });
const entries = (...paths: string[]): TarEntry[] => paths.map((path) => ({ path }));
const TAR = tarOf([{ path: "a", content: "text" }]);

/** An archive in which "é" is not UTF-8. Swapping its two bytes keeps the checksums. */
function misencoded(layer: TarEntry[]): Buffer {
  return Buffer.from(tarOf(layer).toString("latin1").replaceAll("\xc3\xa9", "\xa9\xc3"), "latin1");
}

async function apply(...layers: (TarEntry[] | Uint8Array)[]): Promise<string[]> {
  const writer = new RootWriter(join(folder, "root"));
  for (const layer of layers) {
    writeFileSync(join(folder, "layer"), Array.isArray(layer) ? tarOf(layer) : layer);
    await writer.apply(join(folder, "layer"), () => {});
  }
  return describeTree(join(folder, "root"));
}

describe.skipIf(process.platform !== "linux")("RootWriter", () => {
  test("a whiteout hides only the files of earlier layers, wherever it stands", async () => {
    expect(await apply(entries("a/b/old", "a/c", "d/e"), entries("a/b/new", "a/.wh..wh..opq", ".wh.d", "f", ".wh.f")))
      .toEqual(["a/ 755", "a/b/ 755", "a/b/new 755 x1", "f 755 x1"]);
  });

  test("a replaced file leaves its other names as they were", async () => {
    expect(await apply(TAR, [hard("b", "a"), hard("c", "/a")], entries("a"))).toEqual([
      "a 755 x1",
      "b 755 x2 text",
      "c 755 x2 text",
    ]);
  });

  test("setuid bits and devices are dropped, the owner gets access, and times stay", async () => {
    const device: TarEntry = { path: "c", type: "CharacterDevice" };
    expect(await apply([{ path: "a/", mode: 0o1055 }, { path: "b", mode: 0o6111 }, device, hard("d", "c")]))
      .toEqual(["a/ 1755", "b 711 x1"]);
    expect(statSync(join(folder, "root/b")).mtimeMs).toBe(1e12);
  });

  test.each(["absolute", "relative"])("no entry reaches the neighbouring folder by its %s path", async (kind) => {
    const neighbour = join(folder, "neighbour");
    mkdirSync(neighbour, { mode: 0o700 });
    writeFileSync(join(neighbour, "file"), "kept", { mode: 0o600 });
    const out = kind === "absolute" ? neighbour : "../neighbour";
    await apply([symbolic("out", out), symbolic("file", `${out}/file`), hard("twin", "file")]);
    for (const target of ["out/file", `${out}/file`]) await rejection(apply([hard("copy", target)]));
    await apply(
      entries("out/.wh.file", "out/.wh..wh..opq", `${out}/.wh.file`, "out/new", `${out}/file`, "file", "out/"),
    );
    await apply(
      [...entries("a/one"), symbolic("a", out), ...entries("a/two"), symbolic("b/c", out)],
      entries(".wh.a", ".wh.b"),
    );
    expect([describeTree(neighbour), statSync(neighbour).mode & 0o777]).toEqual([["file 600 x1 kept"], 0o700]);
  });

  test.each([
    ["gzip of two members", Buffer.concat([gzipSync(TAR.subarray(0, 99)), gzipSync(TAR.subarray(99))])],
    ["zstd after a skippable frame", Buffer.concat([Uint8Array.fromHex("502a4d1800000000"), zstdCompressSync(TAR)])],
    ["an archive without its last padding", TAR.subarray(0, 516)],
  ])("%s is read, and so are empty layers", async (_, layer) => {
    expect(await apply(layer, [], new Uint8Array())).toEqual(["a 755 x1 text"]);
  });

  test.each<[string, TarEntry[] | Uint8Array]>([
    ["cut off", TAR.subarray(0, 514)],
    ["archive is cut off", TAR.subarray(0, 100)],
    ["unexpected end", gzipSync(TAR).subarray(0, 30)],
    ["not a valid tar", Buffer.alloc(1024, "x")],
    ["names no file", entries(".wh...")],
    ["root has to be a folder", [symbolic(".", "a")]],
    ["symbolic links", [symbolic("a", "a"), { path: "a/b" }]],
    ["ENOTDIR", entries("a", "a/b")],
    ["path exceeds", entries("a".repeat(5000))],
    ["name is not UTF-8", misencoded(entries("café"))],
    ["is not UTF-8", misencoded(entries(`${"a".repeat(200)}é`))],
    ["target is not UTF-8", misencoded([symbolic("a", "café")])],
    ["image exceeds", [{ path: "a", size: IMAGE_BYTES_MAX + 1 }]],
    ["SparseFile", [{ path: "a", type: "SparseFile" }]],
  ])("a layer is refused: %s", async (message, layer) => {
    expect((await rejection(apply(layer))).message).toContain(message);
  });
});
