import { expect, mock, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { TestMembers } from "../testing/mod.ts";
import { connectAsAgent } from "./agent_connection.ts";
import { JsonRecords } from "./json_records.ts";
import { STORE_TIMEOUT_MS, StoreClient } from "./store_client.ts";

const NO_STORE = new CellError("NOT_FOUND", "there is no store");

function parse(value: unknown): string[] {
  return JSON.parse(String(value));
}

function emptyStore(onClose: () => void = () => {}): StoreClient {
  const service = {
    call: () => Promise.resolve(null),
    stream: () => expect.unreachable(),
    close: () => Promise.resolve(),
  };
  return new StoreClient(service, { next: () => Promise.resolve([]), close: onClose });
}

test("a swap succeeds only at the record's revision, which is 0 for a missing record", async () => {
  await using _ = await TestMembers.start(1);
  using records = new JsonRecords<string[]>(connectAsAgent, STORE_TIMEOUT_MS);
  expect(await records.read("key", parse)).toEqual({ record: undefined, revision: 0 });
  await records.swap("key", 0, ["first"]);
  const { revision } = await records.read("key", parse);
  const next = (await records.swap("key", revision, ["second"]))!;
  for (const stale of [0, revision]) expect(await records.swap("key", stale, ["late"])).toBeUndefined();
  expect(await records.read("key", parse)).toEqual({ record: ["second"], revision: next });

  await records.replace("key", ["second"], ["third"]);
  await records.replace("key", ["second"], ["late"]);
  expect((await records.read("key", parse)).record).toEqual(["third"]);

  await records.delete("key");
  expect(await records.swap("key", next, ["late"])).toBeUndefined();
  expect(await records.has("key")).toBe(false);
  expect(await records.swap("key", 0, ["again"])).toBeGreaterThan(next);
  expect(await records.has("key")).toBe(true);
});

test("requests share one connection, and a failed attempt to connect is not remembered", async () => {
  const connect = mock(() => Promise.resolve(emptyStore())).mockImplementationOnce(() => Promise.reject(NO_STORE));
  using records = new JsonRecords(connect, STORE_TIMEOUT_MS);
  expect(await rejection(records.has("a"))).toBe(NO_STORE);
  expect(await Promise.all([records.has("a"), records.has("b")])).toEqual([false, false]);
  expect(connect).toHaveBeenCalledTimes(2);
});

test("the late failure of a closed connection does not leak the next one", async () => {
  const slow = Promise.withResolvers<StoreClient>();
  const closed = Promise.withResolvers<void>();
  const connect = mock(() => Promise.resolve(emptyStore(closed.resolve))).mockReturnValueOnce(slow.promise);
  const records = new JsonRecords(connect, STORE_TIMEOUT_MS);
  const failing = rejection(records.has("a"));
  records.close();
  await records.has("a");
  slow.reject(NO_STORE);
  await failing;
  await records.has("a");
  expect(connect).toHaveBeenCalledTimes(2);
  records.close();
  await closed.promise;
});
