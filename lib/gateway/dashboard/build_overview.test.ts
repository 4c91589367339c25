import { expect, test } from "bun:test";
import type { KeptService, MemberState } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import { type FakeCalls, fakeReading } from "../../service/inspect/testing/fake_reading.ts";
import type { NodeReport } from "../poller/mod.ts";
import { NodeReportTracker } from "../poller/node_report_tracker.ts";
import { fakeKept, fakeMember, fakeReport } from "../poller/testing/fake_node.ts";
import { buildOverview } from "./build_overview.ts";
import type { Overview } from "./overview_types.ts";

/** The nodes pi and vps, which report once a second. */
class Scene {
  readonly surveys = { pi: new NodeReportTracker(), vps: new NodeReportTracker() };
  vpsState: MemberState = "alive";
  kept: KeptService[] = [];
  usualP99Micros: number | undefined;
  missed = new Set<string>();
  roles = new Set<string>();
  second = 0;

  /** A node without a function is asked and does not answer. */
  run(seconds: number, reports: { [node in "pi" | "vps"]?: (second: number) => NodeReport }): this {
    for (const end = this.second + seconds; this.second < end;) {
      this.second++;
      for (const node of ["pi", "vps"] as const) {
        this.surveys[node].onAsked(this.second * 1000);
        if (reports[node] !== undefined) {
          this.surveys[node].onReport(reports[node](this.second), [], this.second * 1000);
        }
      }
    }
    return this;
  }

  overview(maySee: (service: string) => boolean = () => true): Overview {
    const members = [fakeMember("pi"), fakeMember("vps", this.vpsState)];
    const nodes = members.map((member) => this.surveys[member.name as "pi"].facts(member, this.second * 1000));
    const usualP99Micros = () => this.usualP99Micros;
    return buildOverview(
      { nodes, catalog: [], kept: this.kept, missed: this.missed, roles: this.roles, rttMs: new Map(), usualP99Micros },
      maySee,
    );
  }

  findings(): string[] {
    return this.overview().findings.map(({ severity, service, nodes, headline = "has a problem", text }) =>
      `${severity === "problem" ? "bad" : "warn"}: ${service ?? "node"} ${headline} [${nodes}] ${text}`.trim()
    );
  }
}

/** An instance that shop calls so often each second. */
function busy(perSecond: FakeCalls, instance = "hello@1"): (second: number) => NodeReport {
  return (second) => {
    const times = (buckets: object) =>
      Object.fromEntries(Object.entries(buckets).map(([upper, n]) => [upper, n * second]));
    const calls = Object.fromEntries(Object.entries(perSecond).map(([code, buckets]) => [code, times(buckets)]));
    return fakeReport([fakeReading(calls, { instance, caller: "shop" })]);
  };
}

const WELL = busy({ OK: { 15: 100 } });
const IDLE = busy({});

test("a service adds up over its nodes, and its callers become arrows", () => {
  const overview = new Scene().run(10, { pi: WELL, vps: busy({ OK: { 4095: 20 } }) }).overview();
  const rates = { callsPerSecond: 120, errorsPerSecond: 0, p50Micros: 15, p99Micros: 4095 };
  expect(overview).toMatchObject({
    total: rates,
    findings: [],
    services: [{ name: "hello", level: "ok", up: 2, wanted: 2, ...rates, methods: [{ method: "greet", ...rates }] }],
    calls: [{ from: "shop", to: "hello", level: "ok", ...rates }],
  });
});

test("the calls of Cell's own roles stay out of the total, but their findings are told", () => {
  const scene = new Scene().run(10, { pi: IDLE, vps: busy({ INTERNAL: { 15: 12 } }, "consensus@1") });
  scene.roles.add("consensus");
  expect(scene.overview()).toMatchObject({
    total: { callsPerSecond: 0, errorsPerSecond: 0, p50Micros: null },
    services: [{ name: "consensus", isRole: true }, { name: "hello", isRole: false }],
    findings: [{ service: "consensus" }],
  });
});

test("failing calls name method, code and node within a second, and are told for a while after they end", () => {
  const scene = new Scene().run(10, { pi: WELL, vps: IDLE });
  const failed = () => fakeReport([fakeReading({ INTERNAL: { 15: 10 } }, { caller: "shop" })]);
  expect(scene.run(1, { pi: WELL, vps: failed }).findings())
    .toEqual(["bad: hello fails 2.0% of its calls [vps] greet answers INTERNAL"]);
  const { services: [hello], calls } = scene.overview();
  expect(hello!.instances.map(({ level }) => level)).toEqual(["ok", "bad"]);
  expect(hello!.places.map(({ level }) => level)).toEqual(["ok", "bad"]);
  expect(calls[0]!.level).toBe("bad");
  expect(scene.run(10, { pi: WELL, vps: failed }).findings()[0]).toStartWith(
    "warn: hello had failed calls in the last 30 s [vps] greet answers INTERNAL",
  );
  expect(scene.run(25, { pi: WELL, vps: failed }).findings()).toEqual([]);
});

test("responses with 5xx are told without the name of a proxy method", () => {
  const failed = () => fakeReport([fakeReading({ UNKNOWN: { 15: 10 } }, { method: "$cell_get" })]);
  expect(new Scene().run(10, { pi: WELL, vps: IDLE }).run(1, { pi: WELL, vps: failed }).findings())
    .toEqual(["bad: hello fails 2.0% of its calls [vps] requests are answered with 5xx"]);
});

test("answers to wrong requests count as errors and raise no alarm", () => {
  const { findings, total } = new Scene().run(3, { pi: busy({ NOT_FOUND: { 15: 9 } }), vps: busy({ OK: { 15: 2 } }) })
    .overview();
  expect([findings, total.errorsPerSecond]).toEqual([[], 9]);
});

test("a service is slow against its own past only", () => {
  const scene = new Scene().run(3, { pi: WELL, vps: busy({ OK: { 524_287: 10 } }) });
  expect(scene.findings()).toEqual([]);
  scene.usualP99Micros = 300_000;
  expect(scene.findings()).toEqual([]);
  scene.usualP99Micros = 2000;
  expect(scene.findings()).toEqual(["warn: hello is slow [vps] p99 is 524 ms, usually 2.0 ms"]);
});

test("an instance that crashes is told with its error, and one that came back for a minute", () => {
  const looping = (): NodeReport => ({
    ...fakeReport([fakeReading({})], { state: "crash-looping", reason: "exited", restarts: 3 }),
    findings: [
      { code: "service-down", service: "hello", text: "hello is down, 0 of 1 up" },
      { code: "instance-crash-looping", service: "hello", subject: "hello@1", reason: "exited: no key", text: "loops" },
    ],
    readings: [],
  });
  const scene = new Scene().run(2, { pi: IDLE, vps: IDLE }).run(1, { pi: IDLE, vps: looping });
  expect(scene.findings()).toEqual(["bad: hello crashes again and again [vps] hello@1: exited: no key"]);
  const back = () => fakeReport([fakeReading({})], { restarts: 3 });
  expect(scene.run(5, { pi: IDLE, vps: back }).findings()).toEqual([
    "warn: hello had to be started again [vps] hello@1 5 s ago",
  ]);
  expect(scene.run(60, { pi: IDLE, vps: back }).findings()).toEqual([]);
});

test("a process may miss one poll; one that misses three hangs", () => {
  const hung = () => fakeReport([{ ...fakeReading({}), counters: null }]);
  const scene = new Scene().run(2, { pi: IDLE, vps: hung });
  expect(scene.findings()).toEqual([]);
  expect(scene.run(1, { pi: IDLE, vps: hung }).findings()).toEqual(["warn: hello does not answer [vps] hello@1"]);
});

test("a node that goes is silent first, then failed with the services that it ran, and no finding once it has left", () => {
  const scene = new Scene().run(3, { pi: WELL, vps: busy({ OK: { 15: 7 } }, "mail@1") }).run(3, { pi: WELL });
  expect(scene.findings()).toEqual(["warn: node does not answer [vps]"]);
  expect(scene.overview().services[1]).toMatchObject({ name: "mail", level: "warn", up: 0, callsPerSecond: 0 });
  scene.vpsState = "failed";
  expect(scene.findings()).toEqual([
    "bad: node has failed [vps] It is not reachable from here. No sign of life for 12 s. It ran mail.",
    "bad: mail has lost all its instances [vps]",
  ]);
  scene.vpsState = "left";
  expect(scene.overview()).toMatchObject({ findings: [], services: [{ name: "hello" }] });
});

test("a node that is not managed from here is no finding, and a full disk is one", () => {
  const scene = new Scene().run(3, {
    pi: (second) => ({ ...WELL(second), findings: [{ code: "disk-full", text: "the disk of /x is full" }] }),
  });
  scene.surveys.vps.onError(new CellError("PERMISSION_DENIED", "no"));
  expect(scene.findings()).toEqual(["bad: node has a problem [pi] the disk of /x is full"]);
  expect(scene.overview().nodes[1]).toMatchObject({ level: "ok", note: expect.stringContaining("not managed") });
});

test("a roll-out for which no node fits is a finding", () => {
  const scene = new Scene().run(3, { pi: WELL, vps: WELL });
  scene.kept = [{
    ...fakeKept({}, [{ code: "no-node-fits", text: "no node fits: pi has no python3" }]),
    isRollingOut: true,
  }];
  expect(scene.findings()).toEqual(["bad: hello misses 2 of 2 replicas [] no node fits: pi has no python3"]);
});

test("a long migration or move is no finding while all replicas answer", () => {
  const scene = new Scene().run(3, { pi: WELL, vps: WELL });
  const starting = fakeKept({ pi: "up", vps: "starting" }, [{
    code: "replica-starting",
    text: "vps is starting: before_release runs",
  }]);
  scene.kept = [{ ...starting, up: 2 }];
  expect(scene.findings()).toEqual([]);
  scene.kept = [starting];
  expect(scene.findings()).toEqual(["bad: hello misses 1 of 2 replicas [] vps is starting: before_release runs"]);
  expect(scene.overview().findings).toMatchObject([{ isStarting: true }]);
});

test("a kept service misses the replicas of a failed node until they are replaced", () => {
  const scene = new Scene().run(3, { pi: WELL, vps: WELL });
  scene.vpsState = "failed";
  scene.kept = [
    fakeKept({ pi: "up", vps: "missing" }, [{ code: "replica-missing", text: "vps is missing, replaced in 12 s" }]),
  ];
  expect(scene.findings()[1]).toBe("bad: hello misses 1 of 2 replicas [vps] vps is missing, replaced in 12 s");
  expect(scene.overview().services[0]).toMatchObject({ level: "bad", up: 1, wanted: 2, keep: "2" });
  scene.kept = [{
    ...fakeKept({ pi: "up" }, [{ code: "rolling-out", text: "release 1 rolls out" }]),
    isRollingOut: true,
  }];
  expect(scene.overview().services[0]).toMatchObject({
    level: "ok",
    places: [{ node: "pi" }],
    notes: ["release 1 rolls out"],
  });
});

test("the warnings of a kept service are shown, and dead letters belong to their service on any node", () => {
  const findings = [
    { code: "schedule-failed", service: "hello", text: "its run has failed" },
    { code: "single-copy-writes", service: "hello", text: "it answers writes that only one node has" },
    { code: "dead-letters", service: "mail", text: "mail.send has dead letters: 2 on this node" },
  ];
  const scene = new Scene().run(3, { pi: WELL, vps: (second) => ({ ...WELL(second), findings }) });
  scene.kept = [fakeKept({ pi: "up", vps: "up" }, [])];
  expect(scene.findings()).toEqual([
    "warn: hello has a problem [vps] its run has failed",
    "warn: mail has a problem [vps] mail.send has dead letters: 2 on this node",
  ]);
});

test("a follower's note is a warning of its service, and writes that fail are a problem", () => {
  const note = "files that differed from the owner's are in /x";
  const outage = "writes fail, because 1 of 2 is in sync";
  const scene = new Scene().run(3, {
    pi: (second) => ({ ...WELL(second), findings: [{ code: "writes-failing", service: "hello", text: outage }] }),
    vps: (second) => ({ ...WELL(second), findings: [{ code: "files-set-aside", service: "notes", text: note }] }),
  });
  expect(scene.findings()).toEqual([
    `bad: hello has a problem [pi] ${outage}`,
    `warn: notes has a problem [vps] ${note}`,
  ]);
});

test("a viewer learns nothing of the services that the token is not for", () => {
  const secret = (second: number) => ({
    ...busy({ INTERNAL: { 15: 7 } }, "secret@1")(second),
    findings: [{ code: "port-lost", service: "secret", text: "port 80 is closed" }],
  });
  const scene = new Scene().run(3, { pi: WELL, vps: secret });
  scene.kept = [{ ...fakeKept({}, [{ code: "no-node-fits", text: "no node fits" }]), name: "secret" }];
  for (const state of ["alive", "failed"] as const) {
    scene.vpsState = state;
    const overview = scene.overview((service) => service === "hello");
    expect(JSON.stringify(overview)).not.toMatch(/secret|shop/);
    expect(overview).toMatchObject({ total: { callsPerSecond: 100 }, calls: [{ from: "*", to: "hello" }] });
  }
});

test("a stopped service is a finding when requests miss it, and so is one that refuses nearly all calls", () => {
  const { services } = IDLE(0);
  const stopped = () => ({ ...fakeReport([]), services: [{ ...services[0]!, state: "stopped" as const }] });
  const scene = new Scene().run(2, { pi: stopped, vps: () => fakeReport([]) });
  expect(scene.findings()).toEqual([]);
  scene.missed.add("hello");
  expect(scene.findings()).toEqual([
    "bad: hello is stopped, and requests need it [pi]",
  ]);
  expect(scene.overview().findings[0]!.advice).toBe("Run `cell restart hello`.");
  expect(scene.run(10, { pi: busy({ FAILED_PRECONDITION: { 15: 5 } }), vps: () => fakeReport([]) }).findings())
    .toEqual(["warn: hello refuses nearly all calls [pi] greet answers FAILED_PRECONDITION"]);
});

test("a replica that runs near callers is marked on its node, with its reason", () => {
  const scene = new Scene();
  const near = "vps: 40 calls/s went 80 ms to pi; started on vps, 0 ms";
  scene.kept = [fakeKept({ pi: "up", vps: "up" })];
  scene.kept[0]!.holders[1]!.near = near;
  const { places, notes } = scene.overview().services[0]!;
  expect(places.map(({ node, near }) => [node, near])).toEqual([["pi", undefined], ["vps", near]]);
  expect(notes).toEqual([near]);
});

test("only a viewer of all services learns which of them fill a disk", () => {
  const findings = [{ code: "disk-full", text: "the disk is full. It holds 1 GiB in data/secret" }];
  const scene = new Scene().run(2, { pi: (second) => ({ ...WELL(second), findings }), vps: WELL });
  const textsFor = (maySee: (service: string) => boolean) => scene.overview(maySee).findings.map(({ text }) => text);
  expect(textsFor(() => true)).toEqual([findings[0]!.text]);
  expect(textsFor((service) => service === "hello")).toEqual([
    expect.stringMatching(/^A disk of the home has no room/),
  ]);
});

test("the outage of a node stands before the problems of other nodes", () => {
  const findings = [{ code: "writes-failing", service: "hello", text: "" }, { code: "disk-full", text: "" }];
  const scene = new Scene().run(2, { pi: (second) => ({ ...WELL(second), findings }), vps: WELL });
  scene.vpsState = "failed";
  expect(scene.overview().findings.map(({ code }) => code)).toEqual(["node-failed", "disk-full", "writes-failing"]);
});
