import { expect, test } from "bun:test";
import { rejection } from "../../base/testing/mod.ts";
import { type Action, encodeCommand, KeyValueStore } from "../kv/mod.ts";
import type { StoreMember } from "../member/store_member.ts";
import { StoreService } from "./store_service.ts";

test("a lease of somebody else is neither listed nor kept alive while there are rules", async () => {
  const store = new KeyValueStore();
  const send = (action: Action) => store.apply(store.index + 1, encodeCommand({ caller: "root", action }));
  const kept: number[] = [];
  const member = {
    conflicts: { assertChosen() {} },
    storeFor: () => Promise.resolve(store),
    replica: { remainingMs: () => undefined },
    commands: { keepAlive: (lease: number) => Promise.resolve(kept.push(lease) * 1_000) },
  };
  // Calls that come from no service are those of "cell".
  const service = new StoreService(member as unknown as StoreMember);
  const granted = send({ kind: "grant_lease", ttlMs: 5_000 });
  const lease = granted.kind === "lease" ? granted.lease : 0;
  expect(await service.leases()).toMatchObject([{ lease }]);
  expect(await service.keep_alive({ lease })).toEqual({ lease, ttl_secs: 1 });
  send({ kind: "set_rule", rule: { prefix: "", caller: "root", access: "admin" } });
  expect(await service.leases()).toEqual([]);
  expect(await rejection(service.keep_alive({ lease }))).toMatchObject({ code: "PERMISSION_DENIED" });
  expect(kept).toEqual([lease]);
});
