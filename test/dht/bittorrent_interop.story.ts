import { expect, test } from "bun:test";
import { createHash } from "node:crypto";
import type { EventEmitter } from "node:events";
import { promisify } from "node:util";
import { formatPublicKey, parsePublicKey } from "../../lib/base/mod.ts";
import type { DhtService } from "../../lib/dht/service/dht_service.ts";
import { listenOf, LoopbackNodes } from "../../lib/dht/testing/loopback_nodes.ts";
import { verifyRaw } from "../../lib/net/identity/key_pair.ts";
import { createKeyPair, signRaw } from "../../lib/net/identity/mod.ts";
import { until } from "../harness/mod.ts";

type Done<T> = (error: Error | null, result: T) => void;

/** What is used of npm's bittorrent-dht, which has no declarations. */
interface Foreign extends EventEmitter {
  readonly nodeId: Buffer;
  readonly nodes: { count(): number };
  listen(port: number, host: string, done: Done<void>): void;
  address(): { port: number };
  addNode(node: { host: string; port: number }): void;
  put(item: object, done: Done<Buffer>): void;
  get(hash: Buffer, options: object, done: Done<{ v: Uint8Array; seq?: number } | null>): void;
  announce(infoHash: Buffer, port: number, done: Done<void>): void;
  lookup(infoHash: Buffer, done: Done<number>): void;
  destroy(done: Done<void>): void;
}

const { default: ForeignNode } = await import("bittorrent-dht" as string) as {
  default: new (options: object) => Foreign;
};

const HOST = "127.0.0.1";
const EACH = 20;
const sha1 = (...parts: (string | Uint8Array)[]) =>
  parts.reduce((hash, part) => hash.update(part), createHash("sha1")).digest();
const text = (found: { v: Uint8Array } | null) => found && Buffer.from(found.v).toString();
const verify = (signature: Uint8Array, bytes: Uint8Array, key: Uint8Array) => verifyRaw(key, bytes, signature);

/** Without `bootstrap: false` it would dial the public routers. */
async function startForeign(entrance: number, port = 0): Promise<Foreign> {
  const node = new ForeignNode({ bootstrap: false, verify });
  await promisify(node.listen).call(node, port, HOST);
  node.addNode({ host: HOST, port: entrance });
  await until(() => node.nodes.count() > 0, "a foreign node to be answered");
  await promisify(node.lookup).call(node, node.nodeId);
  return node;
}

test("20 nodes of bittorrent-dht and 20 of ours are one network, also after each side has restarted", async () => {
  using ours = await LoopbackNodes.start(1);
  const theirs: Foreign[] = [];
  await using _stop = {
    [Symbol.asyncDispose]: async () => void await Promise.all(theirs.map((one) => promisify(one.destroy).call(one))),
  };
  const entrance = (node: Foreign) => [`${HOST}:${node.address().port}`];
  // Each node enters through one of the other kind.
  for (let index = 0; index < EACH; index++) {
    theirs.push(await startForeign(ours.all.at(-1)!.network.port));
    if (index < EACH - 1) await ours.add({ bootstrapNodes: entrance(theirs.at(-1)!) });
  }
  const foreignKey = createKeyPair();

  async function exchange(round: number, our: DhtService, their: Foreign): Promise<void> {
    const get = (hash: Buffer, salt?: Buffer) => promisify(their.get).call(their, hash, { salt, cache: false });
    const put = (item: object) => promisify(their.put).call(their, item);

    // On a busy machine a put goes on without the nodes that are slow.
    const { author, hash } = await until(async () => {
      const stored = await our.store({ key: "ours", value: `grüße ${round}` });
      return stored.copies === 20 ? stored : undefined;
    }, "20 copies");
    expect(hash).toBe(sha1(parsePublicKey(author!), sha1("ours")).toString("hex"));
    expect(text(await get(Buffer.from(hash, "hex"), sha1("ours")))).toBe(`grüße ${round}`);
    const immutable = await our.store({ value: `${round}`.repeat(996) });
    expect(text(await get(Buffer.from(immutable.hash, "hex")))).toBe(`${round}`.repeat(996));

    const sign = (bytes: Uint8Array) => signRaw(foreignKey, bytes);
    await put({
      k: Buffer.from(foreignKey.publicKey),
      salt: Buffer.from("foobar"),
      seq: round,
      v: `theirs ${round}`,
      sign,
    });
    expect(await our.get({ key: "foobar", plain_salt: true, author: formatPublicKey(foreignKey.publicKey) }))
      .toMatchObject({ value: `theirs ${round}`, seq: round });
    await put({ k: Buffer.from(foreignKey.publicKey), seq: round, v: `their unsalted ${round}`, sign });
    expect(await our.get({ key: "", plain_salt: true, author: formatPublicKey(foreignKey.publicKey) }))
      .toMatchObject({ value: `their unsalted ${round}` });
    await our.store({ key: "", plain_salt: true, value: `our unsalted ${round}` });
    expect(text(await get(sha1(parsePublicKey(author!))))).toBe(`our unsalted ${round}`);
    const theirHash = await put({ v: `plain ${round}` });
    expect(await our.get({ hash: theirHash.toString("hex") })).toMatchObject({ value: `plain ${round}` });

    await our.announce({ key: `swarm ${round}`, port: 1001 });
    await promisify(their.announce).call(their, sha1(`swarm ${round}`), 1002);
    expect(await our.providers({ key: `swarm ${round}` })).toEqual([`${HOST}:1001`, `${HOST}:1002`]);
    const ports = new Set<number>();
    their.on("peer", ({ port }: { port: number }) => ports.add(port));
    await promisify(their.lookup).call(their, sha1(`swarm ${round}`));
    expect(ports).toEqual(new Set([1001, 1002]));
  }

  await exchange(1, ours.all[3]!, theirs[7]!);
  const held = await Promise.all(ours.all.map(async (node) => (await node.stats()).items));
  expect(held.some((count) => count > 0)).toBe(true);

  // A restarted node has its port, another id and no items. Meanwhile the other side alone holds everything.
  const early = await ours.all[0]!.store({ key: "early", value: "still there" });
  for (const node of ours.all.splice(0)) {
    node.close();
    await ours.add({ port: node.network.port, bootstrapNodes: entrance(theirs[0]!) });
  }
  expect(await ours.all[5]!.get({ key: "early", author: early.author! })).toMatchObject({ value: "still there" });
  await exchange(2, ours.all[9]!, theirs[2]!);

  for (const [index, node] of [...theirs].entries()) {
    const { port } = node.address();
    await promisify(node.destroy).call(node);
    theirs[index] = await startForeign(Number(listenOf(ours.all[index]!).split(":")[1]), port);
  }
  await exchange(3, ours.all[12]!, theirs[15]!);
});
