import { expect, jest, test } from "bun:test";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { restoreBackup, writeBackup } from "../../backup/home/mod.ts";
import { AmbiguousName } from "../../base/mod.ts";
import { eachInHome, settled } from "../../base/testing/mod.ts";
import { home, initHome } from "../../host/home/mod.ts";
import { currentHistory, GRACE_MS, type HistorySource } from "./fetch_history.ts";
import { authorPath } from "../core/mod.ts";
import { TestAuthor } from "../core/testing/test_author.ts";
import { findService, type SourcesOf } from "./find_author.ts";
import { ownSigner, signRecord } from "./own_signer.ts";
import { registrySettings } from "./registry_settings.ts";
import { searchServices } from "../search_services.ts";
import { storedAuthorities, storedHistory, storeHistory } from "./stored_histories.ts";
import { distrustAuthor, trustAuthor, trustedAuthors } from "./trusted_authors.ts";

let folder: string;
eachInHome((path) => folder = path);

const alice = TestAuthor.named("alice").release("exchange", { methods: ["price"], description: "Kurse für Bäcker" });
const bob = TestAuthor.named("bob").release("exchange").release("price").release("prices");
const code = (code: string) => expect.objectContaining({ code });

function mirror(...authors: { authority: string; bytes: Uint8Array }[]): HistorySource {
  const history = (authority: string) => Promise.resolve(authors.find((one) => one.authority === authority)?.bytes);
  return { name: "m", kind: "mirror", history };
}

function at(...sources: HistorySource[]): SourcesOf {
  return () => Promise.resolve(sources);
}

function damaged({ authority, text }: TestAuthor): { authority: string; bytes: Uint8Array } {
  return { authority, bytes: Buffer.from(text.replace(/0\.1\.0(?!.*0\.1\.0)/s, "6.6.6")) };
}

async function trust(authors: Record<string, TestAuthor>): Promise<void> {
  for (const [name, { authority }] of Object.entries(authors)) await trustAuthor({ name, authority, mirrors: [] });
}

function configure(table: string): void {
  mkdirSync(home(), { recursive: true, mode: 0o700 });
  writeFileSync(join(home(), "node.toml"), `[node]\nid = "a"\n[registry]\n${table}\n`);
}

async function found(
  query: string,
  sourcesOf: SourcesOf,
  limit = 30,
  untrustedAuthors: string[] = [],
): Promise<string[]> {
  const { hits } = await searchServices(query, limit, sourcesOf, untrustedAuthors);
  return hits.map(({ author, release }) => `${author}/${release.service} ${release.release}`);
}

test("a history is stored when it is seen, and a shorter one is refused from then on", async () => {
  await currentHistory(alice.authority, [mirror(alice.alive())]);
  expect(storedAuthorities()).toEqual([alice.authority]);
  await expect(currentHistory(alice.authority, [mirror(alice)])).rejects.toThrow("rollback");
  expect(storedHistory(alice.authority)!.lines).toHaveLength(3);
});

test("a source that throws is named, and the next one serves", async () => {
  const broken: HistorySource = {
    name: "broken",
    kind: "mirror",
    history: () => Promise.reject(new Error("no route")),
  };
  const { warnings } = await currentHistory(alice.authority, [broken, mirror(alice)]);
  expect(warnings).toEqual(["broken did not answer: no route"]);
});

test("a silent peer is given up once another source is good, but not for a damaged one", async () => {
  const silent: HistorySource = {
    name: "node gone",
    kind: "peer",
    history: (_, signal) => new Promise((resolve) => signal.addEventListener("abort", () => resolve(undefined))),
  };
  const late = Promise.withResolvers<Uint8Array>();
  const slow: HistorySource = { name: "node slow", kind: "peer", history: () => late.promise };
  jest.useFakeTimers();
  const first = currentHistory(alice.authority, [silent, mirror(alice)]);
  const second = currentHistory(bob.authority, [slow, mirror(damaged(bob))]);
  await settled();
  jest.advanceTimersByTime(GRACE_MS.peer);
  await settled();
  jest.useRealTimers();
  late.resolve(bob.bytes);
  expect((await first).reports[0]).toMatchObject({ state: "unreachable" });
  expect((await second).reports.map(({ state }) => state)).toEqual(["current", "damaged"]);
});

test("an author's own mirror may lag", async () => {
  const signer = await ownSigner();
  const first = storedHistory(signer.authority)!;
  await storeHistory(signRecord(first, { kind: "alive" }, signer));
  expect((await currentHistory(signer.authority, [mirror(first)])).warnings).toEqual(["m lags: it has 1 of 2 lines"]);
});

test("a slower writer puts neither a shorter history nor a fork over the stored one", async () => {
  await storeHistory(alice.alive().history);
  expect((await storeHistory(alice.history)).lines).toHaveLength(3);
  await expect(storeHistory(alice.release("other").history)).rejects.toThrow("fork of the stored one from line 3");
});

test("a damaged stored history is an error that names its file", async () => {
  await storeHistory(alice.alive().history);
  const path = join(home(), "registry", authorPath(alice.authority));
  writeFileSync(path, readFileSync(path, "utf8").replace("price", "prize"));
  await expect(currentHistory(alice.authority, [mirror(alice)])).rejects.toThrow(`${path}: line 3: wrong hash`);
});

test("[registry] is read in the usual spellings, and a wrong value names its line", () => {
  const relaying = { relayBytesPerSecond: 256 * 1024, relayHostsMax: 32 };
  expect(registrySettings()).toEqual({ ...relaying, maxAgeMs: Infinity, minAgeMs: 0, keepBytes: 2 ** 31 });
  configure('max_age = "30 days"\nmin_age = "1H"\nkeep = "1.5gb"');
  expect(registrySettings()).toEqual({
    ...relaying,
    maxAgeMs: 2_592_000_000,
    minAgeMs: 3_600_000,
    keepBytes: 1.5 * 2 ** 30,
  });
  configure('max_age = false\nmin_age = "0d"\nkeep = 0');
  expect(registrySettings()).toEqual({ ...relaying, maxAgeMs: Infinity, minAgeMs: 0, keepBytes: 0 });
  configure("max_age = 30");
  expect(registrySettings).toThrow('node.toml:4: [registry] max_age: expected a duration such as "30d"');
  configure('maxage = "30d"');
  expect(registrySettings).toThrow("Did you mean max_age");
});

test("a name is looked up among trusted authors only", async () => {
  const sources = at(mirror(alice, bob));
  await storeHistory(bob.history);
  await trust({ alice });
  expect(await findService("Exchange", sources)).toMatchObject({ service: "exchange", author: { name: "alice" } });
  for (const text of ["price", "bob/price", `${bob.authority}/price`]) {
    await expect(findService(text, sources)).rejects.toThrow(code("PERMISSION_DENIED"));
    await expect(findService(text, sources)).rejects.toThrow("cell registry trust ");
  }
  const untrustedAuthors = () => Promise.resolve([bob.authority]);
  await expect(findService("price", sources, untrustedAuthors)).rejects.toThrow(`trust NAME ${bob.authority}`);
  await expect(findService("alice/exchang", sources)).rejects.toThrow(code("NOT_FOUND"));
});

test("two trusted authors with one name are both written out, even if a mirror hides or damages one", async () => {
  await trust({ alice, bob });
  for (const source of [mirror(alice, bob), mirror(bob), mirror(damaged(alice), bob)]) {
    const finding = findService("exchange", at(source));
    await expect(finding).rejects.toThrow(AmbiguousName);
    await expect(finding).rejects.toThrow(`alice/exchange  ${alice.authority}\n  bob/exchange  ${bob.authority}`);
  }
  expect((await findService("Bob/exchange", at(mirror(bob)))).author.name).toBe("bob");
});

test("damage is reported as damage, not as an unknown author", async () => {
  await trust({ alice });
  await expect(findService("exchange", at(mirror(damaged(alice))))).rejects.toThrow(
    "m is damaged: line 2: wrong signature",
  );
});

test("a trusted name keeps its key; mirrors add up; removal keeps the history", async () => {
  const { authority } = alice;
  await Promise.all(["a", "b", "a"].map((one) => trustAuthor({ name: "alice", authority, mirrors: [one] })));
  await expect(trust({ alice: bob })).rejects.toThrow(code("ALREADY_EXISTS"));
  await trust({ acme: alice });
  await distrustAuthor("acme", ["a"]);
  expect(trustedAuthors()).toEqual([{ name: "acme", authority, mirrors: ["b"] }]);
  await storeHistory(alice.history);
  await distrustAuthor("acme", []);
  expect([trustedAuthors(), storedAuthorities()]).toEqual([[], [authority]]);
  writeFileSync(join(home(), "registry", "trusted.json"), '[{"name": "x"}]');
  expect(trustedAuthors).toThrow("trusted.json: expected a key");
});

test("a backup has the trusted authors and their histories", async () => {
  initHome({ nodeId: "a" });
  await trust({ alice });
  await storeHistory(alice.history);
  await writeBackup(join(folder, "backup"));
  rmSync(home(), { recursive: true });
  await restoreBackup(join(folder, "backup"));
  expect([trustedAuthors().length, storedHistory(alice.authority)?.lines.length]).toEqual([1, 2]);
});

test("a search puts names before methods and untrusted authors last, and stores only trusted authors", async () => {
  const sources = at(mirror(alice, bob));
  await trust({ alice });
  expect(await found("price", sources, 30, [bob.authority])).toEqual([
    "alice/exchange 1",
    "undefined/price 1",
    "undefined/prices 1",
  ]);
  expect(storedAuthorities()).toEqual([alice.authority]);
  await trust({ bob });
  expect(await found("PRICE", sources)).toEqual(["bob/price 1", "bob/prices 1", "alice/exchange 1"]);
  expect(await found("price", sources, 1)).toEqual(["bob/price 1"]);
  expect(await found(" BA\u0308CKER alice", sources)).toEqual(["alice/exchange 1"]);
  expect(await found("bob exch", at(mirror(alice, bob.release("exchange").withdraw("price", 1))))).toEqual([
    "bob/exchange 2",
  ]);
  expect(await found("bob price", at())).toEqual(["bob/prices 1"]);
});

test("a large search checks every author that it lists, and stores nothing", async () => {
  const padding = { description: "x".repeat(60_000) };
  const big = alice.release("a", padding);
  const forger = bob.release("b", padding);
  await trust({ alice, bob });
  const { hits, failures } = await searchServices("price", 1, at(mirror(big, damaged(forger))), []);
  expect(hits.map(({ author }) => author)).toEqual(["alice"]);
  expect(failures.map(({ message }) => message)).toEqual([expect.stringContaining("bob: m is damaged: line 5")]);
  expect(storedAuthorities()).toEqual([]);
});
