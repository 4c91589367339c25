import { expect, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../../base/mod.ts";
import { forEachSeed } from "../../../base/sim/mod.ts";
import type { FindingGroup } from "./mod.ts";
import { RESOLVED_MAX } from "./shared_state.ts";
import { DELIVERED, NAMES, problem, SimulatedCluster, UNREACHABLE } from "./testing/simulated_cluster.ts";

const SHOP = problem("shop");

/** `show` makes these the problems for a time, and returns the messages of that time. */
function simulate(
  title: string,
  play: (cluster: SimulatedCluster, show: (ms: number, ...problems: FindingGroup[]) => string[]) => void,
): void {
  test(title, () =>
    forEachSeed({ file: import.meta.path, test: title, count: 4 }, (seed) => {
      const cluster = new SimulatedCluster(seed);
      play(cluster, (ms, ...problems) => {
        cluster.problems = problems;
        return cluster.run(ms);
      });
    }));
}

function gapsOf(times: readonly number[]): number[] {
  return times.slice(1).map((ms, index) => ms - times[index]!);
}

simulate("a problem is told once after 30 s, and so is its end", (_, show) => {
  expect(show(29 * SECOND, SHOP)).toEqual([]);
  expect(show(16 * SECOND, SHOP)).toEqual(["+shop"]);
  expect(show(20 * MINUTE, SHOP)).toEqual([]);
  expect(show(20 * MINUTE)).toEqual(["-shop"]);
});

simulate("a short fault and its trace give no message, unless the trace stays", (_, show) => {
  const trace = problem("shop", "past");
  expect([...show(25 * SECOND, SHOP), ...show(MINUTE, trace), ...show(MINUTE)]).toEqual([]);
  expect(show(4 * MINUTE, trace)).toEqual(["+shop"]);
});

simulate("a further replica has three minutes to start", (_, show) => {
  const starting: FindingGroup = { ...SHOP, isStarting: true };
  expect([...show(2 * MINUTE, starting), ...show(MINUTE)]).toEqual([]);
  expect(show(4 * MINUTE, starting)).toEqual(["+shop"]);
});

simulate("problems that begin or end near each other share a message", (_, show) => {
  expect([...show(20 * SECOND, SHOP), ...show(2 * MINUTE, SHOP, problem("web"))]).toEqual(["+shop +web"]);
  expect([...show(15 * SECOND, SHOP), ...show(2 * MINUTE)]).toEqual(["-shop -web"]);
});

simulate("ever new short problems do not hold a message back", (_, show) => {
  expect([1, 2, 3, 4, 5, 6].flatMap((n) => show(15 * SECOND, SHOP, problem(`blip${n}`)))).toEqual(["+shop"]);
});

simulate("a lasting warning hides no failure of its service", (_, show) => {
  for (const level of ["warning", "problem", "warning", "problem"] as const) {
    expect(show(12 * MINUTE, problem("shop", level))).toEqual(["+shop"]);
  }
});

simulate("fast flapping is one problem, and slow flapping becomes one", (_, show) => {
  const flap = (ms: number) => Array.from({ length: 12 }, () => [...show(ms, SHOP), ...show(ms)]).flat();
  expect([...flap(15 * SECOND), ...show(15 * MINUTE)]).toEqual(["+shop", "-shop"]);
  expect(flap(MINUTE)).toEqual(["+shop", "-shop", "+shop", "-shop", "+shop"]);
  expect(show(11 * MINUTE)).toEqual(["-shop"]);
});

simulate("a flapping problem neither delays an all-clear nor is missing from it", (_, show) => {
  for (const problems of [[SHOP], [], [SHOP], [], [SHOP, problem("mail")]]) show(MINUTE, ...problems);
  expect(show(MINUTE).map((message) => message.split(" ").sort())).toEqual([["-mail", "-shop"]]);
  expect([...show(MINUTE, SHOP), ...show(5 * MINUTE)]).toEqual(["+shop"]);
});

simulate("a failed request is retried with back-off, and not before its Retry-After", (cluster, show) => {
  cluster.answer = () => ({ error: "HTTP 500", isAnswered: true });
  show(18 * MINUTE, SHOP);
  cluster.answer = () => ({ error: "HTTP 429", isAnswered: true, retryAfterMs: 20 * MINUTE });
  cluster.run(6 * MINUTE);
  cluster.answer = () => DELIVERED;
  expect(cluster.run(30 * MINUTE)).toEqual(["+shop"]);
  const gaps = gapsOf(cluster.attemptsAtMs);
  for (const [index, seconds] of [10, 20, 40, 80, 160, 300, 300, 300, 1200].entries()) {
    expect(gaps[index]! / SECOND).toBeWithin(seconds, seconds + 13);
  }
});

simulate("the only node that reaches the URL becomes the sender", (cluster, show) => {
  const able = cluster.random.pick(NAMES);
  cluster.answer = (node) => node === able ? DELIVERED : UNREACHABLE;
  expect(show(10 * MINUTE, SHOP)).toEqual(["+shop"]);
});

simulate("the node that manages most nodes becomes the sender", (cluster) => {
  cluster.managed = { vps: 4 };
  cluster.run(MINUTE);
  expect(cluster.senders).toEqual(["vps"]);
});

for (const role of ["the sender", "another node"]) {
  simulate(`a power cut of ${role} gives one message, and its return one more`, (cluster, show) => {
    const board = NAMES.find((name) => cluster.senders.includes(name) === (role === "the sender"))!;
    const disk = problem("disk", "problem", [board]);
    expect(show(MINUTE, disk)).toEqual(["+disk"]);
    cluster.cutPower(board);
    expect(show(2 * MINUTE, disk, SHOP, problem("web"))).toEqual([[`+${board}`, "+shop", "+web"].sort().join(" ")]);
    expect(show(20 * MINUTE, disk, SHOP)).toEqual([]);
    const { senders } = cluster;
    cluster.boot(board);
    expect(show(90 * SECOND, disk, SHOP)).toEqual([]);
    expect(show(20 * MINUTE, disk)).toEqual([[`-${board}`, "-shop", "-web"].sort().join(" ")]);
    expect(cluster.senders).toEqual(senders);
  });
}

simulate("a slow start after an outage gives no message of its own, but a failed one does", (_, show) => {
  const outage = problem("old", "outage", ["old"]);
  expect([...show(MINUTE, outage), ...show(2 * MINUTE, SHOP), ...show(2 * MINUTE)]).toEqual(["+old", "-old"]);
  expect([...show(MINUTE, outage), ...show(4 * MINUTE, SHOP)]).toEqual(["+old", "+shop -old"]);
});

simulate("a URL that two nodes have added gets each message once", (cluster, show) => {
  const core = cluster.cores.get("ann")!;
  core.merge({ destinations: core.state.destinations.map((one) => ({ ...one, id: `2${one.id}` })), removed: [] });
  expect(show(2 * MINUTE, SHOP)).toEqual(["+shop"]);
});

simulate("a long outage, here of an older node, hides no later problem", (cluster, show) => {
  cluster.apart = ["old"];
  expect([...show(2 * MINUTE, SHOP), ...show(15 * MINUTE)]).toEqual(["+old +shop"]);
  expect([...show(2 * MINUTE, SHOP), ...show(2 * MINUTE)]).toEqual(["+shop", "-shop"]);
});

simulate("a problem that becomes a detail of an outage is not resolved", (_, show) => {
  show(MINUTE, SHOP);
  expect(show(5 * MINUTE, { ...problem("old", "outage", ["old"]), hides: ["shop"] })).toEqual(["+old"]);
  expect(show(5 * MINUTE, SHOP)).toEqual(["-old"]);
});

simulate("a reboot of the sender, or of all nodes, repeats nothing and loses no end", (cluster, show) => {
  show(MINUTE, SHOP);
  for (const names of [cluster.senders, NAMES]) {
    for (const name of names) cluster.cutPower(name);
    expect(cluster.run(20 * SECOND)).toEqual([]);
    for (const name of names) cluster.boot(name);
    expect(cluster.run(3 * MINUTE)).toEqual([]);
  }
  expect(show(3 * MINUTE)).toEqual(["-shop"]);
});

simulate("each side of a partition reports the other, and one message resolves both", (cluster) => {
  cluster.apart = ["vps"];
  expect(cluster.run(5 * MINUTE).sort()).toEqual(["+ann +bob +old", "+vps"]);
  cluster.apart = [];
  expect(cluster.run(5 * MINUTE)).toEqual(["-ann -bob -old -vps"]);
});

simulate("boards that had no internet send nothing stale afterwards", (cluster) => {
  cluster.apart = ["vps"];
  cluster.answer = (node) => node === "vps" || cluster.apart.length === 0 ? DELIVERED : UNREACHABLE;
  expect(cluster.run(10 * MINUTE)).toEqual(["+ann +bob +old"]);
  cluster.apart = [];
  expect(cluster.run(10 * MINUTE)).toEqual(["-ann -bob -old"]);
});

simulate("the heartbeat comes every minute despite a warning, and not while a problem lasts", (cluster, show) => {
  show(10 * MINUTE, problem("web", "warning"));
  for (const gap of gapsOf(cluster.heartbeatsAtMs)) expect(gap).toBeWithin(55 * SECOND, 70 * SECOND);
  show(MINUTE, SHOP);
  expect(cluster.heartbeatsAtMs.splice(0).length).toBeGreaterThan(9);
  cluster.managed = { bob: 4 };
  show(5 * MINUTE, SHOP);
  expect(cluster.heartbeatsAtMs).toEqual([]);
  show(MINUTE);
  expect(cluster.heartbeatsAtMs).toHaveLength(1);
});

simulate("a node that was off does not bring a removed URL back", (cluster, show) => {
  cluster.cutPower("ann");
  for (const core of cluster.cores.values()) core.merge({ destinations: [], removed: ["messages", "heartbeat"] });
  cluster.boot("ann");
  expect(show(5 * MINUTE, SHOP)).toEqual([]);
  expect(cluster.cores.get("ann")!.state.destinations).toEqual([]);
});

simulate("the memory of resolved problems is bounded", (cluster, show) => {
  show(MINUTE, ...Array.from({ length: RESOLVED_MAX + 5 }, (_, n) => problem(`p${n}`)));
  expect(show(12 * MINUTE)).toHaveLength(1);
  expect([...show(MINUTE, SHOP), ...show(MINUTE)]).toEqual(["+shop", "-shop"]);
  expect(cluster.cores.get("ann")!.state.destinations.flatMap(({ told }) => told)).toHaveLength(RESOLVED_MAX);
});

simulate(
  "after a storm there is one sender, all nodes agree, and only the lasting problem is open",
  (cluster, show) => {
    const { random, cores } = cluster;
    cluster.answer = () => random.pick([DELIVERED, UNREACHABLE]);
    for (let move = 0; move < 30; move++) {
      const name = random.pick(NAMES);
      if (cores.has(name)) cluster.cutPower(name);
      else cluster.boot(name);
      cluster.apart = NAMES.filter(() => random.withProbability(0.2));
      show(random.integer(SECOND, 3 * MINUTE), problem(random.pick(["shop", "web"])));
    }
    for (const name of NAMES) if (!cores.has(name)) cluster.boot(name);
    cluster.apart = [];
    cluster.answer = () => DELIVERED;
    show(HOUR / 2, SHOP);
    expect(cluster.senders).toHaveLength(1);
    for (const { state } of cores.values()) {
      const open = state.destinations.flatMap(({ told }) => told).filter((one) => one.state === "bad");
      expect(open.map(({ key }) => key)).toEqual(["shop"]);
    }
  },
);
