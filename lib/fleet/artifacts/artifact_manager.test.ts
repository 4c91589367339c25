import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY } from "../../base/mod.ts";
import { SECRETS_MAX } from "./secret_envelope_list.ts";
import { rankSources } from "./source_ranking.ts";
import type { ArtifactSet, SettingsChange } from "./mod.ts";
import { EnvelopeStore } from "./secret_envelope_store.ts";
import { InMemoryCluster, type InMemoryNode } from "./testing/in_memory_cluster.ts";

let cluster: InMemoryCluster;
let ann: InMemoryNode, bob: InMemoryNode, cid: InMemoryNode;

beforeEach(() => {
  cluster = new InMemoryCluster();
  ann = cluster.join("ann");
  bob = cluster.join("bob");
  cid = cluster.join("cid");
});
afterEach(() => cluster[Symbol.dispose]());

/** The next release, as its writer makes it before the record. */
async function write(
  node: InMemoryNode,
  before: ArtifactSet | undefined,
  change: Partial<SettingsChange> = {},
): Promise<ArtifactSet> {
  const settings = await node.manager.settings.seal({ service: "hello", before, readers: cluster.readers, ...change });
  const artifacts = { service: "hello", package: before?.package ?? node.build("code"), settings };
  await node.manager.spread(artifacts);
  return artifacts;
}

async function start(node: InMemoryNode, artifacts: ArtifactSet): Promise<object> {
  await node.manager.obtain(artifacts);
  return node.manager.settings.open("hello", artifacts.settings!);
}

const secret = (name: string, value?: string) => ({ secrets: [{ name, value }] });
const sourcesOf = (artifacts: ArtifactSet) =>
  cluster.nodes.filter((node) => node.state === "up" && node.has(artifacts.package));

describe("packages", () => {
  test("nodes fetch only the changes since the running release, or all if the sender lacks that release", async () => {
    const first = await write(ann, undefined);
    await cluster.publish(first);
    await ann.manager.spread({ service: "hello", package: ann.build("second") });
    expect(ann.basesSent).toEqual([undefined, undefined, first.package, first.package]);
    ann.packages.delete(first.package);
    const third = { service: "hello", package: ann.build("third") };
    await ann.manager.spread(third);
    expect(ann.basesSent.slice(4)).toEqual([undefined, undefined]);
    expect(sourcesOf(third)).toHaveLength(3);
  });

  test("three of six nodes hold a package before its record is written, and the others fetch it", async () => {
    for (const name of ["dan", "eve", "fay"]) cluster.join(name);
    const artifacts = await write(ann, undefined);
    expect(sourcesOf(artifacts)).toHaveLength(3);
    ann.state = "dead";
    for (const node of cluster.nodes.slice(1)) await node.manager.obtain(artifacts);
    expect(sourcesOf(artifacts)).toHaveLength(5);
  });

  test("a node that is full or silent is passed over, and named", async () => {
    cluster.join("dan");
    bob.isFull = true;
    cid.state = "silent";
    const { sources, refusals } = await ann.manager.spread({ service: "hello", package: ann.build("code") });
    expect(sources).toEqual(["ann", "dan"]);
    expect(refusals.map(({ node, reason }) => `${node}: ${reason}`).sort())
      .toEqual(["bob: the disk is full", "cid: it does not answer"]);
  });

  test("lost sources are replaced, one after the other", async () => {
    for (const name of ["dan", "eve", "fay", "gus"]) cluster.join(name);
    const artifacts = await write(ann, undefined);
    for (let lost = 0; lost < 4; lost++) {
      sourcesOf(artifacts)[0]!.state = "dead";
      await cluster.publish(artifacts);
      expect(sourcesOf(artifacts).length).toBeGreaterThanOrEqual(3);
    }
  });

  test("a node that does not obey a service's writer is no source, and the next one steps in", async () => {
    cluster.join("dan");
    const artifacts = { service: "hello", package: ann.build("code") };
    const [first] = rankSources(artifacts.package, cluster.readers).filter(({ name }) => name !== "ann");
    const unwilling = cluster.nodes.find(({ name }) => name === first!.name)!;
    unwilling.isObeying = false;
    await cluster.publish(artifacts);
    expect(sourcesOf(artifacts)).toEqual(cluster.nodes.filter((node) => node !== unwilling));
  });

  test("a package that was deployed by hand is not served", async () => {
    const artifacts = { service: "hello", package: ann.build("by hand") };
    await expect(bob.manager.hold(artifacts)).rejects.toThrow("no node that answers has a copy");
    await cluster.publish(artifacts);
    expect(sourcesOf(artifacts)).toHaveLength(3);
  });

  test("a damaged copy is replaced from the node whose copy is right", async () => {
    const artifacts = await write(ann, undefined);
    for (const node of [ann, bob]) node.packages.set(artifacts.package, new Uint8Array(3));
    await ann.manager.obtain(artifacts);
    expect(await ann.isWhole(artifacts.package)).toBe(true);
  });

  test("a stored package that is trusted is not read, and a missing one is fetched", async () => {
    const artifacts = await write(ann, undefined);
    bob.packages.set(artifacts.package, new Uint8Array(3));
    await bob.manager.obtain(artifacts, { trustsStored: true });
    expect(await bob.isWhole(artifacts.package)).toBe(false);
    bob.packages.delete(artifacts.package);
    await bob.manager.obtain(artifacts, { trustsStored: true });
    expect(await bob.isWhole(artifacts.package)).toBe(true);
  });

  test("a package that nobody has is an error that names the silent nodes", async () => {
    bob.state = "silent";
    await expect(ann.manager.obtain({ service: "hello", package: "ab".repeat(32) })).rejects
      .toThrow("fetching the package abababababab: no node that answers has a copy (bob: it does not answer)");
  });

  test("each node is the first source of about its share of the packages", () => {
    const firsts = Array.from(
      { length: 900 },
      (_, index) => rankSources(ann.build(`${index}`), cluster.readers)[0]!.name,
    );
    for (const names of Object.values(Object.groupBy(firsts, (name) => name))) {
      expect(names!.length).toBeWithin(240, 360);
    }
  });
});

describe("settings", () => {
  test("a secret wins over a variable, and no file has either in clear", async () => {
    const first = await write(ann, undefined, { env: { MODE: "a=b\nplain-value", DB: "plain-value" } });
    const artifacts = await write(bob, first, secret("DB", "hunter2-value"));
    expect(await start(cid, artifacts)).toEqual({ MODE: "a=b\nplain-value", DB: "hunter2-value" });
    for (const { folder } of cluster.nodes) {
      for (const name of readdirSync(folder)) {
        expect(readFileSync(join(folder, name), "latin1")).not.toContain("-value");
      }
    }
  });

  test("a change of a secret is merged only from settings that have it, or merging would never end", async () => {
    const before = await write(ann, undefined, secret("A", "1"));
    const other = await write(ann, before, secret("A", "2"));
    const { setAtMs } = (await ann.manager.settings.listedSecrets(other))[0]!;
    const merge = (name: string, atMs: number) =>
      write(ann, before, { merged: [{ name, atMs, settings: other.settings }] });
    expect(await start(bob, await merge("A", setAtMs))).toEqual({ A: "2" });
    await expect(merge("A", setAtMs + 1)).rejects.toThrow("Set the secret again");
    await expect(merge("B", setAtMs)).rejects.toThrow("Set the secret again");
  });

  test("a node outside of the conditions holds and changes settings, and cannot read them", async () => {
    cluster.allowed = ["bob"];
    const first = await write(ann, undefined, secret("A", "1"));
    const artifacts = await write(cid, first, secret("B", "2"));
    await cluster.publish(first, artifacts);
    expect(await start(bob, artifacts)).toEqual({ A: "1", B: "2" });
    await expect(start(cid, artifacts)).rejects.toThrow("the settings of hello are not sealed for this node yet");
    expect(() => ann.manager.settings.open("hello", artifacts.settings!)).toThrow("not sealed for this node");
  });

  test("a node that was off during the deploy reads from a source that cannot", async () => {
    cluster.allowed = ["ann", "cid"];
    cid.state = "dead";
    const artifacts = await write(ann, undefined, secret("A", "1"));
    ann.state = "dead";
    cid.state = "up";
    expect(await start(cid, artifacts)).toEqual({ A: "1" });
  });

  test("a node that joins gets the keys at once, and starts after all earlier readers are gone", async () => {
    const artifacts = await write(ann, undefined, secret("A", "1"));
    const dan = cluster.join("dan");
    await cluster.publish(artifacts);
    for (const node of [ann, bob, cid]) node.state = "dead";
    expect(dan.manager.settings.open("hello", artifacts.settings!)).toEqual({ A: "1" });
  });

  test("the envelopes of a removed service are not shared with the readers of its successor", async () => {
    cluster.allowed = ["ann"];
    const old = await write(ann, undefined, secret("A", "1"));
    cluster.allowed = undefined;
    await cluster.publish(await write(ann, undefined, secret("B", "2")));
    const id = new EnvelopeStore(ann.folder).list(old.settings!)!.secrets[0]!.envelope;
    expect(ann.manager.serveFile(id, bob.reader.id)).toEqual(new EnvelopeStore(ann.folder).read(id)!);
  });

  test("a later node gets the secrets of an old release only while that may come back by itself", async () => {
    const first = await write(ann, undefined, { env: { MODE: "old" }, ...secret("A", "old") });
    const second = await write(ann, first, { env: {}, ...secret("A", "new") });
    const dan = cluster.join("dan");
    await cluster.publish(first, second);
    await dan.manager.hold(first);
    const store = new EnvelopeStore(dan.folder);
    const { env, secrets } = store.list(first.settings!)!;
    expect([env!, secrets[0]!.envelope].map((id) => store.envelope(id)!.open(dan.key))).toEqual([
      "MODE=old",
      undefined,
    ]);
    await cluster.publish({ ...first, isFallback: true }, second);
    expect(await start(dan, first)).toEqual({ MODE: "old", A: "old" });
  });

  test("a first release takes over the settings of the release on its node, and waiting secrets win", async () => {
    const inheritFrom = await write(ann, await write(ann, undefined, secret("A", "1")), {
      env: { C: "3" },
      ...secret("B", "2"),
    });
    await ann.manager.settings.setWaiting("hello", [{ name: "B", value: "new" }]);
    expect(await start(cluster.join("dan"), await write(ann, undefined, { inheritFrom }))).toEqual({
      A: "1",
      B: "new",
      C: "3",
    });
  });

  test("other variables are no change of secrets", async () => {
    const first = await write(ann, undefined, { env: { A: "1" } });
    const second = await write(ann, first, secret("S", "2"));
    const third = await write(ann, second, { env: { A: "3" } });
    const changes = [first, second, third].map((artifacts, index, all) =>
      bob.manager.settings.changesSecrets(artifacts, all[index - 1])
    );
    expect(await Promise.all(changes)).toEqual([false, true, false]);
  });

  test("the same values again are the same settings, and none are no settings", async () => {
    const artifacts = await write(ann, await write(ann, undefined, { env: { A: "1", B: "2" } }), secret("S", "3"));
    expect(await write(bob, artifacts, { env: { B: "2", A: "1" }, ...secret("S", "3") })).toEqual(artifacts);
    expect((await write(bob, artifacts, { env: {}, ...secret("S") })).settings).toBeUndefined();
  });

  test("a rollback brings the old variables back, with today's secrets", async () => {
    const first = await write(ann, undefined, { env: { A: "old" }, ...secret("S", "leaked") });
    const second = await write(ann, first, { env: { A: "new" }, ...secret("S", "fresh") });
    expect(await start(bob, await write(cid, second, { envOf: first }))).toEqual({ A: "old", S: "fresh" });
  });

  test("the readers of a secret include one that another node has let in, until the value changes", async () => {
    cluster.allowed = ["bob"];
    const artifacts = await write(ann, await write(ann, undefined, secret("A", "1")), secret("B", "2"));
    const dan = cluster.join("dan");
    cluster.allowed = ["bob", "dan"];
    await cluster.publish(artifacts);
    dan.state = "dead";
    cluster.allowed = ["bob"];
    const secrets = await ann.manager.settings.secretsOf("hello", await write(ann, artifacts, secret("B", "3")));
    expect(secrets.map(({ name, readers }) => `${name}: ${readers.map(({ name }) => name)}`)).toEqual([
      "A: bob,dan",
      "B: bob",
    ]);
  });

  test("a secret that is set before the first deploy waits a week for it", async () => {
    cluster.allowed = ["bob"];
    await ann.manager.settings.setWaiting("hello", [{ name: "A", value: "1" }]);
    await ann.manager.settings.setWaiting("hello", [{ name: "B", value: "2" }]);
    const earlier = new Date(Date.now() - 6 * DAY);
    for (const name of readdirSync(ann.folder)) utimesSync(join(ann.folder, name), earlier, earlier);
    new EnvelopeStore(ann.folder).prune(new Set());
    expect(await start(bob, await write(ann, undefined, { env: { C: "3" } }))).toEqual({ A: "1", B: "2", C: "3" });
    utimesSync(join(ann.folder, "hello.waiting"), 0, 0);
    expect((await write(ann, undefined)).settings).toBeUndefined();
  });

  test("a secret that a first release has taken waits again only if that release has failed", async () => {
    await ann.manager.settings.setWaiting("hello", [{ name: "A", value: "1" }]);
    ann.manager.settings.takeWaiting("hello", "first");
    cluster.failedFirst = "first";
    expect(await start(bob, await write(ann, undefined))).toEqual({ A: "1" });
    cluster.failedFirst = undefined;
    expect((await write(ann, undefined)).settings).toBeUndefined();
  });

  test("waiting secrets keep their application as long as they wait", async () => {
    const { settings } = ann.manager;
    await settings.setWaiting("hello", [{ name: "A", value: "1" }]);
    settings.setWaitingApp("hello", "shop");
    await settings.setWaiting("hello", [{ name: "B", value: "2" }]);
    utimesSync(join(ann.folder, "hello.app"), 0, 0);
    new EnvelopeStore(ann.folder).prune(new Set());
    expect(settings.waitingApp("hello")).toBe("shop");
    settings.takeWaiting("hello", "first");
    expect(settings.waitingApp("hello")).toBeUndefined();
    await settings.setWaiting("hello", [{ name: "C", value: "3" }]);
    expect(settings.waitingApp("hello")).toBeUndefined();
  });

  test("an admin's waiting secret ends the application that a limited person has chosen", async () => {
    const { settings } = ann.manager;
    const state = () => [settings.waitingAuthors("hello"), settings.waitingApp("hello")];
    await settings.setWaiting("hello", [{ name: "A", value: "1" }], true);
    settings.setWaitingApp("hello", "shop");
    utimesSync(join(ann.folder, "hello.authors"), 0, 0);
    new EnvelopeStore(ann.folder).prune(new Set());
    expect(state()).toEqual(["limited", "shop"]);
    await settings.setWaiting("hello", [{ name: "B", value: "2" }]);
    expect(state()).toEqual(["mixed", undefined]);
    settings.dropWaiting("hello");
    await settings.setWaiting("hello", [{ name: "C", value: "3" }]);
    expect(state()).toEqual(["admins", undefined]);
  });

  test("retained secrets belong to one stage of one application, and never expire", async () => {
    const { retained } = ann.manager;
    await retained.set("shop", "db", "A", "1");
    await retained.set("shop/qa", "db--qa", "A", "2");
    for (const file of new Bun.Glob("*").scanSync(ann.folder)) utimesSync(join(ann.folder, file), 0, 0);
    new EnvelopeStore(ann.folder).prune(new Set());
    expect(["shop", "shop/qa", "blog"].map((app) => retained.of(app).get("A"))).toEqual(["1", "2", undefined]);
    retained.drop("qa", "blog");
    expect(retained.of("shop/qa").size).toBe(1);
    retained.drop("qa");
    expect(["shop", "shop/qa"].map((app) => retained.of(app).size)).toEqual([1, 0]);
  });

  test("a waiting secret does not come back after it was changed", async () => {
    await ann.manager.settings.setWaiting("hello", [{ name: "A", value: "old" }]);
    await write(ann, await write(ann, undefined), secret("A", "new"));
    expect(await ann.manager.settings.secretsOf("hello", undefined)).toEqual([]);
  });

  test("damaged files are fetched again, and settings do not open for another service", async () => {
    const artifacts = await write(ann, undefined, secret("A", "1"));
    for (const name of readdirSync(bob.folder)) writeFileSync(join(bob.folder, name), "torn");
    expect(await start(bob, artifacts)).toEqual({ A: "1" });
    expect(() => bob.manager.settings.open("other", artifacts.settings!)).toThrow("not sealed for this node");
    await expect(bob.manager.obtain({ ...artifacts, service: "other" })).rejects.toThrow("they are those of hello");
    expect(bob.manager.serveFile("../ann", "id-cid")).toHaveLength(0);
  });

  test("pruning spares the files of kept releases, and young ones", async () => {
    const first = await write(ann, undefined, secret("A", "1"));
    const second = await write(ann, first, secret("A", "2"));
    for (const name of readdirSync(ann.folder)) utimesSync(join(ann.folder, name), 0, 0);
    const young = await write(ann, undefined, secret("A", "3"));
    new EnvelopeStore(ann.folder).prune(new Set([second.settings!]));
    expect(readdirSync(ann.folder)).toHaveLength(4);
    expect([second, young].map(({ settings }) => ann.manager.settings.open("hello", settings!))).toEqual([{ A: "2" }, {
      A: "3",
    }]);
  });

  test("pruning spares the files of a release that runs here without a record", async () => {
    const { settings } = await write(ann, undefined, secret("A", "1"));
    for (const name of readdirSync(ann.folder)) utimesSync(join(ann.folder, name), 0, 0);
    ann.deployed.push(settings!);
    ann.manager.prune();
    expect(ann.manager.settings.open("hello", settings!)).toEqual({ A: "1" });
  });

  test.each([
    ["1A", "hunter2", "is not a valid variable name"],
    ["CELL_FENCE", "hunter2", "belong to cell itself"],
    ["A".repeat(129), "hunter2", "expected at most 128"],
    ["A", "hunter2\0", "cannot hold a NUL"],
    ["A", "hunter2".repeat(20_000), "131072 at most"],
  ])("a wrong secret is refused without its value: %#", async (name, value, message) => {
    const error = await write(ann, undefined, secret(name, value)).catch((error) => error);
    expect(error.message).toContain(message);
    expect(error.message).not.toContain("hunter2");
  });

  test("an unknown secret is refused with a near name", async () => {
    const artifacts = await write(ann, undefined, secret("DB_PASSWORD", "1"));
    await expect(write(bob, artifacts, secret("DB_PASWORD"))).rejects.toThrow(/no secret "DB_PASWORD".*DB_PASSWORD/);
  });

  test("secrets are bounded in size and in number", async () => {
    const large = "x".repeat(100_000);
    const two = await write(ann, await write(ann, undefined, secret("A", large)), secret("B", large));
    await expect(write(ann, two, secret("C", large))).rejects.toThrow("expected at most 262144");
    const store = new EnvelopeStore(ann.folder);
    const list = store.list(two.settings!)!;
    const secrets = Array.from({ length: SECRETS_MAX }, (_, index) => ({ ...list.secrets[0]!, name: `S${index}` }));
    const full = { ...two, settings: store.putList({ ...list, secrets }) };
    await expect(write(ann, full, secret("C", "1"))).rejects.toThrow("128 secrets already");
  });
});
