import { afterAll, expect, test } from "bun:test";
import { deflateSync } from "node:zlib";
import { MIB } from "../../base/mod.ts";
import { IS_SOAK } from "../../base/testing/mod.ts";
import { objectsOfPack } from "./fetched_pack.ts";
import type { GitFiles, JobHost } from "./thread_job_types.ts";
import { runJob } from "./run_fetch_or_push.ts";
import { readFiles } from "./git_trees.ts";
import { HttpTransport } from "./http_transport.ts";
import { git, GitServer } from "./testing/mod.ts";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());

/** `make soak` damages every byte. */
const STEP = IS_SOAK ? 1 : 11;
const JOB = { kind: "read", refs: ["refs/heads/main"], selection: [""] } as const;

/** A packed repository whose files are so alike that git stores most as deltas. */
function repositoryWith(name: string, count: number, lines: number) {
  const text = Array.from({ length: lines }, (_, line) => `line ${line}\n`).join("");
  const files = new Map(
    Array.from({ length: count }, (_, at) => [`a/${at}`, Buffer.from(text.replace(`line ${at}\n`, "other\n"))]),
  );
  const place = server.create(name);
  const entries = [...files].map(([path, bytes]) => `M 644 inline ${path}\ndata ${bytes.length}\n${bytes}\n`);
  const stdin = Buffer.from(`commit ${JOB.refs[0]}\ncommitter a <a@localhost> 1 +0000\ndata 0\n${entries.join("")}`);
  Bun.spawnSync(["git", "-C", place.path, "fast-import", "--quiet"], { stdin });
  git(place.path, "repack", "-adfq");
  const transport = new HttpTransport({ url: place.url, user: "" }, true, new AbortController().signal);
  const host: JobHost = {
    advertise: (service) => transport.advertise(service),
    exchange: (service, request) => transport.exchange(service, request),
    change: async () => undefined,
  };
  return { ...place, files: files as GitFiles, host };
}

test("deltas are unpacked from a fetch and in place, by offset and by hash", async () => {
  const { path, files, host } = repositoryWith("deltas.git", 5, 20_000);
  expect(git(path, "cat-file", "--batch-all-objects", "--batch-check=%(deltabase)")).toMatch(/[1-9a-f]/);
  expect(await runJob(JOB, host)).toEqual(files);
  expect(await runJob({ ...JOB, gitdir: path }, host)).toEqual(files);
  git(path, "-c", "repack.useDeltaBaseOffset=false", "repack", "-adfq");
  expect(await runJob({ ...JOB, gitdir: path }, host)).toEqual(files);
  const pack = Bun.spawnSync(["git", "-C", path, "pack-objects", "--all", "--stdout"], { stdin: "ignore" }).stdout;
  const objects = objectsOfPack(pack);
  expect(readFiles((oid) => objects.get(oid), git(path, "rev-parse", "main^{tree}"), [""])).toEqual(files);
});

test("an answer with any byte changed, or cut off anywhere, gives an error or the right files", async () => {
  const { files, host } = repositoryWith("damage.git", 2, 20);
  let answer!: Uint8Array;
  const list = await host.advertise("git-upload-pack");
  await runJob(JOB, { ...host, exchange: async (service, request) => answer = await host.exchange(service, request) });
  let errors = 0;
  for (let at = 0; at < answer.length; at += STEP) {
    for (const damaged of [answer.map((byte, index) => index === at ? byte ^ 1 : byte), answer.subarray(0, at)]) {
      const found = await runJob(JOB, { ...host, advertise: async () => list, exchange: async () => damaged })
        .catch(() => (errors++, files));
      expect(found).toEqual(files);
    }
  }
  expect(errors).toBeGreaterThan(answer.length / STEP);
});

function packOf(count: number, ...entries: Uint8Array[]): Buffer {
  const header = Buffer.from("PACK\0\0\0\x02\0\0\0\0");
  header.writeUInt32BE(count, 8);
  return Buffer.concat([header, ...entries]);
}

test("a pack is refused by the sizes that it declares, and when it holds more than those", () => {
  const blobOf256MiB = Buffer.from([0xb0, 0x80, 0x80, 0x80, 0x08]);
  expect(() => objectsOfPack(packOf(1, blobOf256MiB))).toThrow("over the limit of 128 MiB");
  expect(() => objectsOfPack(packOf(100_001))).toThrow("over the limit of 100000 objects");
  const blobOfOneByte = Buffer.from([0x31]);
  expect(() => objectsOfPack(packOf(1, blobOfOneByte, deflateSync(Buffer.alloc(MIB))))).toThrow();
  const base = Buffer.concat([blobOfOneByte, deflateSync("x")]);
  const to256MiB = Buffer.from([1, 0x80, 0x80, 0x80, 0x80, 0x01]);
  const delta = Buffer.concat([Buffer.from([0x60 | to256MiB.length, base.length]), deflateSync(to256MiB)]);
  expect(() => objectsOfPack(packOf(2, base, delta))).toThrow("over the limit of 128 MiB");
});

test("a tree that names one file again and again is refused at the limit", () => {
  const root = "0".repeat(40);
  const blob = "1".repeat(40);
  const entries = Array.from({ length: 200 }, (_, at) => [Buffer.from(`100644 ${at}\0`), Buffer.from(blob, "hex")]);
  const objects = new Map([
    [root, { type: "tree", content: Buffer.concat(entries.flat()) }],
    [blob, { type: "blob", content: Buffer.alloc(MIB) }],
  ]);
  expect(() => readFiles((oid) => objects.get(oid), root, [""])).toThrow("over the limit of 100000 files or 128 MiB");
});
