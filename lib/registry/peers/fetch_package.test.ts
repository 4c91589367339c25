import { expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { KIB } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import {
  isOffered,
  isStoredWhole,
  offerPackage,
  packagePath,
  readArchive,
  storedSourceFile,
  storeSource,
  trimOffered,
} from "../../package/mod.ts";
import { writePackage } from "../../package/store/write_package.ts";
import { TestHome } from "../../service/testing/mod.ts";
import type { PublishedRelease } from "../core/mod.ts";
import { sealOf } from "../authors/source_hash_check.ts";
import { fetchPackage } from "./fetch_package.ts";
import { serveItem } from "./serve_package_or_history.ts";
import { fetchWholeItem, type PeerSource } from "./peer_source.ts";
import { ADDRESS_DOWNLOADS_MAX, startItemServer } from "./public_download_server.ts";
import { httpPeer, ITEMS_PATH } from "./dht_peers.ts";

const SPECIES = "0123456789abcdef";
const NEVER = new AbortController().signal;

function stored(code: string | Uint8Array): string {
  const files = new Map([["service.js", Buffer.from(code)], ["schema.json", Buffer.from("{}")]]);
  const empty = { defaultClass: false, origins: {}, remoteImports: {}, imports: {} };
  return writePackage({ format: 1, service: "exchange", entry: "a.ts", species: SPECIES, ...empty }, files).sha256;
}

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  return Buffer.concat(await Array.fromAsync(chunks));
}

/** A package that only the returned items hold. */
async function elsewhere(): Promise<{ release: PublishedRelease; items: Record<string, Uint8Array> }> {
  const sha256 = stored("export const price = 42;");
  const items = {
    manifests: readFileSync(join(packagePath(sha256), "manifest.json")),
    packages: await bytesOf(readArchive(sha256)),
    sources: Buffer.from("the sources"),
  };
  rmSync(packagePath(sha256), { recursive: true });
  const signed = { authority: `ed25519:${"a".repeat(64)}`, package: sha256, source: sealOf(items.sources) };
  return { release: { service: "exchange", release: 1, species: SPECIES, ...signed } as PublishedRelease, items };
}

function peerOf(name: string, items: Record<string, Uint8Array>, ready?: Promise<unknown>): PeerSource {
  return {
    name,
    async *open(item) {
      await ready;
      yield items[item.split("/")[0]!]!;
    },
  };
}

function fetchFrom(release: PublishedRelease, findPeers: PeerSource[], warn: (line: string) => void = () => {}) {
  return fetchPackage(release, [], warn, () => [Promise.resolve(findPeers)]);
}

test("a package with any byte changed is refused with the name of its peer, and leaves nothing", async () => {
  await using machine = new TestHome();
  const { release, items } = await elsewhere();
  for (const index of items["packages"]!.keys()) {
    const packages = items["packages"]!.map((byte, at) => at === index ? byte ^ 1 : byte);
    const error = await rejection(fetchFrom(release, [peerOf("node pi", { ...items, packages })]));
    expect(error).toMatchObject({ code: "DATA_LOSS", message: expect.stringContaining("\n  node pi: ") });
  }
  expect(readdirSync(join(machine.home, "packages"))).toEqual([]);
});

test("the next peer delivers after a damaged one, and the node becomes a mirror of package and sources", async () => {
  await using _ = new TestHome();
  const { release, items } = await elsewhere();
  const { promise: hasLied, resolve } = Promise.withResolvers<void>();
  const liar: PeerSource = {
    name: "node liar",
    async *open() {
      yield Buffer.from("{}");
      setImmediate(resolve);
    },
  };
  const warnings: string[] = [];
  const from = await fetchFrom(release, [liar, peerOf("node pi", items, hasLied)], (line) => warnings.push(line));
  expect(from).toBe("node pi");
  expect(warnings).toEqual(["fetching exchange 1 from node liar: its manifest has a wrong hash"]);
  for (const [kind, bytes] of Object.entries(items)) {
    expect(await bytesOf(serveItem(`${kind}/${release.package}`))).toEqual(bytes);
  }
  expect(await fetchFrom(release, [])).toBeUndefined();
});

test.each([
  ["the sourcez", "wrong hash"],
  ["the sources and more", "limit of 11 bytes"],
])("sources that the author has not signed are not kept: %s", async (text, why) => {
  await using _ = new TestHome();
  const { release, items } = await elsewhere();
  const warnings: string[] = [];
  await fetchFrom(
    release,
    [peerOf("node pi", { ...items, sources: Buffer.from(text) })],
    (line) => warnings.push(line),
  );
  expect(warnings).toEqual([expect.stringContaining(why)]);
  expect(await Bun.file(storedSourceFile(release.package)).exists()).toBe(false);
});

test("a package that nobody has is unavailable, and one that is not what its record says is never offered", async () => {
  await using _ = new TestHome();
  const { release, items } = await elsewhere();
  expect((await rejection(fetchFrom(release, []))).code).toBe("UNAVAILABLE");
  const error = await rejection(fetchFrom({ ...release, service: "bank" }, [peerOf("node pi", items)]));
  expect(error.message).toContain("its package is exchange");
  expect(isOffered(release.package)).toBe(false);
});

test("unauthenticated peers read offered packages and nothing else", async () => {
  await using _ = new TestHome();
  const offered = stored(new Uint8Array(300 * KIB));
  const byHand = stored("private");
  offerPackage(offered);
  await using server = startItemServer({ host: "127.0.0.1", port: 0, log: () => {} });
  const peer = httpPeer(`127.0.0.1:${server.port}`);
  const fetchFromServer = (item: string) => fetchWholeItem(peer, item, 400 * KIB, NEVER);
  // More than the quota of one address: each download gives its slot back.
  for (let count = 0; count <= ADDRESS_DOWNLOADS_MAX; count++) {
    expect(await fetchFromServer(`packages/${byHand}`)).toBeUndefined();
  }
  const archive = await bytesOf(readArchive(offered));
  for (let count = 0; count <= ADDRESS_DOWNLOADS_MAX; count++) {
    expect(await fetchFromServer(`packages/${offered}`)).toEqual(archive);
  }
  for (const item of ["authors", `manifests/${byHand}`, `sources/${offered}`, "packages/..%2Fnode.toml", "../x/y"]) {
    expect(await fetchFromServer(item)).toBeUndefined();
  }
  const url = `http://127.0.0.1:${server.port}${ITEMS_PATH}packages/${offered}`;
  expect((await fetch(url, { method: "DELETE" })).status).toBe(405);
  expect((await rejection(fetchWholeItem(peer, `packages/${offered}`, KIB, NEVER))).code).toBe("RESOURCE_EXHAUSTED");
});

test("an unauthenticated peer's redirect is not followed", async () => {
  const paths: string[] = [];
  await using server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: ({ url }) => (paths.push(new URL(url).pathname), Response.redirect("/elsewhere")),
  });
  const error = await rejection(fetchWholeItem(httpPeer(`127.0.0.1:${server.port}`), "a/b", KIB, NEVER));
  expect(error.message).toBe("it answers 302");
  expect(paths).toEqual([`${ITEMS_PATH}a/b`]);
});

test("offered packages stay up to [registry] keep, the oldest go first, and needed and pinned ones never", async () => {
  await using machine = new TestHome();
  const [needed, pinned, old, young] = [1, 2, 3, 4].map((fill) => {
    const sha256 = stored(new Uint8Array(100 * KIB).fill(fill));
    offerPackage(sha256, { isPinned: fill === 2 });
    storeSource(sha256, new Uint8Array(KIB));
    utimesSync(join(machine.home, "registry/offered", sha256), fill, fill);
    return sha256;
  }) as [string, string, string, string];
  const trimmedTo = async (keep: string) => {
    machine.write("home/node.toml", `[node]\nid = "pi"\n[registry]\nkeep = "${keep}"\n`);
    return (await trimOffered(new Set([needed]))).sort();
  };
  expect(await trimmedTo("2GiB")).toEqual([needed, pinned, old, young].sort());
  expect(await trimmedTo("150KiB")).toEqual([needed, pinned, young].sort());
  expect([isOffered(old), await Bun.file(storedSourceFile(old)).exists()]).toEqual([false, false]);
  expect(await trimmedTo("0")).toEqual([needed, pinned].sort());
  expect(await isStoredWhole(pinned)).toBe(true);
});
