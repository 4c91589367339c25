import { drainMicrotasks } from "bun:jsc";
import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { packRole } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { RoleRenewal } from "./role_renewal.ts";

let home: TestHome;
beforeEach(() => {
  home = new TestHome();
  jest.useFakeTimers();
});
afterEach(async () => {
  jest.useRealTimers();
  await home[Symbol.asyncDispose]();
});

/** Begins the renewal on a node with a gateway and a leased service. Returns the list that collects its actions. */
function startRenewal(gatewayPid: number, synced: Promise<void>, failedOver = Promise.resolve()): string[] {
  const actions: string[] = [];
  const schema = { name: "gateway", species: "0".repeat(16), methods: {} };
  const { sha256 } = packRole({ role: "gateway", schema: schema as never });
  const services = [
    { name: "gateway", releases: [{ package: sha256, marks: {} }] },
    { name: "orders", releases: [{ package: "0".repeat(64), marks: { isLeased: true } }] },
  ];
  const instancesOf = (service: string) => service === "gateway" ? [{ pid: gatewayPid, state: "up" }] : [];
  const local = {
    store: { services: () => services },
    supervisor: { deployed: new Map(), core: { instancesOf, isUp: () => true } },
    roles: { renew: () => actions.push("renew") },
  };
  const leases = {
    isUnwanted: () => false,
    holds: () => true,
    fenceOf: () => 7,
    sync: (name: string, fence: number) => (actions.push(`sync ${name} ${fence}`), synced),
  };
  const kept = { leases, failover: { untilRunning: () => failedOver }, fleet: { informed: () => Promise.resolve() } };
  void new RoleRenewal(local as never, {} as never, kept as never, undefined, {} as never).settle();
  drainMicrotasks();
  return actions;
}

function advance(durationMs: number): void {
  jest.advanceTimersByTime(durationMs);
  drainMicrotasks();
}

test.each(["succeeds", "fails", "times out"])("an older gateway is replaced when the sync %s", async (end) => {
  await using otherProgram = Bun.spawn(["cat"], { stdin: "pipe" });
  const sync = Promise.withResolvers<void>();
  const actions = startRenewal(otherProgram.pid, sync.promise);
  advance(19 * SECOND);
  expect(actions).toEqual(["sync orders 7"]);
  if (end === "succeeds") sync.resolve();
  if (end === "fails") sync.reject(new Error("no copies"));
  advance(end === "times out" ? SECOND : 0);
  expect(actions).toEqual(["sync orders 7", "renew"]);
});

test.each(["ends", "times out"])("the roles are replaced when a failover %s", async (end) => {
  await using otherProgram = Bun.spawn(["cat"], { stdin: "pipe" });
  const failover = Promise.withResolvers<void>();
  const actions = startRenewal(otherProgram.pid, Promise.resolve(), failover.promise);
  advance(29 * SECOND);
  expect(actions).toEqual([]);
  if (end === "ends") failover.resolve();
  advance(end === "ends" ? 0 : SECOND);
  expect(actions).toContain("renew");
});

test("the roles wait for no writes if the gateway runs this binary", () => {
  expect(startRenewal(process.pid, new Promise(() => {}))).toEqual(["renew"]);
});

/** The state of an `exactly-one` service on the other node that is chosen for it. */
interface Elsewhere {
  state: string;
  hasLease?: boolean;
  up?: number;
  isInMinority?: boolean;
}

/** Begins the renewal on a node that has only a store member. Returns the list that collects its actions. */
function startMemberRenewal(memberPid: number, orders: Elsewhere): string[] {
  const actions: string[] = [];
  const instancesOf = (service: string) => service === "consensus" ? [{ pid: memberPid, state: "up" }] : [];
  const local = {
    store: { services: () => [] },
    supervisor: { deployed: new Map(), core: { instancesOf } },
    roles: { renew: () => actions.push("renew") },
  };
  const reports = new Map([["attic", { isFresh: true, status: orders }]]);
  const view = {
    isInMinority: orders.isInMinority,
    names: () => ["orders"],
    plan: () => ({ size: { keep: "exactly-one" }, releases: [{}], reports }),
    report: () => ({ service: { holders: [orders] } }),
  };
  const kept = { fleet: { view, informed: () => Promise.resolve() } };
  void new RoleRenewal(local as never, {} as never, kept as never, undefined, {} as never).settle();
  drainMicrotasks();
  return actions;
}

test.each(["ends", "times out"])("a store member restarts when another node's takeover %s", async (end) => {
  await using otherProgram = Bun.spawn(["cat"], { stdin: "pipe" });
  const orders: Elsewhere = { state: "waiting" };
  const actions = startMemberRenewal(otherProgram.pid, orders);
  advance(28 * SECOND);
  expect(actions).toEqual([]);
  orders.hasLease = end === "ends";
  advance(end === "ends" ? SECOND : 2 * SECOND);
  expect(actions).toEqual(["renew"]);
});

test.each<Elsewhere>([
  { state: "up", hasLease: true, up: 1 },
  { state: "starting", hasLease: true },
  { state: "failed" },
  { state: "skipped" },
  { state: "missing" },
  { state: "waiting", isInMinority: true },
])("a store member does not wait for a service with %j", async (orders) => {
  await using otherProgram = Bun.spawn(["cat"], { stdin: "pipe" });
  expect(startMemberRenewal(otherProgram.pid, orders)).toEqual(["renew"]);
});

test("the roles wait for no takeover if the store member runs this binary", () => {
  expect(startMemberRenewal(process.pid, { state: "waiting" })).toEqual(["renew"]);
});
