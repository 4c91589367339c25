import { expect, test } from "bun:test";
import { CellError, seededRandom } from "../../base/mod.ts";
import { soakSize } from "../../base/testing/mod.ts";
import { compareSchemas, finishSchema, type Method, type Schema } from "../../schema/mod.ts";
import type { History } from "./author_history.ts";
import type { HistoryLine } from "./history_line.ts";
import type { ReleaseDependency } from "./registry_record.ts";
import {
  type LockedRelease,
  type ReleaseCatalog,
  RESOLVED_MAX,
  type ResolveOptions,
  resolveReleases,
  type Want,
} from "./resolve_releases.ts";
import { START_MS, TestAuthor } from "./testing/test_author.ts";

const ALICE = `ed25519:${"a".repeat(64)}`;
const BOB = `ed25519:${"b".repeat(64)}`;
const schemas = new Map<string, Schema>();

/** A schema with one method for each letter: "ab" accepts the callers of "a". */
function schemaOf(letters: string): Schema {
  const method: Omit<Method, "gene"> = { params: [], result: { kind: "string" } };
  const methods = Object.fromEntries([...letters].map((name) => [name, method]));
  const schema = finishSchema({ name: "any", methods, types: {} });
  schemas.set(schema.species, schema);
  return schema;
}

function need(service: string, letters?: string, authority = ALICE, mirrors: string[] = []): ReleaseDependency {
  return { name: service, service, authority, mirrors, ...(letters && { species: schemaOf(letters).species }) };
}

/** Histories without signatures: resolution reads only their records. Line N is dated N seconds after 1970. */
class Shelf implements ReleaseCatalog {
  readonly asked: string[] = [];
  readonly #records = new Map<string, { kind: string; service: string; release: number }[]>();

  release(service: string, letters: string, dependencies: ReleaseDependency[] = [], authority = ALICE): this {
    const earlier = this.#records.get(authority)?.filter((one) => one.kind === "release" && one.service === service);
    const release = (earlier?.length ?? 0) + 1;
    const fields = { package: `${service}-${release}`, species: schemaOf(letters).species, dependencies };
    return this.#add(authority, { kind: "release", service, release, ...fields });
  }

  withdraw(service: string, release: number): this {
    return this.#add(ALICE, { kind: "withdraw", service, release, ...{ reason: "it loses money" } });
  }

  history(authority: string, _mirrors: readonly string[]): Promise<History> {
    this.asked.push("history");
    const lines = this.#records.get(authority)?.map((record, index) => ({
      record: { ...record, time: new Date(1000 * (index + 1)).toISOString() },
    } as HistoryLine));
    if (lines === undefined) return Promise.reject(new CellError("UNAVAILABLE", "nobody has it"));
    return Promise.resolve({ authority, bytes: new Uint8Array(), lines });
  }

  schema({ species }: { species: string }): Promise<Schema> {
    this.asked.push("schema");
    return Promise.resolve(schemas.get(species)!);
  }

  async chosen(wants: Want[], options: Partial<ResolveOptions> = {}): Promise<string[]> {
    return (await resolveReleases(wants, this, { nowMs: 0, ...options })).releases.map((one) => one.package);
  }

  #add(authority: string, record: { kind: string; service: string; release: number }): this {
    this.#records.set(authority, [...this.#records.get(authority) ?? [], record]);
    return this;
  }
}

function lock(service: string, release: number): LockedRelease {
  return { service, authority: ALICE, release, package: `${service}-${release}` };
}

test("a name alone gets the newest release and its dependencies, and no schema is fetched", async () => {
  const shelf = new Shelf().release("ledger", "a").release("shop", "a").release("shop", "b", [need("ledger", "a")]);
  expect(await shelf.chosen([need("shop")])).toEqual(["shop-2", "ledger-1"]);
  expect(shelf.asked).toEqual(["history"]);
});

test("a caller gets the newest release that accepts what it was compiled against", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "ab").release("ledger", "b");
  expect(await shelf.chosen([need("ledger", "a")])).toEqual(["ledger-2"]);
  expect(await shelf.chosen([{ ...need("ledger"), schema: schemaOf("b") }])).toEqual(["ledger-3"]);
  await expect(shelf.chosen([{ ...need("ledger"), schema: schemaOf("c") }])).rejects.toThrow("no release accepts");
});

test("callers share one release if one accepts all, else each species gets its own", async () => {
  const wants = [need("ledger", "a"), need("ledger", "b")];
  const shared = new Shelf().release("ledger", "a").release("ledger", "ab").release("ledger", "b");
  expect(await shared.chosen(wants)).toEqual(["ledger-2"]);
  const apart = new Shelf().release("ledger", "a").release("ledger", "a").release("ledger", "b");
  expect(await apart.chosen(wants)).toEqual(["ledger-2", "ledger-3"]);
});

test("services of one name and two authors are two services", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "a", [], BOB);
  const { roots } = await resolveReleases([need("ledger"), need("ledger", "a", BOB)], shelf, { nowMs: 0 });
  expect(roots.map((one) => one.authority)).toEqual([ALICE, BOB]);
});

test("a cycle ends, and does not hold its root back", async () => {
  const shelf = new Shelf().release("ping", "a").release("pong", "a", [need("ping", "a")]);
  expect(await shelf.release("ping", "ab", [need("pong", "a")]).chosen([need("ping")])).toEqual(["ping-2", "pong-1"]);
  shelf.release("ping", "c", [need("pong", "a")]);
  expect(await shelf.chosen([need("ping")])).toEqual(["ping-3", "pong-1", "ping-2"]);
});

test("the lock wins over newer releases, but not for a caller that it does not accept", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "ab");
  const locked = [lock("ledger", 1)];
  expect(await shelf.chosen([need("ledger")], { locked })).toEqual(["ledger-1"]);
  expect(await shelf.chosen([need("ledger", "a"), need("ledger", "ab")], { locked })).toEqual(["ledger-1", "ledger-2"]);
});

test("a lock that the history denies is an error", async () => {
  const shelf = new Shelf().release("ledger", "a");
  await expect(shelf.chosen([need("ledger")], { locked: [lock("ledger", 2)] })).rejects.toThrow("no such release");
  const locked = [{ ...lock("ledger", 1), package: "other" }];
  await expect(shelf.chosen([need("ledger")], { locked })).rejects.toThrow("history has package ledger-1");
});

test("only a lock gets a withdrawn release, with a warning", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "a").withdraw("ledger", 2);
  expect(await shelf.chosen([need("ledger")])).toEqual(["ledger-1"]);
  const { notes } = await resolveReleases([need("ledger")], shelf, { nowMs: 0, locked: [lock("ledger", 2)] });
  expect(notes).toEqual(["ledger 2 of ed25519:aaaaaaaa... is locked, but its author has withdrawn it: it loses money"]);
  await expect(shelf.withdraw("ledger", 1).chosen([need("ledger")])).rejects.toThrow("withdrawn every release");
});

test("min_age holds back fresh releases and says so, but not locked ones", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "b");
  const terms = { nowMs: 6500, minAgeMs: 5000 };
  const { roots, notes } = await resolveReleases([need("ledger")], shelf, terms);
  expect([roots[0]!.release, notes]).toEqual([1, [expect.stringContaining("ledger 2 of")]]);
  expect(await shelf.chosen([need("ledger")], { ...terms, nowMs: 7000 })).toEqual(["ledger-2"]);
  expect(await shelf.chosen([need("ledger")], { ...terms, locked: [lock("ledger", 2)] })).toEqual(["ledger-2"]);
  await expect(shelf.chosen([need("ledger")], { ...terms, nowMs: 0 })).rejects.toThrow(
    "younger than [registry] min_age",
  );
});

test("a release that is dated back is as young as the lines before it", async () => {
  const nowMs = START_MS + 100_000;
  const { history } = TestAuthor.named("alice").release("ledger").alive(nowMs + 1e9).release("ledger").alive(
    nowMs - 1000,
  )
    .release("ledger", {}, START_MS);
  const catalog = { history: () => Promise.resolve(history), schema: () => Promise.reject(new Error("not needed")) };
  const { roots } = await resolveReleases([need("ledger", "", history.authority)], catalog, { nowMs, minAgeMs: 5000 });
  expect(roots[0]!.release).toBe(2);
});

test("a missing dependency matters only if its caller is chosen in the end", async () => {
  const shelf = new Shelf().release("ledger", "a").release("ledger", "ab").release("ledger", "b", [
    need("gone", "a", BOB),
  ])
    .release("shop", "a", [need("ledger", "a")]);
  expect(await shelf.chosen([need("ledger", "b"), need("shop")])).toEqual(["ledger-2", "shop-1"]);
  await expect(shelf.chosen([need("ledger")])).rejects.toThrow("nobody has it");
  await expect(shelf.chosen([need("leder")])).rejects.toThrow(/no service leder.*ledger/);
});

test("an author is asked for again when a later caller knows a mirror that has it", async () => {
  const shelf = new Shelf().release("ledger", "a", [], BOB).release("shop", "a", [need("ledger", "a", BOB, ["good"])]);
  const catalog: ReleaseCatalog = {
    history: (authority, mirrors) => shelf.history(authority === BOB && !mirrors.includes("good") ? "" : authority, []),
    schema: (release) => shelf.schema(release),
  };
  const { releases } = await resolveReleases([need("ledger", "a", BOB, ["dead"]), need("shop")], catalog, { nowMs: 0 });
  expect(releases.map((one) => one.package)).toEqual(["ledger-1", "shop-1"]);
});

test("dependencies without end stop at the limit", async () => {
  const wide = (service: string) => Array.from({ length: 200 }, (_, index) => need(`${service}-${index}`));
  const shelf = new Shelf().release("s", "a", wide("s"));
  for (const { service } of wide("s").slice(0, 6)) shelf.release(service, "a", wide(service));
  await expect(shelf.chosen([need("s")])).rejects.toThrow(`the limit is ${RESOLVED_MAX} services`);
});

test("in random graphs every caller gets a release that accepts it, and with the lock nothing else is chosen", async () => {
  const letters = ["a", "b", "ab", "bc", "abc"];
  for (let seed = 1; seed <= soakSize(40, 2000); seed++) {
    const random = seededRandom(seed);
    const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!;
    const plan = ["p", "q", "r", "s"].flatMap((service) => [1, 2, 3].map(() => [service, pick(letters)] as const));
    const shelf = new Shelf();
    for (const [service, own] of plan) shelf.release(service, own, [need(...pick(plan)), need(...pick(plan))]);
    const { chosen, releases } = await resolveReleases([need("p")], shelf, { nowMs: 0 });
    for (const want of releases.flatMap((release) => release.dependencies)) {
      const changes = compareSchemas(schemas.get(want.species!)!, schemas.get(chosen.get(want)!.species)!);
      expect(changes.filter((change) => !change.compatible), `seed ${seed}`).toEqual([]);
    }
    const species = releases.map((one) => `${one.service} ${one.species}`);
    expect(new Set(species).size, `seed ${seed}: a species runs once`).toBe(species.length);
    const again = await shelf.chosen([need("p")], { locked: releases });
    expect(releases.map((one) => one.package), `seed ${seed}`).toEqual(expect.arrayContaining(again));
  }
});
