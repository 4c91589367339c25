import { expect, test } from "bun:test";
import { rejection } from "../../base/testing/mod.ts";
import { AGENT_KEY_PREFIX } from "../client/mod.ts";
import { TestMembers } from "../testing/mod.ts";

const KEY = `${AGENT_KEY_PREFIX}billing`;
const ADMIN = { prefix: "", caller: "cell", access: "admin" };
const DENIED = { code: "PERMISSION_DENIED" };

test.each([
  ["the admin rule alone", [ADMIN]],
  ["a rule against them", [ADMIN, { prefix: AGENT_KEY_PREFIX, caller: "nucleus", access: "none" }]],
])("the agents keep their keys under %s, and gain no others", async (_, rules) => {
  await using members = await TestMembers.start(1);
  const command = await members.connectTo("consensus@1");
  for (const rule of rules) await command.call("set_rule", [rule]);

  const agent = await members.connectTo("consensus@1", "nucleus");
  const { lease } = await agent.call("lease", [{ ttl_secs: 60 }]) as { lease: number };
  const write = { op: "write", key: KEY, value: "ann", lease };
  const claim = { if: [{ key: KEY, mod_revision: 0 }], then: [write], else: [{ op: "range", key: KEY }] };
  expect(await agent.call("txn", [claim])).toMatchObject({ succeeded: true });
  expect(await agent.call("read", [{ key: KEY }])).toMatchObject({ value: "ann" });
  expect(await agent.call("keep_alive", [{ lease }])).toMatchObject({ lease });
  expect(await agent.call("delete", [{ key: KEY }])).toMatchObject({ count: 1 });

  expect(await rejection(agent.call("read", [{ key: "shop/a" }]))).toMatchObject(DENIED);
  expect(await rejection(agent.call("txn", [{ then: [write, { ...write, key: "shop/a" }] }]))).toMatchObject(DENIED);
  expect(await rejection(agent.call("delete", [{ from: KEY }]))).toMatchObject(DENIED);
  const service = await members.connectTo("consensus@1", "shop");
  expect(await rejection(service.call("read", [{ key: KEY }]))).toMatchObject(DENIED);
  expect(await rejection(service.call("write", [{ key: KEY, value: "" }]))).toMatchObject(DENIED);
});

test("only the agents change or delete their keys, or end their leases", async () => {
  await using members = await TestMembers.start(1);
  const agent = await members.connectTo("consensus@1", "nucleus");
  const { lease } = await agent.call("lease", [{ ttl_secs: 60 }]) as { lease: number };
  await agent.call("write", [{ key: KEY, value: "ann", lease }]);
  const command = await members.connectTo("consensus@1");
  const txn = { if: [{ key: KEY, lease: lease + 1 }], else: [{ op: "delete", key: KEY }] };
  const attempts = { write: { key: KEY, value: "bob" }, delete: { prefix: "c" }, revoke: { lease }, txn };
  for (const [method, request] of Object.entries(attempts)) {
    expect(await rejection(command.call(method, [request]))).toMatchObject({ code: "FAILED_PRECONDITION" });
  }
  expect(await agent.call("read", [{ key: KEY }])).toMatchObject({ value: "ann", lease });
});
