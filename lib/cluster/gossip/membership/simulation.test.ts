import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../../base/mod.ts";
import { inLongRun, IS_SOAK, seedCount, SOAK_LIMIT_MS } from "../../../base/testing/mod.ts";
import { forEachSeed, longTailedLatency } from "../../../base/sim/mod.ts";
import { LAN, LOCAL, WAN } from "./mod.ts";
import { bytesOf, type CrashResult, runCrash } from "./testing/crash_experiment.ts";
import { SimulatedCluster, SimulatedNode } from "./testing/simulated_cluster.ts";
import { FaultStorm } from "./testing/fault_storm.ts";

const LOSSES = [0, 0.05, 0.2];

/** Runs seeds, more of them in a soak. */
function seeds(name: string, count: number, run: (seed: number) => void, countLong = 10 * count): void {
  forEachSeed({ file: import.meta.path, test: name, count: seedCount(1, count, countLong) }, run);
}

for (const loss of LOSSES) {
  const name = `with ${100 * loss} % loss`;
  // How soon the first probe meets the crashed node is chance, so the seeds are fixed: one in 400 takes longer.
  test(`${name}, a crash among 100 nodes is known to all within 15 seconds`, () => {
    for (const seed of [1, 2, 3].slice(0, seedCount(1, 3, 3))) {
      const { falsePositives } = runCrash({ seed, nodes: 100, link: { loss } }, 3 * SECOND, 15 * SECOND);
      expect(falsePositives).toBe(0);
    }
  }, SOAK_LIMIT_MS);

  test(`${name}, nobody but the crashed one is taken for failed, and all know of it within a minute`, () => {
    seeds(name, 1, (seed) => {
      const { falsePositives, mostMs } = runCrash({ seed, nodes: 40, link: { loss } }, 3 * SECOND, MINUTE);
      expect(falsePositives).toBe(0);
      expect(mostMs).toBeLessThan(25 * SECOND);
    });
  }, SOAK_LIMIT_MS);

  test(`${name}, what a node says anew of itself is known to 100 in seconds`, () => {
    const regressions = loss === 0.2 ? [1393883717] : [];
    forEachSeed({ file: import.meta.path, test: name, count: seedCount(1, 1, 10), regressions }, (seed) => {
      const cluster = new SimulatedCluster({ seed, nodes: 100, link: { loss } }).startTogether();
      cluster.run(3 * SECOND);
      const sinceMs = cluster.timeline.now;
      cluster.nodes[7]!.do((core, nowMs) => core.updateSelf(nowMs));
      cluster.run(3 * SECOND);
      const heardMs = cluster.notices.filter(({ change }) => change === "updated").map(({ atMs }) => atMs - sinceMs);
      expect(heardMs.length).toBeGreaterThanOrEqual(98);
      expect(heardMs.toSorted((one, other) => one - other)[90]).toBeLessThan(1.5 * SECOND);
      cluster.runUntil(() => cluster.agrees(), 3 * MINUTE, "who missed it has learnt it by a push/pull");
    });
  }, SOAK_LIMIT_MS);
}

test("lost datagrams alone make nobody suspect", () => {
  seeds("lost datagrams alone", 1, (seed) => {
    const cluster = new SimulatedCluster({ seed, nodes: 12, link: { loss: 0.2 } }).startTogether();
    cluster.run(30 * SECOND);
    expect(cluster.notices.length).toBe(0);
  });
}, SOAK_LIMIT_MS);

test("nodes that know one contact know all of 50 soon", () => {
  seeds("nodes that know one contact", 1, (seed) => {
    new SimulatedCluster({ seed, nodes: 50, link: { loss: 0.05 } }).startByContact(30 * SECOND);
  });
}, SOAK_LIMIT_MS);

inLongRun("halves that were parted agree again within two minutes", () => {
  for (const nodes of [2, 5, 40]) {
    seeds("halves that were parted", 1, (seed) => {
      const cluster = new SimulatedCluster({ seed, nodes, link: { loss: 0.05 } }).startTogether();
      const half = cluster.nodes.filter(({ number }) => number % 2 === 0);
      cluster.network.partition([half.map(({ address }) => address)]);
      const isParted = () => half.every(({ core }) => core.live === half.length);
      cluster.runUntil(isParted, 2 * MINUTE, "each half has given the other up");
      cluster.run(10 * MINUTE);
      cluster.network.heal();
      cluster.runUntil(() => cluster.agrees(), 2 * MINUTE, "all agree");
    });
  }
}, SOAK_LIMIT_MS);

test("a partition shorter than a probe is noticed by nobody, and after one of seconds all agree again", () => {
  for (const partedMs of [400, 6 * SECOND]) {
    seeds("a partition shorter than", 1, (seed) => {
      const cluster = new SimulatedCluster({ seed, nodes: 30 }).startTogether();
      cluster.run(SECOND);
      cluster.network.partition([cluster.nodes.slice(0, 15).map(({ address }) => address)]);
      cluster.run(partedMs);
      cluster.network.heal();
      if (partedMs < SECOND) cluster.run(MINUTE);
      else cluster.runUntil(() => cluster.agrees(), 90 * SECOND, "all agree");
      expect(cluster.notices.length > 0).toBe(partedMs > SECOND);
    });
  }
}, SOAK_LIMIT_MS);

test.each([[3, 7], [5, 25]])("one of %d nodes that was offline for %d s makes no other fail", (nodes, seconds) => {
  for (const seed of [1, 2, 3].slice(0, seedCount(1, 3, 3))) {
    const cluster = new SimulatedCluster({ seed, nodes }).startTogether();
    const laptop = cluster.nodes[0]!;
    cluster.run(3 * SECOND);
    cluster.network.partition([[laptop.address]]);
    cluster.run(seconds * SECOND);
    cluster.network.heal();
    cluster.runUntil(() => cluster.agrees(), MINUTE, "all agree");
    const amongOthers = cluster.notices.filter(({ by, about }) => by !== laptop.number && about !== laptop.id);
    expect(amongOthers.filter(({ change }) => change === "failed")).toEqual([]);
  }
});

test("a rebooted node clears its suspicion, although its first contact cannot tell the others", () => {
  // With these seeds, no exchange of state happens to tell the boards in time.
  for (const seed of [9, 17]) {
    const cluster = new SimulatedCluster({ seed, nodes: 4 }).startTogether();
    const vps = cluster.nodes[0]!;
    const laptop = cluster.nodes[1]!;
    const boards = cluster.nodes.slice(2);
    for (const { address } of boards) {
      cluster.network.cut(laptop.address, address);
      cluster.network.cut(address, laptop.address);
    }
    cluster.run(3 * SECOND);
    vps.machine.crash();
    cluster.run(3 * SECOND);
    vps.start(100);
    vps.contact([laptop.address]);
    cluster.runUntil(() => boards.every(({ core }) => core.member(vps.id)!.incarnation >= 100), MINUTE, "it is back");
    expect(cluster.notices.filter(({ about, change }) => about === vps.id && change === "failed")).toEqual([]);
  }
});

test("nodes that do not hear each other are kept alive by those who hear both", () => {
  seeds("nodes that do not hear each other", 1, (seed) => {
    const options = { seed, nodes: 10, probeStreams: false };
    const cluster = new SimulatedCluster(options).startTogether();
    const [one, other, third] = cluster.nodes.map(({ address }) => address);
    cluster.network.cut(one!, other!);
    cluster.network.cut(other!, third!);
    cluster.network.cut(third!, other!);
    cluster.run(2 * MINUTE);
    expect(cluster.notices).toEqual([]);
    expect(cluster.nodes[0]!.core.stats.probesFailed).toBe(0);
  });
}, SOAK_LIMIT_MS);

test("where only datagrams are blocked, streams keep a member alive", () => {
  const failures = (probeStreams: boolean) => {
    const cluster = new SimulatedCluster({ seed: 1, nodes: 5, probeStreams }).startTogether();
    const [blocked, ...others] = cluster.nodes.map(({ address }) => address);
    for (const address of others) cluster.network.setLink(address, blocked!, { loss: 1 });
    cluster.run(MINUTE);
    return cluster.notices.filter(({ change, by }) => change === "failed" && by !== 0).length;
  };
  expect(failures(true)).toBe(0);
  expect(failures(false)).toBeGreaterThan(0);
});

test("doubled and overtaken packets change nothing", () => {
  seeds("doubled and overtaken", 1, (seed) => {
    const link = { duplication: 0.3, reordering: 0.3, latency: longTailedLatency(20) };
    const cluster = new SimulatedCluster({ seed, nodes: 20, link }).startTogether();
    cluster.run(MINUTE);
    expect(cluster.notices).toEqual([]);
  });
}, SOAK_LIMIT_MS);

test("a node that leaves is known to have left, and nobody takes it for failed", () => {
  seeds("a node that leaves", 1, (seed) => {
    const cluster = new SimulatedCluster({ seed, nodes: 30 }).startTogether();
    const leaver = cluster.nodes[3]!;
    leaver.do((core, nowMs) => core.leave(nowMs));
    cluster.runUntil(() => leaver.core.hasLeft, 5 * SECOND, "it has left");
    leaver.machine.crash();
    cluster.runUntil(
      () => cluster.up.every(({ core }) => core.member(leaver.id)?.state === "left"),
      MINUTE,
      "all know",
    );
    expect(cluster.notices.filter(({ change }) => change === "failed")).toEqual([]);
    leaver.start();
    leaver.join(() => [cluster.nodes[4]!.address]);
    cluster.runUntil(() => cluster.agrees(), MINUTE, "it is back");
  });
}, SOAK_LIMIT_MS);

inLongRun("a process that was stopped accuses nobody when it goes on, though answers were on their way", () => {
  const accused = (membership: object) => {
    const link = { latency: () => 150 };
    const cluster = new SimulatedCluster({ seed: 4, nodes: 30, membership, link }).startTogether();
    for (let stops = 0; stops < 20; stops++) {
      cluster.run(3 * SECOND + cluster.random() * SECOND);
      cluster.nodes[0]!.machine.stall(5 * SECOND, "process");
      cluster.run(7 * SECOND);
    }
    return cluster.notices.filter(({ change, by, about }) =>
      change === "suspected" && by === 0 && about !== cluster.nodes[0]!.id
    ).length;
  };
  expect(accused({})).toBe(0);
  expect(accused({ isPlainSwim: true })).toBeGreaterThan(3);
});

inLongRun("at rest a node sends and hears less than 1 KB per second, whatever the number of nodes", () => {
  for (const nodes of [10, 200]) {
    const { restBytesPerSecond } = runCrash({ seed: 1, nodes, recordPadding: 300 }, MINUTE);
    expect(restBytesPerSecond).toBeWithin(50, 1_000);
  }
}, SOAK_LIMIT_MS);

test.if(IS_SOAK)("what a crash takes and rest costs among 10, 100 and 1000 nodes", () => {
  for (const [nodes, runs] of [[10, 100], [100, 50], [1_000, 3]] as const) {
    for (const loss of LOSSES) {
      const results = Array.from({ length: runs }, (_, index) => {
        // A thousand nodes leave gigabytes behind, and the runtime would let those of several runs pile up.
        if (nodes === 1_000) Bun.gc(true);
        return runCrash({ seed: index + 1, nodes, recordPadding: 300, link: { loss } }, 20 * SECOND);
      });
      const spread = (read: (result: CrashResult) => number) => {
        const sorted = results.map(read).toSorted((one, other) => one - other).map(Math.round);
        return `${sorted[0]} to ${sorted.at(-1)}, median ${sorted[sorted.length >> 1]}`;
      };
      console.log(`${nodes} nodes, ${100 * loss} % loss, ${runs} crashes:`, {
        firstMs: spread(({ firstMs }) => firstMs),
        mostMs: spread(({ mostMs }) => mostMs),
        allMs: spread(({ allMs }) => allMs),
        falsePositives: results.reduce((sum, { falsePositives }) => sum + falsePositives, 0),
        restBytesPerSecond: spread(({ restBytesPerSecond }) => restBytesPerSecond),
      });
      expect(Math.max(...results.map(({ mostMs }) => mostMs))).toBeLessThan(20 * SECOND);
    }
  }
}, SOAK_LIMIT_MS);

inLongRun("in a storm of everything that can go wrong the rules hold, and all agree when it is over", () => {
  const presets = [LAN, LOCAL, { ...LAN, isPlainSwim: true }];
  const count = seedCount(1, 12, 1_000);
  forEachSeed({ file: import.meta.path, test: "in a storm", count, regressions: [73, 160] }, (seed) => {
    const storm = new FaultStorm(seed, presets[seed % presets.length]);
    try {
      storm.run();
    } catch (error) {
      throw new Error(`${storm.trace}\n${(error as Error).message}`, { cause: error });
    }
  });
}, SOAK_LIMIT_MS);

test("two processes with one key are noticed, and do not fill the network with their quarrel", () => {
  seeds("two processes with one key", 1, (seed) => {
    const cluster = new SimulatedCluster({ seed, nodes: 20 }).startTogether();
    const double = new SimulatedNode(cluster, 20, cluster.nodes[3]!.id);
    double.start();
    double.join(() => [cluster.nodes[0]!.address]);
    cluster.run(10 * SECOND);
    const before = bytesOf(cluster);
    cluster.run(MINUTE);
    const conflicts = cluster.nodes.filter(({ core }) => core.stats.conflicts > 0);
    expect(conflicts.length).toBeGreaterThan(10);
    expect((bytesOf(cluster) - before) / 20 / 60).toBeLessThan(2_000);
    cluster.run(5 * MINUTE);
    expect(double.core.stats.conflicts).toBeGreaterThan(0);
    double.machine.crash();
    cluster.runUntil(() => cluster.agrees(), MINUTE, "the one that is left is known as it is");
  });
}, SOAK_LIMIT_MS);

test("the same seed gives the same run", () => {
  const run = (seed: number) => {
    const cluster = new SimulatedCluster({ seed, nodes: 10, link: { loss: 0.3 }, probeStreams: false });
    cluster.startByContact(MINUTE);
    cluster.run(30 * SECOND);
    return JSON.stringify(cluster.notices);
  };
  expect(run(3)).toBe(run(3));
  expect(run(3)).not.toBe(run(4));
});

test("across the world a crash is known, too, and the slow answers of healthy members are not taken for one", () => {
  seeds("across the world", 1, (seed) => {
    const link = { latency: longTailedLatency(150), loss: 0.05 };
    const cluster = new SimulatedCluster({ seed, nodes: 30, membership: WAN, link }).startTogether();
    cluster.run(2 * MINUTE);
    expect(cluster.notices.filter(({ change }) => change === "failed")).toEqual([]);
    const { id, machine } = cluster.nodes[7]!;
    machine.crash();
    cluster.runUntil(() => cluster.allMiss(id), 2 * MINUTE, "all know of the crash");
  });
}, SOAK_LIMIT_MS);
