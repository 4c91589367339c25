import { expect, test } from "bun:test";
import { DAY } from "../../base/mod.ts";
import type { DataSummary, Domain } from "../../service/agent_api/mod.ts";
import { fakeKept, fakeMember } from "../poller/testing/fake_node.ts";
import { buildInventory } from "./build_inventory.ts";
import type { NodeInventory } from "./inventory_collector.ts";
import type { Inventory } from "./inventory_types.ts";
import { RequestHistory } from "./request_history.ts";
import { POINTS_MAX } from "./service_history.ts";

const NOW_MS = 100 * DAY;
const HOST = "hello.example.com";
const OWNED: DataSummary = {
  service: "hello",
  epoch: 2,
  wantedCopies: 2,
  minCopies: 2,
  copies: [{ node: "pi", state: "owner", lagMs: 0, error: null }, {
    node: "vps",
    state: "in sync",
    lagMs: 0,
    error: null,
  }],
  unprotectedCount: 0,
  backup: { place: "/mnt", completeAt: new Date(NOW_MS - 4000), verifiedAt: null, problem: null },
};

type Answers = Omit<NodeInventory, "member">;

/** `only` is the one service that the viewer may see. */
function inventoryOf(pi: Answers, vps: Answers = {}, only?: string): Inventory {
  return buildInventory({
    nodes: [{ member: fakeMember("pi"), ...pi }, { member: fakeMember("vps"), ...vps }],
    sites: [{ service: "hello", hosts: [HOST], path: "/", methods: null }],
    kept: [{ ...fakeKept(), copies: [{ node: "pi", nodeId: "pi", isLive: true, isCurrent: true }] }],
    gateways: new Set(["pi", "vps"]),
    nowMs: NOW_MS,
  }, (service) => service === (only ?? service));
}

function certified(days: number | null, error: string | null = null): Answers {
  const expiresAt = days === null ? null : new Date(NOW_MS + days * DAY);
  const certificate: Domain["certificate"] = expiresAt ? "acme" : "none";
  return { domains: [{ host: HOST, services: ["hello"], certificate, expiresAt, renewsAt: null, error }] };
}

test("a site's requests add up over the gateways for an hour, and only 5xx are errors", () => {
  const pi = new RequestHistory();
  const vps = new RequestHistory();
  const counts = (count: number) => [200, 404, 503].map((status) => ({ service: "hello", status, count }));
  for (const count of [1, 3]) pi.add(counts(count));
  vps.add(counts(10));
  expect(inventoryOf({ requests: pi.recent }, { requests: vps.recent }))
    .toMatchObject({ sites: [{ requests: [36, 3], errors: [12, 1] }], uncounted: [] });
  for (let step = 0; step < POINTS_MAX; step++) pi.add(counts(3));
  expect(inventoryOf({ requests: pi.recent })).toMatchObject({ sites: [{ requests: [] }], uncounted: ["vps"] });
});

test.each<[string, Answers, Answers]>([
  ["ok: valid for 30 d", certified(60), certified(30)],
  ["warn: valid for 9 d", certified(9), certified(9, "no DNS record")],
  ["bad: expired", certified(60), certified(-1)],
  ["bad: no certificate", certified(60), certified(null, "no DNS record")],
  ["off: not public", { domains: [] }, { domains: [] }],
  ["off: unknown", { domains: [] }, {}],
])("a host shows the worst certificate of all nodes (%s)", (wanted, pi, vps) => {
  const { level, text } = inventoryOf(pi, vps).sites[0]!.addresses[0]!.certificate;
  expect(`${level}: ${text}`).toBe(wanted);
});

test("only the newest owner says that data is in sync and backed up", () => {
  expect(inventoryOf({ data: [OWNED] }).data)
    .toMatchObject([{ summary: { level: "ok", text: "2 of 2 in sync" }, backup: { level: "ok", text: "4 s ago" } }]);
  const next = { ...OWNED, epoch: 3, copies: OWNED.copies.slice(1), backup: { ...OWNED.backup!, problem: "fails" } };
  expect(inventoryOf({ data: [OWNED] }, { data: [next] }).data)
    .toMatchObject([{ summary: { level: "bad" }, backup: { level: "warn", detail: "It fails" } }]);
  expect(inventoryOf({ data: [{ ...OWNED, unprotectedCount: 1 }] }).data[0]!.summary.level).toBe("warn");
  expect(inventoryOf({}).data).toMatchObject([{ summary: { text: "no owner answers" }, backup: { text: "unknown" } }]);
});

test("a token for one service gets the machines, and nothing about other services", () => {
  const history = [
    { at: new Date(1), kind: "deploy", service: "hello", text: "release 1" },
    { at: new Date(2), kind: "node-lost", text: "it ran hello" },
    { at: new Date(3), kind: "deploy", service: "blog", text: "release 7" },
  ];
  const usage = { memory: { bytes: 100, freeBytes: 50 }, disks: [{ folder: "", bytes: 100, freeBytes: 9 }] };
  const answers = { ...certified(9), data: [OWNED], history, usage };
  expect(inventoryOf(answers)).toMatchObject({ timeline: [{ time: 3 }, { time: 2 }, { time: 1 }], unasked: ["vps"] });
  const limited = inventoryOf(answers, {}, "blog");
  expect(limited).toMatchObject({ timeline: [{ text: "release 7" }], gauges: [{ level: "ok" }, { level: "warn" }] });
  expect(JSON.stringify(limited)).not.toContain("hello");
});

test("the network is not blamed for the outage of a node that has not told its history", () => {
  const history = ["node-lost", "node-back"].map((kind, atMs) => ({
    at: new Date(atMs),
    kind,
    node: "vps",
    text: kind,
  }));
  expect(inventoryOf({ history }).timeline[0]!.text).toBe("node-back");
});
