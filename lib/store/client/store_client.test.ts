import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import type { Change } from "../role_api.ts";
import { runCounterTransaction } from "./counter_transaction.ts";
import type { MemberCalls } from "./fallback_members.ts";
import { type StoreCalls, StoreClient } from "./store_client.ts";
import { watchKeys } from "./store_watch.ts";

const NOBODY = new CellError("UNAVAILABLE", "the connection broke");

/** A store that answers as it is told; `asked` has the calls. */
function storeThat(
  answer: (method: string, request: never, count: number) => unknown,
  watch: (request: { from_revision: number }) => Iterable<Change> = () => [],
  others: readonly MemberCalls[] = [],
) {
  const asked: { method: string; request: unknown }[] = [];
  const service: StoreCalls = {
    call: async (method, [request]) => {
      asked.push({ method, request });
      return await answer(method, request as never, asked.length);
    },
    stream: async function* (_method, [request]) {
      yield* watch(request as { from_revision: number });
    },
    close: () => Promise.resolve(),
  };
  const members = { next: () => Promise.resolve(others), close: () => {} };
  return { asked, client: new StoreClient(service, members) };
}

test("a write whose answer is lost is sent again under the same number", async () => {
  let lost = 2;
  const { asked, client } = storeThat((method) => {
    if (method === "session") return { session: 7 };
    if (lost-- > 0) throw NOBODY;
    return { revision: 5 };
  });
  expect(await client.write({ key: "a", value: "1" })).toEqual({ revision: 5 });
  await client.delete({ key: "a" });
  const first = { session: 7, number: 1, first_open: 1 };
  expect(asked.map(({ request }) => (request as { request?: object }).request)).toEqual([
    undefined,
    first,
    first,
    first,
    { session: 7, number: 2, first_open: 2 },
  ]);
});

test("a store that stays away is asked less and less often", async () => {
  const { asked, client } = storeThat(() => Promise.reject(NOBODY));
  expect(await rejection(client.ask("read", { key: "a" }, 3000))).toMatchObject({ code: "UNAVAILABLE" });
  expect(asked.length).toBeLessThan(32);
});

test("a member that hangs keeps nobody waiting", async () => {
  const { client } = storeThat((_method, _request, count) => count === 1 ? new Promise(() => {}) : null);
  expect(await client.read({ key: "a" })).toBeNull();
});

test("when the nearest member hangs another one is asked, and is the first one from then on", async () => {
  const hang = () => new Promise(() => {});
  const { asked, client } = storeThat(hang, undefined, [{ call: hang }, { call: () => Promise.resolve(null) }]);
  expect(await client.read({ key: "a" })).toBeNull();
  expect(await client.read({ key: "b" })).toBeNull();
  expect(asked).toEqual([{ method: "read", request: { key: "a" } }]);
});

test("a member that has no headroom for a write is passed over, unless all of them say so", async () => {
  const full = () => {
    throw new CellError("RESOURCE_EXHAUSTED", "0 MiB are free", { retryable: true });
  };
  const other = { call: (method: string) => Promise.resolve(method === "session" ? { session: 1 } : { revision: 2 }) };
  expect(await storeThat(full, undefined, [other]).client.write({ key: "a", value: "" })).toEqual({ revision: 2 });
  const refused = storeThat(full).client.write({ key: "a", value: "" });
  expect((await rejection(refused)).message).toBe("0 MiB are free");
});

test("what the store refuses is not asked again, and silence ends after the time-out", async () => {
  const refusing = storeThat(() => {
    throw new CellError("PERMISSION_DENIED", "not you");
  });
  expect(refusing.client.read({ key: "a" })).rejects.toThrow("not you");
  expect(refusing.asked).toHaveLength(1);
  const silent = storeThat((method) => {
    if (method === "session") return { session: 1 };
    throw NOBODY;
  });
  expect(silent.client.ask("read", { key: "a" }, 100)).rejects.toThrow(NOBODY.message);
});

test("a watch that breaks in the middle of a revision goes on with what it has not given", async () => {
  const changes = [[3, "a"], [4, "a"], [4, "b"], [4, "c"], [5, "a"], [5, "b"]] as const;
  let cuts = 0;
  const { client } = storeThat(
    () => ({ items: [], count: 0, has_more: false, revision: 2 }),
    function* ({ from_revision }) {
      const rest = changes.filter(([revision]) => revision >= from_revision);
      // Each member dies after one change more than the one before.
      const until = ++cuts;
      for (const [revision, key] of rest.slice(0, until)) yield { kind: "delete", revision, key };
      if (until < rest.length) throw NOBODY;
    },
  );
  const seen: string[] = [];
  for await (const { revision, key } of watchKeys(client, { prefix: "" })) {
    seen.push(`${revision}${key}`);
    if (seen.length === changes.length) break;
  }
  expect(seen).toEqual(changes.map(([revision, key]) => `${revision}${key}`));
});

test("an addition begins anew when somebody else was faster, and ends when a condition of the caller fails", async () => {
  const item = (value: string, mod_revision: number) => ({ key: "n", value, mod_revision });
  let current = item("41", 10);
  const { client } = storeThat((method, request: { if: { mod_revision?: number }[]; then: [{ value: string }] }) => {
    if (method === "session") return { session: 1 };
    if (method === "read") return item("40", 9);
    const isCurrent = request.if.every(({ mod_revision }) => mod_revision === current.mod_revision);
    if (!isCurrent) return { succeeded: false, revision: 10, results: [{ op: "range", items: [current] }] };
    current = item(request.then[0].value, 11);
    return { succeeded: true, revision: 11, results: [{ op: "write" }] };
  });
  const txn = { if: [], then: [{ op: "add", key: "n", by: 1n }], else: [] } as const;
  expect((await runCounterTransaction(client, txn)).sums.get("n")).toBe(42n);
  expect(current.value).toBe("42");
  const refused = await runCounterTransaction(client, { ...txn, if: [{ key: "door", exists: true }] });
  expect(refused).toMatchObject({ succeeded: false, results: [] });
});
