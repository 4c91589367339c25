import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import { encodeCommand, KeyValueStore } from "../kv/mod.ts";
import { type Access, EVERYBODY } from "../kv/permissions.ts";
import { assertAdmin } from "./caller_checks.ts";

test("a rule for the caller counts before one for everybody, also for what concerns the whole store", () => {
  const store = new KeyValueStore();
  const allow = (prefix: string, caller: string, access: Access) => {
    const action = { kind: "set_rule", rule: { prefix, caller, access } } as const;
    expect(store.apply(store.index + 1, encodeCommand({ caller: "root", action })).kind).toBe("done");
  };
  allow("", EVERYBODY, "admin");
  assertAdmin("consensus", store);
  // Whoever calls from outside of a service is "cell".
  allow("secret/", "cell", "none");
  expect(thrownBy(() => assertAdmin("consensus", store))).toMatchObject({ code: "PERMISSION_DENIED" });
});
