import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import type { Selection } from "./mod.ts";
import { type Access, EVERYBODY } from "./permissions.ts";
import { checkpointBytes, loadStore } from "./testing/checkpoint_bytes.ts";
import { DirectClient, put } from "./testing/direct_client.ts";

function allow(user: DirectClient, prefix: string, caller: string, access: Access, by = "root"): string {
  return user.send({ kind: "set_rule", rule: { prefix, caller, access } }, by).kind;
}

function mayWrite(user: DirectClient, caller: string, key: string): boolean {
  const answer = user.send({ kind: "transaction", conditions: [], success: [put(key)], failure: [] }, caller);
  return answer.kind === "transaction";
}

function mayRead(user: DirectClient, caller: string, prefix: string): boolean {
  try {
    user.store.range(caller, { prefix });
    return true;
  } catch {
    return false;
  }
}

test("everybody may do everything until the first rule, which has to make its author admin", () => {
  const user = new DirectClient();
  expect(mayWrite(user, "web", "a")).toBe(true);
  expect(allow(user, "a", "web", "read")).toBe("refused");
  expect(allow(user, "", "root", "admin")).toBe("done");
  expect(mayWrite(user, "web", "a")).toBe(false);
  expect(user.send({ kind: "remove_rule", prefix: "", caller: "root" }, "root").kind).toBe("done");
  expect(mayWrite(user, "web", "a")).toBe(true);
});

test("the longest prefix decides, and the name of a caller before everybody", () => {
  const user = new DirectClient();
  allow(user, "", "root", "admin");
  allow(user, "", EVERYBODY, "read");
  allow(user, "web/", "web", "write");
  allow(user, "web/secret", "root", "admin");
  allow(user, "web/secret", EVERYBODY, "none");
  expect([mayWrite(user, "web", "web/a"), mayWrite(user, "api", "web/a"), mayWrite(user, "web", "a")])
    .toEqual([true, false, false]);
  expect(mayWrite(user, "web", "web/secret")).toBe(false);
  expect([mayRead(user, "api", "web/a"), mayRead(user, "api", "web/"), mayRead(user, "api", "")])
    .toEqual([true, false, false]);
  expect(thrownBy(() => user.store.changes("api", { prefix: "" }, 1)).message).toContain('begin with "web/secret"');
});

test("a refusal names the keys that were asked for, and the answer that members store keeps its words", () => {
  const user = new DirectClient();
  allow(user, "", "root", "admin");
  allow(user, "web/", "web", "write");
  allow(user, "web/secret", "web", "none");
  const refusalOf = (selection: Selection) => thrownBy(() => user.store.range("web", selection)).message;
  expect(refusalOf({ key: "a" })).toBe('web needs the right "read" for the key "a": an admin can give it');
  expect(refusalOf({ prefix: "a" })).toContain('for keys that begin with "a":');
  expect(refusalOf({ prefix: "" })).toContain("for all keys:");
  expect(refusalOf({ from: "a", to: "c" })).toContain('for the keys at or after "a" and before "c":');
  expect(refusalOf({ from: "a" })).toContain('for the keys at or after "a":');
  expect(refusalOf({ prefix: "web/" })).toContain('"web/", and lacks it for keys that begin with "web/secret":');

  const write = { kind: "transaction", conditions: [], success: [put("web/a"), put("a")], failure: [] } as const;
  expect(thrownBy(() => user.store.assertRights("web", write)).message).toContain('"write" for the key "a":');
  const removal = { kind: "remove_rule", prefix: "a", caller: "root" } as const;
  expect(thrownBy(() => user.store.assertRights("web", removal)).message).toContain('for keys that begin with "a":');
  expect(user.send(write, "web")).toMatchObject({
    message: 'web needs the right "write" for all keys: an admin can give it',
  });
});

test("an admin of a prefix changes the rules below it, and no others", () => {
  const user = new DirectClient();
  allow(user, "", "root", "admin");
  allow(user, "web/", "web", "admin");
  expect(allow(user, "web/a", "api", "write", "web")).toBe("done");
  expect(allow(user, "", "web", "admin", "web")).toBe("refused");
  expect(user.send({ kind: "configure", settings: { bytesMax: 1 } }, "web").kind).toBe("refused");
});

test("whoever changes the rules stays admin of all keys, and reads what to write first", () => {
  const user = new DirectClient();
  const set = (prefix: string, caller: string, access: Access) => {
    return user.send({ kind: "set_rule", rule: { prefix, caller, access } }, "cell");
  };
  const refusal = (way: string) => ({ code: "FAILED_PRECONDITION", message: expect.stringContaining(way) });
  const first = "first set_rule prefix= caller=cell access=admin";
  expect(set("", "cel", "admin")).toMatchObject(refusal(first));
  expect(set("shop/", "shop", "write")).toMatchObject(refusal(first));
  expect(set("shop/", "cell", "write")).toMatchObject(refusal(first));
  expect(user.store.rules).toEqual([]);
  expect(set("", "cell", "admin").kind).toBe("done");
  expect(set("", "cel", "admin").kind).toBe("done");
  expect(set("shop/", EVERYBODY, "none")).toMatchObject(
    refusal("first set_rule prefix=shop/ caller=cell access=admin"),
  );
  expect(set("", "cell", "read")).toMatchObject(refusal("another admin"));
  const removal = { kind: "remove_rule", prefix: "", caller: "cell" } as const;
  expect(user.send(removal, "cell")).toMatchObject(refusal("another admin"));
  expect(user.send(removal, "cel").kind).toBe("done");
});

test("an admin of some keys locks out no admin of all keys", () => {
  const user = new DirectClient();
  allow(user, "", "root", "admin");
  allow(user, "web/", "web", "admin");
  for (const caller of ["root", EVERYBODY]) expect(allow(user, "web/", caller, "none", "web")).toBe("refused");
  expect(allow(user, "web/", "api", "none", "web")).toBe("done");
});

test("a lease is used, listed and ended by its owner and by admins of all keys only", () => {
  const user = new DirectClient();
  const granted = user.send({ kind: "grant_lease", ttlMs: 5_000 }, "a");
  if (granted.kind !== "lease") throw new Error(JSON.stringify(granted));
  const { lease } = granted;
  allow(user, "", "root", "admin");
  for (const caller of ["a", "b"]) allow(user, `${caller}/`, caller, "write");
  const putWith = (caller: string) => {
    const success = [put(`${caller}/key`, "", lease)];
    return user.send({ kind: "transaction", conditions: [], success, failure: [] }, caller);
  };
  const denied = { kind: "refused", code: "PERMISSION_DENIED" };
  expect(putWith("b")).toMatchObject(denied);
  expect(user.send({ kind: "open_session", lease }, "b")).toMatchObject(denied);
  expect(user.send({ kind: "end_leases", leases: [lease] }, "b")).toMatchObject(denied);
  expect(thrownBy(() => user.store.assertLease("b", lease))).toMatchObject({ code: "PERMISSION_DENIED" });
  expect(["a", "b", "root"].map((caller) => user.store.leasesFor(caller).length)).toEqual([1, 0, 1]);
  // The owner goes with a checkpoint.
  user.store = loadStore(checkpointBytes(user.store), 100);
  expect(putWith("a").kind).toBe("transaction");
  expect(putWith("root").kind).toBe("transaction");
  expect(user.send({ kind: "end_leases", leases: [lease] }, "a")).toMatchObject({ keys: 2 });
});

test("a transaction needs all rights that it might use, and a lease ends only by who may use it", () => {
  const user = new DirectClient();
  const lease = user.grant();
  user.put("secret", "x", lease);
  allow(user, "", "root", "admin");
  allow(user, "open", "web", "write");
  const guess = { kind: "value", key: "secret", is: "equal", value: new Uint8Array(0) } as const;
  const action = { kind: "transaction", conditions: [guess], success: [], failure: [] } as const;
  expect(user.send(action, "web")).toMatchObject({ code: "PERMISSION_DENIED" });
  expect(user.send({ kind: "end_leases", leases: [lease] }, "web")).toMatchObject({ code: "PERMISSION_DENIED" });
  expect(user.store.lease(lease)).toBeDefined();
  expect(user.send({ kind: "end_leases", leases: [lease] }, "")).toMatchObject({ keys: 1 });
});
