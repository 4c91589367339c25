import { describe, expect, test } from "bun:test";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { GIB, MIB } from "../../base/mod.ts";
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

/** A sparse entry with these PAX records. */
function sparse(records: Record<string, string | number>, content: string): TarEntry[] {
  const lines = Object.entries(records).map(([key, value]) => ` GNU.sparse.${key}=${value}\n`);
  const header = lines.map((line) => `${line.length + 2}${line}`).join("");
  return [{ path: "header", type: "ExtendedHeader", content: header }, { path: "a", content }];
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

  test.each([symbolic("a/b", "c/d"), hard("a/b", "link")])("a new $type redirects the next entry", async (link) => {
    const tree = await apply([symbolic("link", "c/d"), symbolic("a", "b/.."), link, { path: "a/file" }]);
    expect(tree).toContain("c/file 755 x1");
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

  test.skipIf(process.platform !== "linux").each(["gnu", "0.0", "0.1", "1.0"])(
    "a sparse file of GNU tar keeps its name, bytes and holes, in the format %s",
    async (format) => {
      const name = "é".repeat(60);
      const bytes = Buffer.alloc(2 * MIB);
      for (let part = 1; part <= 60; part++) bytes.write(`part ${part}`, part * 30_000);
      writeFileSync(join(folder, "dense"), bytes);
      // The headers then lie in two chunks.
      writeFileSync(join(folder, "first"), Buffer.alloc(MIB - 2048, "a"));
      const options = format === "gnu" ? ["--format=gnu"] : ["--format=pax", `--sparse-version=${format}`];
      const script = `cp --sparse=always dense ${name}; truncate -s 9G hole; tar -cS "$@" first ${name} hole >layer`;
      await Bun.$`sh -ec ${script} - ${options}`.cwd(folder);
      await new RootWriter(join(folder, "root")).apply(join(folder, "layer"), () => {});
      expect(readFileSync(join(folder, "root", name)).equals(bytes)).toBe(true);
      expect(statSync(join(folder, "root/hole"))).toMatchObject({ size: 9 * GIB, blocks: 0 });
    },
  );

  test("the name of a sparse file stays in the root", async () => {
    expect(await apply(sparse({ name: "../b", size: 2, numblocks: 1, map: "0,2" }, "ab"))).toEqual(["b 755 x1 ab"]);
  });

  test.each<[string, TarEntry[] | Uint8Array]>([
    ["cut off", TAR.subarray(0, 514)],
    ["archive is cut off", TAR.subarray(0, 100)],
    ["unexpected end", gzipSync(TAR).subarray(0, 30)],
    ["Unrecognized archive format", Buffer.alloc(1024, "x")],
    ["names no file", entries(".wh...")],
    ["root has to be a folder", [symbolic("a/..", "a")]],
    ["symbolic links", [symbolic("a", "a"), { path: "a/b" }]],
    ["ENOTDIR", entries("a", "a/b")],
    ["path exceeds", entries("a".repeat(5000))],
    ["name is not UTF-8", misencoded(entries("café"))],
    ["is not UTF-8", misencoded(entries(`${"a".repeat(200)}é`))],
    ["target is not UTF-8", misencoded([symbolic("a", "café")])],
    ["image exceeds", [{ path: "a", size: IMAGE_BYTES_MAX + 1 }]],
    ["map of the sparse file", [{ path: "a", type: "SparseFile" }]],
    ...["0,1", "0,3", "8,2", "4,1,0,1", "0,2,4", "-1,2"].map((
      map,
    ): [string, TarEntry[]] => ["sparse", sparse({ size: 9, numblocks: map.split(",").length >> 1, map }, "ab")]),
    ["sparse", sparse({ realsize: 9, major: 1, minor: 0 }, "2\n0\n0\n".padEnd(512, "\0"))],
    ["image exceeds", sparse({ size: IMAGE_BYTES_MAX + 1, numblocks: 1, map: "0,2" }, "ab")],
  ])("a layer is refused: %s", async (message, layer) => {
    expect((await rejection(apply(layer))).message).toContain(message);
  });
});
