import { expect, test } from "bun:test";
import {
  chmodSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { digestOf } from "../format/mod.ts";
import { type ContextPiece, contextPieces } from "./context.ts";

let folder: string;
eachInFolder((made) => folder = made);

function write(name: string, content: string | Uint8Array = name): string {
  const path = join(folder, "context", name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

function pieces(): Promise<ContextPiece[]> {
  return contextPieces(join(folder, "context"), join(folder, "context/Dockerfile"));
}

async function bytesOf(piece: ContextPiece, offset = 0): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(piece.read(offset)));
}

test("tar unpacks the pieces to the same files, with their modes, times and links", async () => {
  const long = `${"ü".repeat(70)}/${"x".repeat(200)}`;
  const large = Buffer.alloc(1_100_001, "seven b");
  write(long);
  write("large", large);
  write("empty", "");
  chmodSync(write("bin/start"), 0o751);
  utimesSync(write("old"), 1e9, 1e9);
  symlinkSync(`/${long}`, join(folder, "context/link"));
  mkdirSync(join(folder, "context/hollow"), 0o710);
  const stdin = Buffer.concat(await Array.fromAsync(await pieces(), (piece) => bytesOf(piece)));
  expect(Bun.spawnSync(["tar", "-xpf", "-", "--ignore-zeros"], { cwd: folder, stdin }).stderr.toString()).toBe("");
  const at = (name: string): string => join(folder, name);
  expect([long, "empty"].map((name) => readFileSync(at(name), "utf8"))).toEqual([long, ""]);
  expect(readFileSync(at("large")).equals(large)).toBe(true);
  expect(["bin/start", "hollow"].map((name) => statSync(at(name)).mode & 0o777)).toEqual([0o751, 0o710]);
  expect([statSync(at("old")).mtimeMs, readlinkSync(at("link"))]).toEqual([1e12, `/${long}`]);
});

test("a piece has its digest and size, and can be read from any offset", async () => {
  write("large", "x".repeat(1_100_000));
  const [piece] = await pieces() as [ContextPiece];
  const whole = await bytesOf(piece);
  expect(piece).toMatchObject({ digest: digestOf(whole), size: whole.length });
  for (const offset of [1, 512, 300_000]) {
    expect((await bytesOf(piece, offset)).equals(whole.subarray(offset))).toBe(true);
  }
});

test("a new file changes only its own piece and that of the folders", async () => {
  for (let index = 0; index < 2000; index++) write(`src/${index}.ts`);
  const before = new Set((await pieces()).map(({ digest }) => digest));
  write("src/1000-new.ts");
  utimesSync(join(folder, "context/src"), 1, 1);
  expect(before.size).toBeGreaterThan(4);
  expect((await pieces()).filter(({ digest }) => !before.has(digest))).toHaveLength(2);
});

test("the Dockerfile's own rules replace those of the context", async () => {
  for (const name of ["first", "second"]) write(name, `the ${name} text`);
  write(".dockerignore", "first");
  write("Dockerfile.dockerignore", "second");
  const text = (await Array.fromAsync(await pieces(), (piece) => bytesOf(piece))).join("");
  expect(text.match(/the \w+ text/g)).toEqual(["the first text"]);
});
