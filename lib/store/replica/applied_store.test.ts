import { expect, test } from "bun:test";
import { encodeCommand, KeyValueStore } from "../kv/mod.ts";
import type { Entry } from "../../raft/mod.ts";
import { AppliedStore } from "./applied_store.ts";
import { STORE_TAG, tagCommand } from "./command_origin_tag.ts";

test("a turn whose time is over ends after the next entry, however few there are", () => {
  const put = { kind: "put", key: "a", value: new Uint8Array(1_000_000), isText: false, lease: 0 } as const;
  const command = encodeCommand({
    caller: "test",
    action: { kind: "transaction", conditions: [], success: [put], failure: [] },
  });
  const entries = [1, 2, 3].map((index): Entry => {
    return { index, term: 1, kind: "command", data: tagCommand(STORE_TAG, command) };
  });
  const store = new AppliedStore(new KeyValueStore(), { onApplied() {} }, { onCommand() {}, onTerm() {} });
  expect(store.apply(entries, 0, performance.now() - 1)).toBe(1);
  expect(store.apply(entries, 1, performance.now() - 1)).toBe(2);
  expect(store.apply(entries, 2, Infinity)).toBe(3);
  expect(store.store.revision).toBe(3);
});
