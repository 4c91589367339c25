import { afterEach, beforeEach, expect, jest, spyOn, test } from "bun:test";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { MINUTE, SECOND, seededRandom } from "../../base/mod.ts";
import { eachAtTime, eachInFolder, eachOnSteadyClock } from "../../base/testing/mod.ts";
import type { ClusterMember } from "../gossip/mod.ts";
import { type Coordinate, distanceMs } from "../../vivaldi/mod.ts";
import { CoordinateManager, SAMPLES_MIN, SAVE } from "./coordinate_manager.ts";
import { ExtraPings, HURRY_MS, PINGS_OWED_MAX } from "./extra_pings.ts";
import { decodeSample, encodeSample, signStatement } from "./signed_coordinate.ts";

const PLACE: Coordinate = { vector: [9, 0, 0, 0, 0, 0, 0, 0], heightMs: 1, adjustmentMs: 0, error: 0.125 };

let folder: string;
eachInFolder((made) => folder = made);
let chance: { mockRestore(): void };
// Before the clocks are held: fake timers replace them.
beforeEach(() => {
  jest.useFakeTimers();
  chance = spyOn(Math, "random").mockImplementation(seededRandom(1));
});
afterEach(() => {
  chance.mockRestore();
  jest.useRealTimers();
});
const steady = eachOnSteadyClock();
const wall = eachAtTime(Date.UTC(2026, 0, 1));

const idOf = (node: number): string => `${node}`.padStart(32, "0");
const signatureOf = (id: string, bytes: Uint8Array) => new Bun.CryptoHasher("sha512").update(id).update(bytes).digest();

async function fetchesDone(): Promise<void> {
  for (let turn = 0; turn < 4; turn++) await undefined;
}

/** Managers on a line, whose gossip is function calls. */
class Line {
  readonly managers: CoordinateManager[] = [];
  readonly samples: Uint8Array[] = [];
  readonly states: ClusterMember["state"][];
  readonly lines: string[] = [];
  told = 0;
  fetches = 0;
  verified = 0;
  /** The answer to every fetch, in place of the node's statements. */
  fetched: Uint8Array[] | undefined;
  losesBroadcasts = false;

  constructor(readonly placesMs: number[]) {
    this.states = placesMs.map(() => "alive");
    placesMs.forEach((_, node) => this.start(node));
  }

  member(node: number, self = -1): ClusterMember {
    return {
      id: idOf(node),
      state: this.states[node],
      isSelf: node === self,
      record: { name: `n${node}` },
    } as ClusterMember;
  }

  start(node: number): void {
    const id = idOf(node);
    this.managers[node] = new CoordinateManager({
      gossip: {
        id,
        live: this.states.length,
        member: (other) => this.member(Number(other), node),
        members: () => [],
        ping: () => {},
        answerPingsWith: (sample) => this.samples[node] = sample,
        tellCoordinate: (_, statement) => {
          this.told++;
          if (!this.losesBroadcasts) { for (const manager of this.managers) manager.onCoordinate(statement); }
        },
        isSignedBy: (signer, bytes, signature) => {
          this.verified++;
          return signatureOf(signer, bytes).equals(signature);
        },
      },
      path: join(folder, `${node}.json`),
      sign: (bytes) => signatureOf(id, bytes),
      fetch: (other) => {
        this.fetches++;
        return Promise.resolve(this.fetched ?? this.managers[Number(other)]!.statements());
      },
      onEstimate: () => {},
      log: (line) => this.lines.push(line),
    });
  }

  /** Each second every node probes one other. */
  async run(seconds: number): Promise<void> {
    const { managers, placesMs } = this;
    for (let second = 0; second < seconds; second++) {
      steady.nowMs += SECOND;
      wall.nowMs += SECOND;
      managers.forEach((manager, node) => {
        const peer = (node + 1 + second % (managers.length - 1)) % managers.length;
        manager.onRoundTrip(idOf(peer), Math.abs(placesMs[node]! - placesMs[peer]!), this.samples[peer]);
      });
      await fetchesDone();
    }
  }

  /** The estimates that callers at node 0 get for an instance on each node. */
  estimates(region = "here"): (number | undefined)[] {
    const instances = this.managers.map((_, node) => ({ nodeId: idOf(node), region } as CatalogInstance));
    return this.managers[0]!.withEstimates(instances, "here").map(({ rttMs }) => rttMs);
  }

  /** The coordinates that a node knows. */
  known(node: number): Coordinate[] {
    return this.managers[node]!.report().nodes.map(({ coordinate }) => coordinate);
  }
}

test("callers are told estimates, but not those below 5 ms within the region", async () => {
  const line = new Line([0, 2, 80]);
  expect(line.estimates()).toEqual([undefined, undefined, undefined]);
  await line.run(20);
  expect(line.estimates()).toEqual([undefined, undefined, 80]);
  expect(line.estimates("there")).toEqual([undefined, 2, 80]);
  line.placesMs[2] = 75;
  await line.run(20);
  expect(line.estimates()[2]).toBe(80);
  line.placesMs[2] = 200;
  await line.run(20);
  expect(line.estimates()[2]).toBe(200);
});

test.each([[undefined], [Uint8Array.of(1)], [encodeSample({ version: 0, coordinate: { ...PLACE, error: 9 } })]])(
  "callers are told the round trip to a node without a valid sample (%#)",
  (sample) => {
    const line = new Line([0, 20, 100]);
    for (let ping = 0; ping < SAMPLES_MIN; ping++) line.managers[0]!.onRoundTrip(idOf(2), 100, sample);
    line.managers[0]!.onCallTrip(idOf(1), 20);
    expect(line.estimates()).toEqual([undefined, 20, 100]);
  },
);

test("a node without an estimate counts as being as far as the median of the others", () => {
  const line = new Line([0, 0, 0, 0, 0]);
  for (let ping = 0; ping < SAMPLES_MIN; ping++) {
    [2, 30, 200].forEach((rttMs, index) => line.managers[0]!.onRoundTrip(idOf(index + 1), rttMs, undefined));
  }
  expect(line.estimates()).toEqual([undefined, undefined, 30, 200, 30]);
});

test("a node that was alone for long publishes as soon as a new one", async () => {
  const line = new Line([0, 80]);
  steady.nowMs += 60 * MINUTE;
  line.start(1);
  await line.run(SAMPLES_MIN + 1);
  expect(line.known(1)).toHaveLength(2);
});

/** A hundred statements of node 1, each newer than the last. */
function floodSignedBy(signer: number): Uint8Array[] {
  const sign = (bytes: Uint8Array) => signatureOf(idOf(signer), bytes);
  return Array.from({ length: 100 }, (_, at) => signStatement(idOf(1), { version: at + 1, coordinate: PLACE }, sign));
}

test.each([["valid", 1], ["forged", 2]])("a fetch of many %s statements of one node checks one", async (_, signer) => {
  const line = new Line([0, 30, 80]);
  line.fetched = floodSignedBy(signer);
  line.managers[0]!.onRoundTrip(idOf(2), 80, encodeSample({ version: 1, coordinate: PLACE }));
  await fetchesDone();
  expect([line.fetches, line.verified]).toEqual([1, 1]);
});

test.each([[5, 1250], [20, 10_000]])("one of %d members pauses %d ms between two fetches", async (members, pauseMs) => {
  const line = new Line(Array<number>(members).fill(0));
  line.fetched = floodSignedBy(1).slice(0, 1);
  const fetches: number[] = [];
  for (const passedMs of [0, pauseMs - 1, 2]) {
    steady.nowMs += passedMs;
    line.managers[0]!.onRoundTrip(idOf(2), 80, encodeSample({ version: 1, coordinate: PLACE }));
    await fetchesDone();
    fetches.push(line.fetches);
  }
  expect(fetches).toEqual([1, 1, 2]);
});

test("broadcasts of a node that keeps no pause are neither checked nor passed on", () => {
  const line = new Line([0, 30, 80]);
  line.losesBroadcasts = true;
  for (const count of [1, 2]) {
    for (const statement of floodSignedBy(1)) line.managers[0]!.onCoordinate(statement);
    expect([line.verified, line.told]).toEqual([count, count]);
    steady.nowMs += SECOND;
  }
});

test("a cluster at rest broadcasts nothing and fetches nothing", async () => {
  const line = new Line([0, 50]);
  await line.run(200);
  const before = [line.told, line.fetches];
  await line.run(200);
  expect([line.told, line.fetches]).toEqual(before);
});

test("a local network whose round trips keep changing broadcasts less and less", async () => {
  const line = new Line([0, 1]);
  const broadcastsIn = async (tens: number): Promise<number> => {
    const before = line.managers[0]!.report().broadcasts;
    for (let ten = 0; ten < tens; ten++) {
      line.placesMs[1] = 0.5 + ten % 2;
      await line.run(10);
    }
    return line.managers[0]!.report().broadcasts - before;
  };
  expect(await broadcastsIn(20)).toBeGreaterThan(1);
  expect(await broadcastsIn(40)).toBeLessThan(2);
});

test("coordinates arrive although every broadcast is lost", async () => {
  const line = new Line([0, 30, 80]);
  line.losesBroadcasts = true;
  await line.run(30);
  expect([0, 1, 2].map((node) => line.known(node).length)).toEqual([3, 3, 3]);
});

test("a failed node's coordinate is forgotten, and fetched again when the node is back", async () => {
  const line = new Line([0, 30, 80]);
  await line.run(30);
  line.states[2] = "failed";
  line.managers[0]!.onMember(line.member(2));
  for (const statement of line.managers[1]!.statements()) line.managers[0]!.onCoordinate(statement);
  expect([line.known(0).length, line.estimates()[2]]).toEqual([2, line.estimates()[1]]);
  line.states[2] = "alive";
  await line.run(5);
  expect(line.estimates()[2]).toBe(80);
});

test("forged, invalid and malformed coordinates are counted and not passed on", () => {
  const line = new Line([0, 30, 80]);
  const manager = line.managers[0]!;
  const signed = (by: number, coordinate: Coordinate) =>
    signStatement(idOf(1), { version: 5, coordinate }, (bytes) => signatureOf(idOf(by), bytes));
  manager.onCoordinate(signed(2, PLACE));
  manager.onCoordinate(signed(1, { ...PLACE, heightMs: -1 }));
  for (const length of [0, 20, 100]) manager.onCoordinate(signed(1, PLACE).subarray(0, length));
  manager.onRoundTrip(idOf(1), 30, Uint8Array.of(1, 2));
  manager.onRoundTrip(idOf(1), 30, encodeSample({ version: 9, coordinate: { ...PLACE, error: NaN } }));
  manager.onRoundTrip(idOf(1), 0, line.samples[1]);
  manager.onRoundTrip(idOf(1), 30, undefined);
  const rejected = { malformed: 4, signature: 1, height: 1, error: 1, roundTrip: 1 };
  expect(manager.report()).toMatchObject({ nodes: [], samples: 0, rejected });
  expect([line.told, line.fetches]).toEqual([0, 0]);
  manager.onCoordinate(signed(1, PLACE));
  manager.onCallTrip(idOf(1), 30);
  expect(manager.report().nodes).toMatchObject([{ node: "n1", coordinate: PLACE, measuredMs: 30 }]);
});

test("a restarted node goes on from the coordinate that it had, and estimates at once", async () => {
  const line = new Line([0, 80]);
  await line.run(SAVE.firstMs / SECOND - 1);
  expect(existsSync(join(folder, "0.json"))).toBe(false);
  await line.run(100);
  expect(existsSync(join(folder, "0.json"))).toBe(true);
  line.managers[0]!.stop();
  line.start(0);
  const { coordinate } = decodeSample(line.samples[0]!)!;
  expect([distanceMs(coordinate, line.known(1)[1]!) / 80, coordinate.error]).toEqual([
    expect.closeTo(1, 0.5),
    expect.closeTo(0, 0.5),
  ]);
  await line.run(2);
  expect([line.known(0).length, line.estimates()[1]]).toEqual([2, 80]);
});

const fileWith = (vector: unknown[]) => JSON.stringify({ format: 1, node: idOf(0), coordinate: { ...PLACE, vector } });

test.each(["", "{", "null", fileWith([null]), fileWith([1]), fileWith(PLACE.vector.with(0, 1e30))])(
  "a node whose file has %j says so, and begins at the origin",
  (text) => {
    writeFileSync(join(folder, "0.json"), text);
    const line = new Line([0, 80]);
    expect(decodeSample(line.samples[0]!)!.coordinate.error).toBe(1.5);
    expect(line.lines).toEqual([expect.stringContaining("0.json is damaged")]);
    expect(line.managers[0]!.report().rejected).toMatchObject({ dimension: 0, extent: 0 });
  },
);

test("a node whose clock went back, and which has lost its file, still replaces its old coordinate", async () => {
  const line = new Line([0, 80]);
  await line.run(30);
  line.managers[0]!.stop();
  rmSync(join(folder, "0.json"));
  wall.nowMs -= 600 * MINUTE;
  line.placesMs[0] = -200;
  const [before] = line.known(1);
  line.start(0);
  await line.run(60);
  expect(line.known(1)[0]).not.toEqual(before!);
  expect(line.known(1)[0]).toEqual(line.known(0)[0]!);
});

/** The ids that were pinged, in a cluster of so many other nodes. */
function pingsAmong(others: number): { pings: ExtraPings; pinged: string[] } {
  const pinged: string[] = [];
  const members = Array.from({ length: others }, (_, node) => ({ id: `${node}`, state: "alive" } as ClusterMember));
  const gossip = { live: others + 1, members: () => members, ping: (id: string) => pinged.push(id) };
  return { pings: new ExtraPings(gossip, () => "near"), pinged };
}

test("a node hurries for a bounded time, and in a large cluster only once", () => {
  for (const [others, total] of [[8, 2 * PINGS_OWED_MAX], [12, PINGS_OWED_MAX], [100, PINGS_OWED_MAX]] as const) {
    const { pings, pinged } = pingsAmong(others);
    for (let times = 0; times < 2; times++) {
      pings.hurry(others);
      jest.advanceTimersByTime(200 * HURRY_MS);
    }
    expect(pinged).toHaveLength(total);
  }
});

test("only in a large cluster, every third sample is of a near peer", () => {
  for (const [others, total] of [[32, 0], [33, 10]] as const) {
    const { pings, pinged } = pingsAmong(others);
    for (let probe = 0; probe < 20; probe++) {
      const before = pinged.length;
      pings.onSample("random");
      if (pinged.length > before) pings.onSample("near");
    }
    expect(pinged).toHaveLength(total);
  }
});
