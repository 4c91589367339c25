import { expect, test } from "bun:test";
import { DAY } from "../../base/mod.ts";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { markOpen, offerPackage, storeSource } from "../../package/mod.ts";
import { writePackage } from "../../package/store/write_package.ts";
import { sealOf, storeHistory } from "../../registry/authors/mod.ts";
import { TestAuthor } from "../../registry/core/testing/test_author.ts";
import { fetchWholeItem, openReleasesOf, type PeerSource, storedHistory } from "../../registry/mod.ts";
import { askSeeds, fetchOpenRelease } from "./follow_author.ts";
import { SeedCatalog } from "./seed_catalog.ts";
import { noteUsed, USED_MAX, usedServices } from "./used_services.ts";

eachInHome(() => {});

const open = { anyHost: false };
const alice = TestAuthor.named("alice");
const mallory = TestAuthor.named("mallory");
const keyOf = ({ authority }: TestAuthor) => authority.slice("ed25519:".length);

/** Stores a package that this node offers to its cluster. */
function stored(code: string): string {
  const files = new Map([["service.js", Buffer.from(code)], ["schema.json", Buffer.from("{}")]]);
  const empty = { defaultClass: false, origins: {}, remoteImports: {}, imports: {} };
  const sha256 =
    writePackage({ format: 1, service: "exchange", entry: "a.ts", species: "0123456789abcdef", ...empty }, files)
      .sha256;
  offerPackage(sha256);
  storeSource(sha256, Buffer.from(code));
  return sha256;
}

/** Stores a package that is known to be public. */
function offered(code: string): string {
  const sha256 = stored(code);
  markOpen(sha256);
  return sha256;
}

/** Returns the items that a seed serves. The seed has these histories, and wants each author's `exchange`. */
async function served(authors: readonly TestAuthor[], items: readonly string[]): Promise<string[]> {
  for (const { history } of authors) await storeHistory(history);
  const catalog = new SeedCatalog(() => {});
  catalog.update(authors.map(({ authority }) => ({ authority, service: "exchange" })));
  const seed: PeerSource = { name: "seed", open: (item) => catalog.serve(item) };
  const answers = await Promise.all(items.map((item) => fetchWholeItem(seed, item, 1e6, new AbortController().signal)));
  return items.filter((_, index) => answers[index] !== undefined);
}

test("a seed serves the open releases that it wants, and nothing else that the node has", async () => {
  const wanted = offered("1");
  const closed = offered("2");
  const unwanted = offered("3");
  const author = alice.release("exchange", { package: wanted, open, source: sealOf(Buffer.from("1")) })
    .release("exchange", { package: closed }).release("ledger", { package: unwanted, open });
  const itemsOf = (sha256: string) => ["manifests", "packages", "sources"].map((kind) => `${kind}/${sha256}`);
  const expected = [`authors/${keyOf(alice)}`, `heads/${keyOf(alice)}`, ...itemsOf(wanted)];
  const others = [
    "authors",
    `authors/${keyOf(mallory)}`,
    `heads/${keyOf(mallory)}`,
    ...[closed, unwanted].flatMap(itemsOf),
  ];
  expect(await served([author, mallory.release("exchange")], [...expected, ...others])).toEqual(expected);
});

test("after a withdrawal a seed serves the history, but not the package", async () => {
  const sha256 = offered("1");
  const author = alice.release("exchange", { package: sha256, open }).withdraw("exchange", 1);
  expect(await served([author], [`authors/${keyOf(alice)}`, `packages/${sha256}`])).toEqual([
    `authors/${keyOf(alice)}`,
  ]);
});

test("an author cannot open a package of this machine by naming its hash", async () => {
  const sha256 = stored("a secret");
  const author = mallory.release("exchange", { package: sha256, species: "0123456789abcdef", open });
  const [release] = openReleasesOf(author.history, "exchange");
  expect(await rejection(fetchOpenRelease(release!, () => {}))).toMatchObject({ code: "UNAVAILABLE" });
  expect(await served([author], [`packages/${sha256}`, `manifests/${sha256}`])).toEqual([]);
});

test("an author cannot close another's package by naming its hash", async () => {
  const sha256 = offered("1");
  const authors = [
    alice.release("exchange", { package: sha256, open }),
    mallory.release("exchange", { package: sha256 }),
  ];
  expect(await served(authors, [`packages/${sha256}`])).toHaveLength(1);
});

test("a seed does not serve the source that a closed release has stored for the same package", async () => {
  const sha256 = offered("with a private comment");
  const author = alice.release("exchange", { package: sha256, open, source: sealOf(Buffer.from("without")) });
  expect(await served([author], [`packages/${sha256}`, `sources/${sha256}`])).toEqual([`packages/${sha256}`]);
});

test("a history is fetched only from a seed that has a new line", async () => {
  const first = alice.release("exchange", { open });
  await storeHistory(first.history);
  const fetched: string[] = [];
  const seedOf = (name: string, { history }: TestAuthor): PeerSource => ({
    name,
    async *open(item) {
      if (name === "gone") throw new Error("refused");
      if (!item.startsWith("heads/")) fetched.push(name);
      yield item.startsWith("heads/") ? Buffer.from(history.lines.at(-1)!.hash) : history.bytes;
    },
  });
  const seeds = { behind: alice, same: first, ahead: first.alive(), gone: first };
  await askSeeds(alice.authority, Object.entries(seeds).map(([name, author]) => seedOf(name, author)));
  expect([fetched, storedHistory(alice.authority)!.lines.length]).toEqual([["ahead"], 3]);
});

test("the list of used services has each once, is bounded, and takes no path", () => {
  for (const _ of [1, 2]) noteUsed(alice.authority, "exchange");
  expect(usedServices()).toEqual([{ authority: alice.authority, service: "exchange" }]);
  for (let number = 0; number <= USED_MAX; number++) noteUsed(alice.authority, `service-${number}`);
  expect(usedServices()).toHaveLength(USED_MAX);
  expect(() => noteUsed(alice.authority, "../x")).toThrow();
});

test("a catalog knows the vouched hosts of an author whom it does not serve, without those that were taken back", async () => {
  const vouch = (host: TestAuthor, until: number) => ({
    service: "exchange",
    host: host.authority,
    until: new Date(until).toISOString(),
  });
  const [kept, dropped] = [TestAuthor.named("kept"), TestAuthor.named("dropped")];
  const tomorrow = Date.now() + DAY;
  const author = alice.release("exchange", { open }).vouch(vouch(kept, tomorrow)).vouch(vouch(dropped, tomorrow))
    .vouch(vouch(dropped, 0));
  await storeHistory(author.history);
  const catalog = new SeedCatalog(() => {});
  catalog.update([]);
  expect(catalog.vouchedHosts()).toEqual(new Map([[alice.authority, [kept.authority]]]));
});
