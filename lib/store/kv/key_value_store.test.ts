import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import { CHANGES_MAX, KEY_BYTES_MAX } from "./store_limits.ts";
import { VALUE_BYTES_MAX } from "./mod.ts";
import { DirectClient, put } from "./testing/direct_client.ts";

// Many of these have hurt users of other stores.

test("a watch sees the deletion that follows the last change that is gone", () => {
  const user = new DirectClient();
  user.send({ kind: "configure", settings: { historyChangesMax: 2 } });
  user.put("a");
  user.put("b");
  user.delete("a");
  user.put("c");
  const { changes, next } = user.store.changes("user", { prefix: "" }, 3);
  expect(changes.map(({ revision, key, entry }) => [revision, key, entry === undefined])).toEqual([
    [3, "a", true],
    [4, "c", false],
  ]);
  expect(next).toBe(5);
});

test("a watch from before the history is told from where on to begin again", () => {
  const user = new DirectClient();
  user.send({ kind: "configure", settings: { historyChangesMax: 1 } });
  for (const key of ["a", "b", "c"]) user.put(key);
  const error = thrownBy(() => user.store.changes("user", { prefix: "" }, 2));
  expect(error).toMatchObject({ code: "OUT_OF_RANGE", data: { oldestRevision: 3, revision: 3 } });
  expect(error.message).toContain("read the keys again");
});

test("a watch that is ahead of the store, which was restored from an older copy, does not wait for ever", () => {
  const user = new DirectClient();
  user.put("a");
  expect(user.store.changes("user", { prefix: "" }, 2)).toEqual({ changes: [], next: 2 });
  expect(thrownBy(() => user.store.changes("user", { prefix: "" }, 3)).message).toContain(
    "restored from an older copy",
  );
});

test("the value before a change is known, also when its own change is no longer kept", () => {
  const user = new DirectClient();
  user.send({ kind: "configure", settings: { historyChangesMax: 1 } });
  user.put("a", "old");
  user.delete("a");
  const [change] = user.store.changes("user", { key: "a" }, 2).changes;
  expect(new TextDecoder().decode(change!.previous!.value)).toBe("old");
});

test("a key that is deleted and put in one transaction is created anew, in one change", () => {
  const user = new DirectClient();
  user.put("a", "1");
  user.put("a", "2");
  user.transact({ kind: "delete", selection: { from: "a" } }, put("a", "3"));
  const [item] = user.store.range("user", { key: "a" }).items;
  expect(item).toMatchObject({ createRevision: 3, modRevision: 3, version: 1 });
  expect(user.store.changes("user", { prefix: "" }, 3).changes).toHaveLength(1);
});

test("a key that is put and deleted in one transaction leaves no revision behind", () => {
  const user = new DirectClient();
  const answer = user.transact(put("a"), { kind: "delete", selection: { key: "a" } });
  expect(answer).toMatchObject({ revision: 0, results: [{ kind: "put" }, { kind: "delete", count: 1 }] });
  expect(user.store.revision).toBe(0);
});

test("a second deletion in one transaction counts what is still there", () => {
  const user = new DirectClient();
  user.put("a");
  const deletion = { kind: "delete", selection: { key: "a" } } as const;
  expect(user.transact(deletion, deletion)).toMatchObject({ results: [{ count: 1 }, { count: 0 }] });
});

test("a lease that ends leaves keys alone that were overwritten without it, or with another one", () => {
  const user = new DirectClient();
  const first = user.grant();
  const second = user.grant();
  for (const key of ["goes", "free", "moved"]) user.put(key, "", first);
  user.put("free");
  user.put("moved", "", second);
  user.put("free too", "", first);
  user.delete("free too");
  user.put("free too");
  expect(user.send({ kind: "end_leases", leases: [first] })).toMatchObject({ keys: 1, revision: user.store.revision });
  expect(Object.keys(user.contents)).toEqual(["free", "free too", "moved"]);
  expect(user.put("late", "", first)).toMatchObject({ kind: "refused", code: "NOT_FOUND" });
});

test("the pages of a range are of one revision, whatever is written meanwhile", () => {
  const user = new DirectClient();
  for (const key of ["a", "b", "c", "d"]) user.put(key, "1");
  const first = user.store.range("user", { prefix: "" }, { limit: 2 });
  expect(first).toMatchObject({ count: 4, hasMore: true, revision: 4 });
  user.delete("c");
  user.put("bb", "2");
  user.put("d", "2");
  const after = first.items.at(-1)!.key;
  const second = user.store.range("user", { prefix: "" }, { limit: 2, after, revision: first.revision });
  expect(second.items.map(({ key, modRevision }) => [key, modRevision])).toEqual([["c", 3], ["d", 4]]);
  expect(second.hasMore).toBe(false);
});

test("a revision that cannot be read is named as it was asked for", () => {
  const user = new DirectClient();
  user.send({ kind: "configure", settings: { historyChangesMax: 2 } });
  for (const value of ["1", "2", "3", "4"]) user.put("a", value);
  const readAt = (revision: number) => () => user.store.range("user", { key: "a" }, { revision });
  expect(readAt(2)().items[0]).toMatchObject({ modRevision: 2 });
  expect(readAt(1)).toThrow("reading at revision 1: the store is at 4, and can be read as it was since 2");
  expect(readAt(9)).toThrow("reading at revision 9: the store is at 4,");
});

test("the count of a range does not stop at its limit", () => {
  const user = new DirectClient();
  for (const key of ["a", "b", "c"]) user.put(key);
  expect(user.store.range("user", { prefix: "" }, { limit: 1 })).toMatchObject({ count: 3, hasMore: true });
  expect(user.store.range("user", { prefix: "" }, { limit: 0 })).toMatchObject({ items: [], count: 3 });
});

test("large values come in pages and batches, and nothing is missing or comes twice", () => {
  const user = new DirectClient();
  const keys = Array.from({ length: 12 }, (_, index) => `key ${10 + index}`);
  for (const key of keys) user.put(key, "x".repeat(VALUE_BYTES_MAX));
  const pages: string[][] = [];
  for (let hasMore = true; hasMore;) {
    const page = user.store.range("user", { prefix: "" }, { after: pages.at(-1)?.at(-1) });
    pages.push(page.items.map(({ key }) => key));
    hasMore = page.hasMore;
  }
  expect(pages.length).toBeGreaterThan(2);
  expect(pages.flat()).toEqual(keys);
  const batches: string[][] = [];
  for (let from = 1; from <= user.store.revision;) {
    const { changes, next } = user.store.changes("user", { prefix: "" }, from);
    batches.push(changes.map(({ key }) => key));
    from = next;
  }
  expect(batches.length).toBeGreaterThan(2);
  expect(batches.flat()).toEqual(keys);
});

test("a prefix may end with the last character that there is", () => {
  const user = new DirectClient();
  for (const key of ["a\u{10ffff}", "a\u{10ffff}b", "b"]) user.put(key);
  expect(user.store.range("user", { prefix: "a\u{10ffff}" }).count).toBe(2);
  expect(user.store.range("user", { prefix: "" }).count).toBe(3);
});

test("a full store refuses what would add to it; deletions make room, and nobody has to reset an alarm", () => {
  const user = new DirectClient();
  user.put("a", "x".repeat(1_000));
  user.send({ kind: "configure", settings: { bytesMax: user.store.bytes } });
  const refused = user.transact({ kind: "delete", selection: { key: "none" } }, put("b"), put("c"));
  expect(refused).toMatchObject({ kind: "refused", code: "RESOURCE_EXHAUSTED" });
  expect(Object.keys(user.contents)).toEqual(["a"]);
  expect(user.put("a", "y".repeat(1_000)).kind).toBe("transaction");
  expect(user.transact({ kind: "delete", selection: { key: "a" } }, put("b")).kind).toBe("transaction");
  expect(user.put("c").kind).toBe("transaction");
});

test("keys and values that are too large are refused before they reach the log", () => {
  const user = new DirectClient();
  user.put("é".repeat(KEY_BYTES_MAX / 2), "x".repeat(VALUE_BYTES_MAX));
  expect(user.store.range("user", { prefix: "é" }).count).toBe(1);
  for (
    const act of [() => user.put("x".repeat(KEY_BYTES_MAX + 1)), () => user.put("a", "x".repeat(VALUE_BYTES_MAX + 1))]
  ) {
    expect(thrownBy(act)).toMatchObject({ code: "INVALID_ARGUMENT" });
  }
  expect(thrownBy(() => user.put("")).message).toContain("an empty one");
  expect(thrownBy(() => user.put("\ud800")).message).toContain("surrogate");
  const many = Array.from({ length: 129 }, () => put("a"));
  expect(thrownBy(() => user.transact(...many)).message).toContain("at most 128");
});

test("a lease has no more keys than one command deletes, and they can still be changed", () => {
  const user = new DirectClient();
  const lease = user.grant();
  user.fill("full/", CHANGES_MAX, lease);
  expect(user.put("one more", "", lease)).toMatchObject({ kind: "refused", code: "RESOURCE_EXHAUSTED" });
  expect(user.put("full/0", "new", lease).kind).toBe("transaction");
  expect(user.send({ kind: "end_leases", leases: [lease] })).toMatchObject({ keys: CHANGES_MAX });
});

test("a transaction changes no more keys than the log has time for, in whichever operations", () => {
  const user = new DirectClient();
  user.fill("a/", CHANGES_MAX / 2);
  user.fill("b/", CHANGES_MAX / 2);
  const halves = ["a/", "b/"].map((prefix) => ({ kind: "delete", selection: { prefix } }) as const);
  expect(user.transact(...halves, put("c"))).toMatchObject({ kind: "refused", code: "RESOURCE_EXHAUSTED" });
  expect(user.store.range("user", { prefix: "" }).count).toBe(CHANGES_MAX);
  expect(user.transact(...halves)).toMatchObject({ results: [{ count: CHANGES_MAX / 2 }, { count: CHANGES_MAX / 2 }] });
});

test("of leases that have too many keys for one command, the first ones end", () => {
  const user = new DirectClient();
  const leases = [user.grant(), user.grant(), user.grant()];
  for (const lease of leases) user.fill(`${lease}/`, CHANGES_MAX / 2 - 1, lease);
  expect(user.send({ kind: "end_leases", leases })).toMatchObject({
    leases: leases.slice(0, 2),
    keys: CHANGES_MAX - 2,
  });
  expect(user.send({ kind: "end_leases", leases })).toMatchObject({ leases: leases.slice(2) });
});

test("a command of a newer version stops the member: it must not go on without it", () => {
  const { store } = new DirectClient();
  expect(store.apply(1, Uint8Array.of(2, 1, 2, 3))).toEqual({ kind: "too_new", version: 2 });
  expect(store.index).toBe(0);
});
