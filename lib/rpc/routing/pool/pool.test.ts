import { afterEach, expect, jest, test } from "bun:test";
import { seededRandom } from "../../../base/mod.ts";
import { eachOnSteadyClock, inLongRun, rejection, settled } from "../../../base/testing/mod.ts";
import { SUBSET_DEFAULT } from "../core/subset.ts";
import { DETOUR_MS_MAX, type PooledConnection } from "./connection.ts";
import { retryDecisionWithoutClient } from "../retry/retry_decision.ts";
import { DIAL_STAGGER_MS } from "./connector.ts";
import { NEAR_MS_MAX, Pool, REFRESH_MS, SPREAD_AFTER_MS } from "./pool.ts";
import { type FakeClient, type FakeInstance, FakeService } from "./testing/fake_service.ts";
import { PASSED_OVER_FIRST_MS, PASSED_OVER_MS_MAX } from "./unreachable_instances.ts";

const clock = eachOnSteadyClock();
const { random } = Math;

afterEach(() => {
  jest.useRealTimers();
  Math.random = random;
});

/** A pool at the beginning of time, in a process whose randomness is seeded. */
class World {
  readonly service = new FakeService();
  readonly random: () => number;
  readonly pool: Pool;

  constructor(options: { seed?: number; pinned?: string } = {}) {
    clock.nowMs = 0;
    Math.random = this.random = seededRandom(options.seed ?? 1);
    this.pool = new Pool({
      service: "s",
      directory: this.service,
      connect: this.service.connect,
      pinned: options.pinned,
      routing: {},
      clock: { now: () => clock.nowMs },
    });
  }

  /** Makes a call of `method` as a client would, and has it answered at once. */
  async use(method = "m"): Promise<PooledConnection | undefined> {
    return this.#called(this.pool.pick(method) ?? await this.pool.acquire({ method }));
  }

  /** How many connections take new calls. */
  get size(): number {
    return this.pool.endpointSet.usable.length;
  }

  /** Lets `ms` pass with a call at the end, and everything settle that the call has set off. */
  async pass(ms: number): Promise<void> {
    clock.nowMs += ms;
    await this.use().catch(() => {});
    await settled();
  }

  /** The ids of the instances that are picked, in many draws. */
  picked(method = "m", draws = 200): string[] {
    const ids = Array.from({ length: draws }, () => this.#called(this.pool.pick(method))?.id ?? "none");
    return [...new Set(ids)].sort();
  }

  #called(connection: PooledConnection | undefined): PooledConnection | undefined {
    if (connection === undefined) return undefined;
    const client = this.service.clientOf(connection);
    client.beginCall();
    client.endCall();
    return connection;
  }
}

test("the first call connects to one instance, a client that goes on calling to the others", async () => {
  const world = new World();
  for (const number of [1, 2, 3]) world.service.start(number);
  await world.use();
  await settled();
  expect([world.service.lists, world.service.dials]).toEqual([1, 1]);
  await world.pass(SPREAD_AFTER_MS - 1);
  expect([world.service.lists, world.service.dials]).toEqual([1, 1]);
  await world.pass(1);
  expect([world.service.lists, world.service.dials]).toEqual([2, 3]);
  expect(world.picked()).toEqual(["s@1", "s@2", "s@3"]);
});

test("instances are listed once per period of use, and not at all without use", async () => {
  const world = new World();
  world.service.start(1);
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  expect(world.service.lists).toBe(2);
  for (let round = 0; round < 100; round++) await world.pass(REFRESH_MS / 100);
  expect(world.service.lists).toBe(3);
  clock.nowMs += 1_000 * REFRESH_MS;
  await settled();
  expect(world.service.lists).toBe(3);
  await world.pass(0);
  expect(world.service.lists).toBe(4);
});

test("a new instance gets calls within a period of use", async () => {
  const world = new World();
  world.service.start(1);
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  world.service.start(2);
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@1", "s@2"]);
});

test("an instance that drains gets no call, and who has taken its place is found at once", async () => {
  const world = new World();
  const [first] = [1, 2].map((number) => world.service.start(number));
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  world.service.drain(first!);
  world.service.start(3);
  // No time passes: discovering it is enough.
  expect(world.picked()).toEqual(["s@2"]);
  await world.pass(0);
  expect(world.picked()).toEqual(["s@2", "s@3"]);
});

test("an instance that does not say who it is gets no calls", async () => {
  const world = new World();
  world.service.start(1);
  await world.use();
  world.service.start(2).isHung = true;
  await world.pass(SPREAD_AFTER_MS);
  expect(world.picked()).toEqual(["s@1"]);
  await world.pool.close();
});

test("a client connects to a bounded number of instances, drawn at random", async () => {
  const chosen = new Set<string>();
  for (let seed = 1; seed <= 40; seed++) {
    const world = new World({ seed });
    for (let number = 1; number <= 3 * SUBSET_DEFAULT; number++) world.service.start(number);
    await world.use();
    await world.pass(SPREAD_AFTER_MS);
    await world.pass(REFRESH_MS);
    expect(world.size).toBe(SUBSET_DEFAULT);
    expect(world.service.dials).toBe(SUBSET_DEFAULT);
    for (const id of world.picked()) chosen.add(id);
  }
  expect(chosen.size).toBe(3 * SUBSET_DEFAULT);
});

inLongRun("a client of 100,000 instances connects to as few", async () => {
  const world = new World();
  for (let number = 1; number <= 100_000; number++) world.service.start(number, { distance: 1 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  expect([world.picked("m", 1_000).length, world.service.dials]).toEqual([SUBSET_DEFAULT, SUBSET_DEFAULT]);
});

test("calls that need a connection at the same time share one listing and one connection", async () => {
  const world = new World();
  for (const number of [1, 2, 3]) world.service.start(number);
  const connections = await Promise.all(Array.from({ length: 100 }, () => world.use()));
  expect(new Set(connections).size).toBe(1);
  expect([world.service.lists, world.service.dials]).toEqual([1, 1]);
});

test("a call that failed on an instance is given another one, connecting to it if need be, and none when all were tried", async () => {
  const world = new World();
  for (const number of [1, 2]) world.service.start(number);
  const first = (await world.use())!;
  const tried = new Set([first.id]);
  expect(world.pool.pick("m", undefined, tried)).toBeUndefined();
  const second = (await world.pool.acquire({ method: "m" }, tried))!;
  expect(second.id).not.toBe(first.id);
  expect(await world.pool.acquire({ method: "m" }, tried.add(second.id))).toBeUndefined();
});

test("what keeps instances from being found or connected to is the caller's error", async () => {
  const world = new World();
  expect((await rejection(world.pool.acquire({ method: "m" }))).code).toBe("NOT_FOUND");
  const instance = world.service.start(1);
  const acquiring = rejection(world.pool.acquire({ method: "m" }));
  // It has been listed by now, and is gone when it is connected to.
  world.service.kill(instance);
  expect((await acquiring).code).toBe("UNAVAILABLE");
});

test("a caller with a pin stays with its species while that runs, and goes to the newest release otherwise", async () => {
  const world = new World({ pinned: "old" });
  const old = world.service.start(1, { species: "old", release: 1 });
  for (const number of [2, 3]) world.service.start(number, { species: "new", release: 2 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  expect(world.picked()).toEqual(["s@1"]);
  world.service.drain(old);
  await world.pass(0);
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@2", "s@3"]);
  world.service.start(4, { species: "old", release: 1 });
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@4"]);
});

test("a caller without a pin moves to the newest release's species, and its old connections are closed", async () => {
  const world = new World();
  const old = world.service.start(1, { species: "old", release: 1 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  world.service.start(2, { species: "new", release: 2 });
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@2"]);
  for (let round = 0; round < 3; round++) await world.pass(REFRESH_MS);
  expect([...old.connections]).toEqual([]);
  expect(world.size).toBe(1);
});

test("a connection is not closed while it has calls in flight", async () => {
  const world = new World();
  const old = world.service.start(1, { species: "old", release: 1 });
  await world.use();
  const [client] = [...old.connections];
  client!.beginCall();
  world.service.start(2, { species: "new", release: 2 });
  for (let round = 0; round < 5; round++) await world.pass(REFRESH_MS);
  expect(client!.isClosed).toBe(false);
  client!.endCall();
  await world.pass(REFRESH_MS);
  expect(client!.isClosed).toBe(true);
});

test("a method that does not fit the best species is called on the next one, others stay", async () => {
  const world = new World({ pinned: "old" });
  world.service.start(1, { species: "newest", release: 3 });
  world.service.start(2, { species: "newer", release: 2 });
  const first = (await world.use("gone"))!;
  expect(first.species).toBe("newest");
  world.pool.noteMismatch(first, "gone");
  const second = (await world.pool.acquire({ method: "gone" }, new Set([first.id])))!;
  expect(second.species).toBe("newer");
  expect(world.picked("gone")).toEqual(["s@2"]);
  expect(world.picked("kept")).toEqual(["s@1"]);
  world.pool.noteMismatch(second, "gone");
  expect(await world.pool.acquire({ method: "gone" }, new Set([first.id, second.id]))).toBeUndefined();
  // The next call is told by the best species what is wrong.
  expect(world.picked("gone")).toEqual(["s@1"]);
});

test("the nearest instances get all calls, however many there are farther away", async () => {
  const world = new World();
  world.service.start(1, { distance: 3 });
  world.service.start(2, { distance: 2 });
  for (const number of [3, 4]) world.service.start(number, { distance: 1 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@3", "s@4"]);
  expect(world.service.dials).toBe(2);
});

test("when the near ones are gone the next ones get the calls at once, and the near ones again when they are back", async () => {
  const world = new World();
  const near = [1, 2].map((number) => world.service.start(number));
  const far = world.service.start(3, { distance: 2 });
  world.service.start(4, { distance: 3 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  world.service.drain(near[0]!);
  expect(world.picked()).toEqual(["s@2"]);
  world.service.kill(near[1]!);
  // No time passes between the death and the next call.
  expect((await world.use())!.id).toBe("s@3");
  expect(world.picked()).toEqual(["s@3"]);
  world.service.start(1);
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@1"]);
  for (let round = 0; round < 3; round++) await world.pass(REFRESH_MS);
  expect([...far.connections]).toEqual([]);
});

test("a better species is worth a longer way", async () => {
  const world = new World({ pinned: "mine" });
  world.service.start(1, { species: "other", release: 9 });
  world.service.start(2, { species: "mine", release: 1, distance: 3 });
  expect((await world.use())!.id).toBe("s@2");
});

test("a call that failed on a near instance is made on the other near ones before it goes farther", async () => {
  const world = new World();
  for (const number of [1, 2]) world.service.start(number);
  world.service.start(3, { distance: 1 });
  const tried = new Set<string>();
  const order: string[] = [];
  for (let attempt = 0; attempt < 3; attempt++) {
    const { id } = (world.pool.pick("m", undefined, tried) ?? await world.pool.acquire({ method: "m" }, tried))!;
    order.push(id);
    tried.add(id);
  }
  expect(order.slice(0, 2).sort()).toEqual(["s@1", "s@2"]);
  expect(order[2]).toBe("s@3");
  expect(await world.pool.acquire({ method: "m" }, tried)).toBeUndefined();
});

test("a near instance that refuses connections costs no call, and is passed over for a while", async () => {
  const world = new World();
  const near = world.service.start(1, { distance: 1 });
  near.reach = "refuses";
  world.service.start(2, { distance: 2 });
  expect((await world.use())!.id).toBe("s@2");
  const dialsFirst = world.service.dials;
  await world.pass(PASSED_OVER_FIRST_MS - 1);
  expect(world.service.dials).toBe(dialsFirst);
  near.reach = "reachable";
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@1"]);
});

test("who is never reached is tried ever less often, and still when nobody else is there", async () => {
  const world = new World();
  world.service.start(1, { distance: 1 }).reach = "refuses";
  const far = world.service.start(2, { distance: 2 });
  await world.use();
  for (let round = 0; round < 100; round++) await world.pass(REFRESH_MS);
  // After 1, 3, 7, 15, 31 s and then every 30 s, beside the first attempt and the one to the far instance.
  expect(world.service.dials).toBe(2 + 5 + Math.floor((100 * REFRESH_MS - 31_000) / PASSED_OVER_MS_MAX));
  world.service.kill(far);
  expect((await rejection(world.pool.acquire({ method: "m" }))).code).toBe("UNAVAILABLE");
});

test("a near instance that keeps quiet when it is connected to is not waited for alone", async () => {
  jest.useFakeTimers();
  const world = new World();
  world.service.start(1, { distance: 1 }).reach = "silent";
  world.service.start(2, { distance: 2 });
  let reached: string | undefined;
  const using = world.use().then((connection) => void (reached = connection!.id));
  await settled();
  jest.advanceTimersByTime(DIAL_STAGGER_MS - 1);
  await settled();
  expect([reached, world.service.dials]).toEqual([undefined, 1]);
  jest.advanceTimersByTime(1);
  await using;
  expect([reached, world.service.dials]).toEqual(["s@2", 2]);
});

test("when an instance of this machine takes a connection and says nothing, the next one is tried as well", async () => {
  jest.useFakeTimers();
  const world = new World();
  world.service.start(1).isHung = true;
  world.service.start(2, { distance: 1 });
  let reached: string | undefined;
  const using = world.use().then((connection) => void (reached = connection!.id));
  await settled();
  expect([reached, world.service.dials]).toEqual([undefined, 1]);
  jest.advanceTimersByTime(DIAL_STAGGER_MS);
  await using;
  expect([reached, world.service.dials]).toEqual(["s@2", 2]);
});

test("a call that waits for a slow instance while another call reaches a faster one is made again", async () => {
  jest.useFakeTimers();
  const world = new World();
  world.service.start(1).isHung = true;
  world.service.start(2, { distance: 1 });
  const waiting = rejection(world.pool.acquire({ method: "m" }, new Set(["s@2"])));
  const other = world.use();
  await settled();
  jest.advanceTimersByTime(DIAL_STAGGER_MS);
  expect((await other)?.id).toBe("s@2");
  expect(retryDecisionWithoutClient(await waiting)).toBe("again");
});

test("when all instances nearby say nothing, the other nodes are asked as well", async () => {
  jest.useFakeTimers();
  const world = new World();
  world.service.start(1).isHung = true;
  world.service.onFind = (reach) => {
    if (reach === "everywhere" && world.service.instances.size === 1) world.service.start(2, { distance: 1 });
  };
  const using = world.use();
  await settled();
  jest.advanceTimersByTime(NEAR_MS_MAX);
  expect((await using)?.id).toBe("s@2");
});

test("an instance that is not listed any more gets no calls while another one is, and all of them when none is", async () => {
  const world = new World();
  const first = world.service.start(1, { distance: 1 });
  world.service.start(2, { distance: 2 });
  await world.use();
  await world.pass(SPREAD_AFTER_MS);
  expect(world.picked()).toEqual(["s@1"]);
  // Its connection lives, as that of a machine without power does.
  world.service.instances.delete(first.id);
  await world.pass(REFRESH_MS);
  await world.pass(REFRESH_MS);
  expect(world.picked()).toEqual(["s@2"]);
  const alone = new World();
  const only = alone.service.start(1, { distance: 1 });
  await alone.use();
  await alone.pass(SPREAD_AFTER_MS);
  alone.service.instances.delete(only.id);
  await alone.pass(REFRESH_MS);
  expect(alone.picked()).toEqual(["s@1"]);
});

test("an instance elsewhere that is listed no more is doubted at once, even by who only waits for its answer", async () => {
  const world = new World();
  const near = world.service.start(1);
  const far = world.service.start(2, { distance: 2 });
  world.service.vanish(near);
  await world.use();
  const [client] = far.connections;
  world.service.tell();
  await settled();
  expect(client!.doubts).toBe(0);
  world.service.vanish(far);
  world.service.tell();
  await settled();
  world.service.tell();
  await settled();
  expect(client!.doubts).toBe(1);
});

test("an instance elsewhere that has been started again is another process: its connection is doubted, and a new one made", async () => {
  const world = new World();
  const far = world.service.start(1, { distance: 1 });
  await world.use();
  const [client] = far.connections;
  far.place = "second";
  world.service.tell();
  await settled();
  const [next] = far.connections;
  expect([client!.doubts, far.connections.size, next === client]).toEqual([1, 1, false]);
});

test("an instance elsewhere that is gone gets no call, although another one that is listed has to be connected to first", async () => {
  const world = new World();
  const gone = world.service.start(1, { distance: 1 });
  await world.use();
  world.service.vanish(gone);
  world.service.start(2, { distance: 3 });
  world.service.tell();
  await settled();
  expect((await world.use())?.id).toBe("s@2");
});

test("what changes while the instances are being listed, or others connected to, is heard", async () => {
  const world = new World();
  const first = world.service.start(1, { distance: 1 });
  const second = world.service.start(2, { distance: 1 });
  second.reach = "silent";
  await world.use();
  const [client] = first.connections.size > 0 ? first.connections : second.connections;
  await world.pass(SPREAD_AFTER_MS);
  world.service.tell();
  world.service.vanish(first);
  world.service.tell();
  await settled();
  expect(client!.doubts).toBe(1);
});

test("an instance whose machine falls silent is doubted once, and gets its calls as before while it answers", async () => {
  const world = new World();
  const near = world.service.start(1, { distance: 1 });
  world.service.start(2, { distance: 2 });
  await world.use();
  const [client] = near.connections;
  near.isSilent = true;
  for (let times = 0; times < 2; times++) {
    world.service.tell();
    await settled();
  }
  expect([client!.doubts, client!.isDoubted, ...world.picked()]).toEqual([1, true, "s@1"]);
  near.isSilent = false;
  world.service.tell();
  await settled();
  expect(client!.isDoubted).toBe(false);
  near.isSilent = true;
  world.service.tell();
  await settled();
  expect([client!.doubts, ...world.picked()]).toEqual([2, "s@1"]);
});

test("an instance whose machine is silent is connected to after all that are not, however near it is", async () => {
  const world = new World();
  world.service.start(1, { distance: 1 }).isSilent = true;
  world.service.start(2, { distance: 3 });
  expect((await world.use())?.id).toBe("s@2");
});

test("a connection through a relay gives way to a new one after a while, and its calls finish", async () => {
  const world = new World();
  const far = world.service.start(1, { distance: 1 });
  await world.use();
  const [relayed] = far.connections;
  relayed!.transport = "relay";
  relayed!.beginCall();
  await world.pass(DETOUR_MS_MAX - 1);
  expect(far.connections.size).toBe(1);
  await world.pass(REFRESH_MS);
  const direct = [...far.connections].find((client) => client !== relayed);
  expect([direct !== undefined, relayed!.isClosed]).toEqual([true, false]);
  expect((await world.use())?.client).toBe(direct!);
  relayed!.endCall();
  await world.pass(REFRESH_MS);
  expect([relayed!.isClosed, ...far.connections]).toEqual([true, direct!]);
  await world.pass(DETOUR_MS_MAX);
  expect([...far.connections]).toEqual([direct!]);
});

test("a connection gives way once when another transport has become faster, and its calls finish", async () => {
  const world = new World();
  const far = world.service.start(1, { distance: 1 });
  await world.use();
  const [old] = far.connections;
  old!.beginCall();
  far.fasterTransport = "tls";
  await world.pass(REFRESH_MS);
  expect([far.connections.size, old!.isClosed]).toEqual([2, false]);
  old!.endCall();
  // The new connection is not over TLS either, as behind a firewall.
  await world.pass(5 * REFRESH_MS);
  expect([old!.isClosed, world.service.dials]).toEqual([true, 2]);
});

test("an instance of this machine is not doubted: its end shows", async () => {
  const world = new World();
  const near = world.service.start(1);
  await world.use();
  world.service.vanish(near);
  world.service.tell();
  await settled();
  expect([...near.connections][0]!.doubts).toBe(0);
});

test("what a directory says after the end of the pool sets nothing off", async () => {
  const world = new World();
  world.service.start(1);
  await world.use();
  await world.pool.close();
  const { lists } = world.service;
  world.service.tell();
  await settled();
  expect(world.service.lists).toBe(lists);
});

test("a pool that is closed while instances refuse connects to none of the others", async () => {
  const world = new World();
  for (const number of [1, 2, 3]) world.service.start(number, { distance: 1 }).reach = "refuses";
  const connecting = rejection(world.pool.acquire({ method: "m" }));
  await world.service.nextDial();
  await world.pool.close();
  await connecting;
  expect(world.service.dials).toBe(1);
});

test("a closed pool has no connections and makes none", async () => {
  const world = new World();
  const instance = world.service.start(1);
  const connecting = rejection(world.pool.acquire({ method: "m" }));
  await world.pool.close();
  expect((await connecting).code).toBe("FAILED_PRECONDITION");
  expect((await rejection(world.pool.acquire({ method: "m" }))).message).toBe("calling s: this client is closed");
  expect([...instance.connections]).toEqual([]);
  const other = new World();
  const reached = other.service.start(1);
  const late = rejection(other.pool.acquire({ method: "m" }));
  await other.service.nextDial();
  await other.pool.close();
  expect((await late).code).toBe("FAILED_PRECONDITION");
  expect([...reached.connections]).toEqual([]);
});

/** What may happen to a service, by how often it does. */
const EVENTS = ["start", "start", "drain", "kill", "hang", "answer", "pass", "call", "call", "call"] as const;

inLongRun(
  "whatever instances do, calls go to living ones of the best species, and in quiet times to all the nearest of them",
  async () => {
    for (let seed = 1; seed <= 300; seed++) {
      const pinned = seed % 3 === 0 ? "b" : undefined;
      const world = new World({ seed, ...(pinned === undefined ? {} : { pinned }) });
      const { service, pool, random } = world;
      const flying: FakeClient[] = [];
      let release = 1;
      const anyInstance = (): FakeInstance | undefined =>
        [...service.instances.values()][Math.floor(random() * service.instances.size)];
      for (let step = 0; step < 120; step++) {
        const event = EVENTS[Math.floor(random() * EVENTS.length)]!;
        const instance = anyInstance();
        if (event === "start") {
          const free = Array.from({ length: 12 }, (_, n) => n + 1).filter((n) => !service.instances.has(`s@${n}`));
          if (random() < 0.1) release++;
          const distance = seed % 2 === 0 ? 0 : Math.floor(random() * 4) as 0 | 1 | 2 | 3;
          // A release that has an older one's species is on trial beside it, and that is always on the same machine.
          const species = seed % 2 === 0 || release < 4 ? "abc"[release % 3]! : `r${release}`;
          if (free[0] !== undefined) service.start(free[0], { release, species, distance });
        } else if (event === "drain" && instance) service.drain(instance);
        else if (event === "kill" && instance) service.kill(instance);
        else if (event === "answer") {
          const client = flying.splice(Math.floor(random() * flying.length), 1)[0];
          client?.endCall();
        } else if (event === "pass") await world.pass(random() * REFRESH_MS);
        else if (event === "call") {
          const connection = await world.use().catch(() => undefined);
          if (connection !== undefined) {
            const client = service.clientOf(connection);
            const isLive = service.instances.get(connection.id) === client.instance;
            // Between its picking and this line nothing happens, so what is picked lives.
            expect([isLive, client.draining, client.isClosed], `seed ${seed}`).toEqual([true, false, false]);
            client.beginCall();
            flying.push(client);
          }
        }
        expect(world.size, `seed ${seed}`).toBeLessThanOrEqual(12);
        for (const { connections } of service.instances.values()) {
          expect([...connections].filter((client) => !client.draining).length, `seed ${seed}`).toBeLessThanOrEqual(2);
        }
      }
      if (service.instances.size === 0) service.start(1, { release });
      for (const client of flying) client.endCall();
      // Wait until the pool no longer skips the instances that it failed to reach.
      for (let round = 0; round < 2; round++) await world.pass(PASSED_OVER_MS_MAX);
      for (let round = 0; round < 4; round++) await world.pass(REFRESH_MS);
      const running = [...service.instances.values()];
      const newest = Math.max(...running.map((instance) => instance.release));
      const best = running.some(({ species }) => species === pinned)
        ? pinned
        : running.find((instance) => instance.release === newest)!.species;
      const ofSpecies = running.filter(({ species }) => species === best);
      const nearest = Math.min(...ofSpecies.map(({ distance }) => distance));
      const wanted = ofSpecies.filter(({ distance }) => distance === nearest).map(({ id }) => id).sort();
      const picked = world.picked("m", 1_000);
      expect(picked.length, `seed ${seed}`).toBe(Math.min(wanted.length, SUBSET_DEFAULT));
      expect(wanted, `seed ${seed}`).toEqual(expect.arrayContaining(picked));
      await pool.close();
      for (const { connections } of running) expect([...connections], `seed ${seed}`).toEqual([]);
    }
  },
);

test("connections tell which transport they use now, and that they differ while some have not moved yet", async () => {
  const world = new World();
  const instances = [1, 2].map((number) => world.service.start(number));
  expect(world.pool.transport).toBeUndefined();
  await world.use();
  expect(world.pool.transport).toBe("uds");
  await world.pass(SPREAD_AFTER_MS);
  const [first, second] = instances.flatMap(({ connections }) => [...connections]);
  first!.transport = "shm";
  expect(world.pool.transport).toBe("mixed");
  second!.transport = "shm";
  expect(world.pool.transport).toBe("shm");
  await world.pool.close();
  expect(world.pool.transport).toBeUndefined();
});

test.each(["", "gone"])(
  "a caller that is pinned to %j waits for the newest species beside an old one",
  async (pinned) => {
    const world = new World({ ...pinned && { pinned } });
    const { service } = world;
    service.kept = { species: ["new", "old"], newest: ["new"] };
    service.start(1, { species: "old" });
    service.onWake = (species) => service.start(2, { species, release: 2 });
    expect((await world.use())!.species).toBe("new");
    service.kill(service.instances.get("s@2")!);
    await settled();
    expect((await world.use())!.species).toBe("new");
  },
);

test("the cluster says which species is the newest, whatever numbers the nodes have given", async () => {
  const world = new World();
  world.service.kept = { species: ["new", "old"], newest: ["new"] };
  world.service.start(1, { species: "old", release: 7 });
  world.service.start(2, { species: "new", release: 3, distance: 1 });
  expect((await world.use())!.species).toBe("new");
});

test("during a roll-out the species before gets the calls until the new one runs", async () => {
  const world = new World();
  world.service.kept = { species: ["next", "new", "old"], newest: ["next", "new"] };
  world.service.start(1, { species: "old", release: 7 });
  world.service.start(2, { species: "new", release: 3 });
  world.service.onWake = () => expect.unreachable();
  expect((await world.use())!.species).toBe("new");
});
