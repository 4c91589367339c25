import { expect, test } from "bun:test";
import type { AgentParts } from "./agent_parts.ts";
import { Lifecycle } from "./lifecycle.ts";
import { phasesOf } from "./phases.ts";

/** The agent's phases, with parts that only record their calls. */
class World {
  readonly lifecycle: Lifecycle;
  readonly #calls: string[] = [];
  readonly #effects = new Map<string, () => unknown>();

  constructor() {
    const fake = (name: string, ...methods: string[]): object =>
      Object.fromEntries(methods.map((method) => [method, () => this.#record(`${name}.${method}`)]));
    const supervisor = { processes: { inProcessRoles: fake("roles", "pause", "resume") } };
    const manager = fake("leases", "renewAll", "beforeRestart", "resume", "persistPermits");
    const leases = { ...fake("leases", "prepare", "begin", "close"), manager };
    const network = fake("network", "drainRelays", "resumeRelays");
    const parts = {
      services: { ...fake("services", "prune", "changesDone", "close"), store: fake("store", "close"), supervisor },
      cluster: { ...fake("cluster", "begin", "pause", "resume", "end"), network },
      kept: { ...fake("fleet", "begin", "end"), fleet: fake("fleet", "handOver"), leases },
      events: fake("events", "begin", "flushed", "end"),
      gatewayFeed: fake("gateways", "endStreams", "allowStreams"),
      bridges: fake("bridges", "end"),
      openHost: { begin: () => {}, end: () => {} },
      images: fake("images", "close"),
      workers: fake("workers", "open", "start", "stop"),
      notify: fake("notify", "begin"),
      lend: fake("lend"),
      delegation: { part: fake("delegation") },
      logArchiver: fake("logs"),
      backup: fake("backup"),
      grants: fake("grants", "begin"),
      expiry: fake("expiry", "begin"),
      history: fake("history", "begin", "end"),
      roleRenewal: fake("roles", "settle"),
    };
    this.lifecycle = new Lifecycle(phasesOf(parts as unknown as AgentParts));
  }

  static async running(): Promise<World> {
    const world = new World();
    await world.lifecycle.open();
    world.lifecycle.start();
    await world.lifecycle.settled();
    world.take();
    return world;
  }

  /** Returns the calls since the last `take`. */
  take(): string {
    return this.#calls.splice(0).join(" ");
  }

  fail(call: string): void {
    this.#effects.set(call, () => {
      throw new Error(`${call} failed`);
    });
  }

  /** Makes a call wait. Resolves when it is made, to the function that lets it return. */
  hold(call: string): Promise<() => void> {
    return new Promise((reached) => this.#effects.set(call, () => new Promise<void>((release) => reached(release))));
  }

  upgrade(): Promise<void> {
    return this.lifecycle.whilePaused(() => this.#record("exec"));
  }

  #record(call: string): unknown {
    this.#calls.push(call);
    return this.#effects.get(call)?.();
  }
}

const CLOSE = "services.close images.close store.close";
const STOP =
  `services.close history.end images.close fleet.end workers.stop fleet.handOver bridges.end events.end gateways.endStreams cluster.end ${CLOSE}`;
const QUIESCE = "network.drainRelays services.changesDone leases.beforeRestart services.changesDone";

test("the agent adopts its workers, starts at once, and renews its roles after the network and the leases", async () => {
  const world = new World();
  await world.lifecycle.open();
  expect(world.take()).toBe("leases.prepare workers.open");
  const renewing = world.hold("leases.renewAll");
  world.lifecycle.start();
  expect(world.take()).toBe(
    "events.begin leases.begin workers.start services.prune notify.begin grants.begin expiry.begin " +
      "history.begin cluster.begin",
  );
  const release = await renewing;
  expect(world.take()).toBe("leases.renewAll fleet.begin");
  release();
  await world.lifecycle.settled();
  expect(world.take()).toBe("roles.settle");
});

test("a start that fails closes the state, leaves the workers alone, and reports the first error", async () => {
  const world = new World();
  world.fail("leases.prepare");
  world.fail("services.close");
  await expect(world.lifecycle.open()).rejects.toThrow("leases.prepare failed");
  expect(world.take()).toBe(`leases.prepare ${CLOSE}`);
});

test("a stop before the agent serves leaves the workers running, and nothing starts after it", async () => {
  const world = new World();
  await world.lifecycle.open();
  await world.lifecycle.end("stop");
  world.lifecycle.start();
  expect(world.take()).toBe(`leases.prepare workers.open ${CLOSE}`);
});

test("a stop does not wait for a network that is starting, and the later phases never begin", async () => {
  const world = new World();
  const connecting = world.hold("cluster.begin");
  await world.lifecycle.open();
  world.lifecycle.start();
  world.take();
  await world.lifecycle.end("stop");
  (await connecting)();
  await world.lifecycle.settled();
  expect(world.take()).toBe(STOP);
});

test("a stop ends the workers before all that they use, and each part once", async () => {
  const world = await World.running();
  await Promise.all([world.lifecycle.end("stop"), world.lifecycle.end("giveWay")]);
  expect(world.take()).toBe(STOP);
});

test("a part that fails to stop does not keep the others from stopping", async () => {
  const world = await World.running();
  world.fail("fleet.end");
  await expect(world.lifecycle.end("stop")).rejects.toThrow("fleet.end failed");
  expect(world.take()).toBe(STOP);
});

test("an agent that gives way drains no worker, says no goodbye, and frees all its ports together", async () => {
  const world = await World.running();
  const pausing = world.hold("cluster.pause");
  const ended = world.lifecycle.end("giveWay");
  const release = await pausing;
  expect(world.take()).toBe(
    "services.close history.end images.close fleet.end leases.close events.end gateways.endStreams cluster.pause roles.pause",
  );
  release();
  await ended;
  expect(world.take()).toBe(CLOSE);
});

test("an upgrade renews the leases before it pauses; if it fails, the agent resumes and can try again", async () => {
  const world = await World.running();
  world.fail("exec");
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(Promise.all([world.upgrade(), world.upgrade()])).rejects.toThrow("exec failed");
    expect(world.take()).toBe(
      `${QUIESCE} roles.pause gateways.endStreams cluster.pause events.flushed leases.persistPermits exec ` +
        "cluster.resume gateways.allowStreams roles.resume leases.resume network.resumeRelays",
    );
  }
});

test("after a failed pause, only the parts that it reached resume", async () => {
  const world = await World.running();
  world.fail("roles.pause");
  await expect(world.upgrade()).rejects.toThrow("roles.pause failed");
  expect(world.take()).toBe(`${QUIESCE} roles.pause roles.resume leases.resume network.resumeRelays`);
});

test.each(
  [
    ["stop", "network.drainRelays", "network.resumeRelays"],
    ["stop", "roles.pause", "roles.resume leases.resume network.resumeRelays"],
    [
      "stop",
      "leases.persistPermits",
      "cluster.resume gateways.allowStreams roles.resume leases.resume network.resumeRelays",
    ],
    ["giveWay", "events.flushed", ""],
  ] as const,
)("%s during %s cancels an upgrade", async (ending, call, resumed) => {
  const world = await World.running();
  const pausing = world.hold(call);
  const upgraded = world.upgrade();
  const release = await pausing;
  await world.lifecycle.end(ending);
  world.take();
  release();
  await upgraded;
  expect(world.take()).toBe(resumed);
});
