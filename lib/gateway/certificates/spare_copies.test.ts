import { expect, test } from "bun:test";
import { CellError, DAY, MINUTE, SECOND } from "../../base/mod.ts";
import { readCertificate } from "./certificate.ts";
import { RecordStore } from "./record_store.ts";
import { answerSpares, dropSpares, forgetExpired, SpareCopies, type SparePeer, spareVersions } from "./spare_copies.ts";
import { issue } from "./testing/test_issuer.ts";

const HOST = "shop.example.com";
const CA = "https://ca.test/";
const CERTIFICATE = readCertificate(HOST, await issue(HOST));

/** Nodes that are not public, under a virtual clock. */
class Boards {
  nowMs = Date.now();
  hasRecoveryKey = false;
  isDiskFull = false;
  silent: string[] = [];
  readonly stores = new Map<string, RecordStore>();

  constructor(public traits: Record<string, Partial<SparePeer>>) {}

  storeOf(id: string): RecordStore {
    const write = (): Promise<void> => this.isDiskFull ? Promise.reject(new Error("no space")) : Promise.resolve();
    const files = { readAll: () => [], write, remove: () => {} };
    return this.stores.getOrInsertComputed(id, () => new RecordStore(files, () => {}, () => this.nowMs));
  }

  publicNode(id: string): SpareCopies {
    return new SpareCopies(this.storeOf(id), {
      peers: () => Object.keys(this.traits).map((one) => this.#peer(one)),
      hasRecoveryKey: () => this.hasRecoveryKey,
      wallMs: () => this.nowMs,
      steadyMs: () => this.nowMs,
      log: () => {},
    });
  }

  /** Starts the public node vps with one certificate, and lets it work. */
  async startVps(): Promise<SpareCopies> {
    await this.storeOf("vps").put("issued", HOST, CA, CERTIFICATE, this.nowMs);
    const spares = this.publicNode("vps");
    await spares.work();
    return spares;
  }

  get keepers(): string[] {
    return Object.keys(this.traits).filter((id) => this.storeOf(id).byKey.size > 0);
  }

  #peer(id: string): SparePeer {
    const agent: SparePeer["agent"] = () => {
      if (this.silent.includes(id)) throw new CellError("UNAVAILABLE", "no answer");
      return {
        spareCertificateVersions: () => Promise.resolve(spareVersions(this.storeOf(id), this.nowMs)),
        dropSpareCertificates: () => dropSpares(this.storeOf(id)).then(() => true),
        exchangeSpareCertificates: (records, wanted) => answerSpares(this.storeOf(id), records, wanted),
      };
    };
    const usual = { isLive: true, isAuthority: false, isLaptop: false, obstacle: undefined };
    return { id, name: id, agent, ...usual, ...this.traits[id] };
  }
}

test.each<[string, Boards["traits"], boolean, string[]]>([
  ["nobody, if no machine could join", { a: {}, b: {} }, false, []],
  ["only the authorities", { a: {}, b: { isAuthority: true }, c: { isAuthority: true } }, true, ["b", "c"]],
  ["two nodes, with a recovery key", { a: { isLaptop: true }, b: {}, c: {}, d: {} }, true, ["b", "c"]],
  ["no further node during an outage", { a: { isLive: false }, b: {}, c: {} }, true, ["b"]],
  ["no node with an obstacle", { a: { obstacle: "is old" }, b: {}, c: {} }, true, ["b", "c"]],
])("the copies go to %s", async (_title, traits, hasRecoveryKey, keepers) => {
  const boards = Object.assign(new Boards(traits), { hasRecoveryKey });
  const spares = await boards.startVps();
  expect(boards.keepers).toEqual(keepers);
  expect(spares.findings()).toEqual([]);
});

test("a new public node orders nothing until it has the copies, also those of a node that is no keeper now", async () => {
  const boards = Object.assign(new Boards({ a: {}, b: {}, c: {} }), { hasRecoveryKey: true });
  await boards.startVps();
  boards.traits["c"] = { isAuthority: true };
  boards.silent = ["a", "b"];
  const spares = boards.publicNode("new");
  await spares.work();
  expect(spares.areAwaited).toBe(true);
  boards.silent = [];
  boards.nowMs += 3 * SECOND;
  await spares.work();
  expect(spares.areAwaited).toBe(false);
  expect(boards.storeOf("new").get("issued", HOST, CA)?.value).toEqual(CERTIFICATE);
});

test("a node that never answers holds the orders back for 20 s", () => {
  const boards = Object.assign(new Boards({ a: {} }), { silent: ["a"] });
  const spares = boards.publicNode("new");
  expect(spares.areAwaited).toBe(true);
  boards.nowMs += 20 * SECOND;
  expect(spares.areAwaited).toBe(false);
});

test("a keeper gets each change at once, also a removal, and no challenge", async () => {
  const boards = new Boards({ a: { isAuthority: true } });
  const spares = await boards.startVps();
  await boards.storeOf("vps").put("challenge", HOST, "vps", "token", boards.nowMs);
  for (const own of [CERTIFICATE, null]) {
    await boards.storeOf("vps").put("own", HOST, "", own, boards.nowMs);
    await spares.work();
    expect(boards.storeOf("a").get("own", HOST)?.value).toEqual(own);
  }
  expect(boards.storeOf("a").all("challenge")).toEqual([]);
});

test("a keeper that has lost its files is refilled, but not with an expired certificate", async () => {
  const boards = new Boards({ a: { isAuthority: true } });
  const spares = await boards.startVps();
  boards.stores.delete("a");
  boards.nowMs += MINUTE;
  await spares.work();
  expect(boards.keepers).toEqual(["a"]);
  boards.nowMs += 91 * DAY;
  forgetExpired(boards.storeOf("a"), boards.nowMs);
  await spares.work();
  expect(boards.keepers).toEqual([]);
});

test("the keepers are named if none of them has a copy", async () => {
  const boards = new Boards({ a: { isAuthority: true, obstacle: "needs Cell 0.5.0" }, b: { isAuthority: true } });
  boards.silent = ["b"];
  expect((await boards.startVps()).findings().map(({ text }) => text))
    .toEqual(["no node keeps a spare copy of the certificates: a needs Cell 0.5.0; b fails: no answer"]);
});

test("a former keeper drops its copies, but only after a present one has them", async () => {
  const boards = Object.assign(new Boards({ a: {}, b: {}, c: {} }), { hasRecoveryKey: true });
  const spares = await boards.startVps();
  boards.traits["c"] = { isAuthority: true };
  boards.silent = ["c"];
  boards.nowMs += MINUTE;
  await spares.work();
  expect(boards.keepers).toEqual(["a", "b"]);
  boards.silent = [];
  boards.nowMs += MINUTE;
  await spares.work();
  expect(boards.keepers).toEqual(["c"]);
});

test("a demoted authority drops its copies when it returns, after a new public node has stored them", async () => {
  const boards = new Boards({ a: { isAuthority: true } });
  await boards.startVps();
  boards.traits["a"] = { isLive: false };
  const spares = boards.publicNode("new");
  await spares.work();
  boards.traits["a"] = {};
  boards.isDiskFull = true;
  await spares.work();
  expect(boards.keepers).toEqual(["a"]);
  boards.isDiskFull = false;
  await boards.storeOf("new").flush();
  await spares.work();
  expect([boards.keepers, boards.storeOf("new").get("issued", HOST, CA)?.value]).toEqual([[], CERTIFICATE]);
});
