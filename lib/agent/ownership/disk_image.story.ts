import { expect, test } from "bun:test";
import { MS, SECOND } from "../../base/mod.ts";
import { CURRENT } from "../../fleet/core/testing/hello_service_fixture.ts";
import { LEASE_MS } from "../../fleet/exactly_one/lease_renewer.ts";
import { counterOfOwner } from "../../data/replication/mod.ts";
import type { PolicyKeys } from "../../package/data_policy/mod.ts";
import { SPANS_MAX } from "../../data/replication/sent_log.ts";
import { SERVICE } from "./testing/releases.ts";
import type { SimulatedNode } from "./testing/simulated_node.ts";
import { World } from "./testing/world.ts";

const MANUAL: PolicyKeys = { copies: 2, minCopies: 1, failover: "manual" };

interface Scene {
  readonly world: World;
  readonly owner: SimulatedNode;
  readonly follower: SimulatedNode;
  /** Waits for a further write, and boots the owner from the image. Returns the rows that its disk had. */
  bootImage(): ReadonlySet<string>;
}

/** Starts the service, and takes an image of its owner's disk. */
function withImage(settings: PolicyKeys = MANUAL): Scene {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT, CURRENT], settings });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.serving!;
  const image = owner.platter.image();
  const bootImage = (): ReadonlySet<string> => {
    world.untilWritten();
    world.run(5 * SECOND);
    owner.cutPower();
    const { rows } = owner.platter;
    Object.assign(owner.platter, image);
    reboot(owner);
    return rows;
  };
  return { world, owner, follower: world.nodes.find(({ platter }) => platter.state?.role === "follower")!, bootImage };
}

function reboot(node: SimulatedNode): void {
  node.cutPower();
  node.startAgent();
}

function expectWait({ world, owner }: Scene): void {
  world.run(2 * LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
  expect(owner.agent!.replica().problem).toContain("its disk has gone back");
}

test.each([false, true])("an owner does not start on an image of its epoch (store down: %j)", (isDown) => {
  const scene = withImage();
  const { world, owner, follower } = scene;
  const rows = scene.bootImage();
  world.store.isDown = isDown;
  expectWait(scene);
  expect(counterOfOwner(owner.platter.state!)).toBe(0);
  world.isolate(owner);
  reboot(owner);
  expectWait(scene);
  world.repair();
  follower.takeOver();
  world.untilWritten();
  expect(rows.isSubsetOf(world.serving!.platter.rows)).toBe(true);
});

test("an owner does not start on an image from before the reservation", () => {
  const scene = withImage({ copies: 2 });
  const { world, owner } = scene;
  world.deploy(owner, "good", MANUAL);
  world.until(() => world.isSettled && owner.platter.state!.reservation !== undefined, "the data is not reserved");
  scene.bootImage();
  expectWait(scene);
});

test("the store shows an image of an earlier epoch while the follower is away", () => {
  const scene = withImage();
  reboot(scene.owner);
  scene.world.untilWritten();
  scene.follower.cutPower();
  scene.bootImage();
  expectWait(scene);
});

test.each([[0, 0], [1, 0], [1, 2], [2, 0]])(
  "an owner that starts on an image while it is cut off destroys no write (%d reboots before, %d after)",
  (before, after) => {
    const scene = withImage();
    const { world, owner, follower } = scene;
    for (let count = 0; count < before; count++) (reboot(owner), world.untilWritten());
    scene.bootImage();
    const lost = new Set(follower.platter.rows);
    world.isolate(owner);
    world.invariants.onUnnoticedImage(owner.platter.state!.history);
    for (let count = 0; count <= after; count++) (reboot(owner), world.untilWritten());
    world.repair();
    if (follower.platter.state!.epoch > owner.platter.state!.epoch) expectWait(scene);
    else {
      world.until(() => !lost.isSubsetOf(follower.platter.rows), "the follower does not follow");
      expect(follower.platter.forks).toBe(1);
      world.untilWritten();
    }
    expect(world.invariants.areAllKept(world)).toBe(true);
  },
);

test("a power cut at any moment of a write is not taken for an image", () => {
  const { world, owner, owner: { platter }, follower } = withImage();
  for (let delayMs = 0; delayMs < 150 * MS; delayMs += 15 * MS) {
    world.until(() => platter.rows.size > platter.synced.size, "no write begins", undefined, 1 * MS);
    world.run(delayMs);
    reboot(owner);
    world.until(() => world.serving === owner, "the owner waits", 5 * SECOND);
    world.untilWritten();
  }
  expect(follower.platter.forks).toBe(0);
});

function shutDown(world: World, node: SimulatedNode): void {
  let hasEnded = false;
  void node.agent!.end().then(() => hasEnded = true);
  world.until(() => hasEnded, "the agent does not end");
  node.cutPower();
}

/** Takes an image of a stopped owner, lets it write `rows` until `end`, and restores the image. */
function withImageOfStop(
  end: "shutdown" | "power cut",
  hasStore: boolean,
  settings: PolicyKeys,
): Omit<Scene, "bootImage"> & { rows: Set<string> } {
  const world = new World({ seed: 1, nodes: [CURRENT, CURRENT], settings });
  world.until(() => world.store.stored.record!.isComplete, "the copies are not made");
  const owner = world.serving!;
  const follower = world.nodes.find((node) => node !== owner)!;
  shutDown(world, owner);
  const image = owner.platter.image();
  const stored = world.store.stored;
  owner.startAgent();
  world.untilWritten();
  expect(world.serving!.name).toBe(owner.name);
  const rows = new Set(follower.platter.rows);

  if (end === "shutdown") shutDown(world, owner);
  else owner.cutPower();
  Object.assign(owner.platter, image);
  if (hasStore) world.store.stored = stored;
  return { world, owner, follower, rows };
}

test.each(
  [
    { end: "shutdown", hasStore: false, startsLate: false },
    { end: "shutdown", hasStore: false, startsLate: true },
    { end: "power cut", hasStore: false, startsLate: false },
    { end: "shutdown", hasStore: true, startsLate: false },
  ] as const,
)("with automatic failover, an image of a stopped owner replaces no later write: %j", (story) => {
  const { world, owner, follower, rows } = withImageOfStop(story.end, story.hasStore, { copies: 2 });
  if (story.startsLate) follower.cutPower();
  owner.startAgent();
  world.run(3 * LEASE_MS);
  expect(owner.platter.state!.history).toBe(follower.platter.state!.history);
  if (story.startsLate) follower.startAgent();
  if (story.hasStore) follower.takeOver();
  world.untilWritten();
  world.until(() => world.nodes.every(({ platter }) => rows.isSubsetOf(platter.rows)), "a copy lacks writes");
});

test.each([[false, 0], [true, 0], [false, 2], [true, 2]])(
  "a follower that returns after such a start keeps its history (store on the image: %j, %d reboots)",
  (hasStore, reboots) => {
    const { world, owner, follower, rows } = withImageOfStop("power cut", hasStore, { copies: 2, minCopies: 1 });
    follower.cutPower();
    world.invariants.onUnnoticedImage(owner.platter.state!.history);
    owner.startAgent();
    world.untilWritten();
    for (let count = 0; count < reboots; count++) (reboot(owner), world.untilWritten());
    follower.startAgent();
    world.until(() => !rows.isSubsetOf(follower.platter.rows), "the follower does not follow");
    expect([follower.platter.forks, rows.isSubsetOf(follower.platter.setAside)]).toEqual([1, true]);
  },
);

test.each([
  { event: "a move", reboots: 0 },
  { event: "its replacement", reboots: 0 },
  { event: "its replacement", reboots: SPANS_MAX + 1 },
])("a follower keeps the lost writes if it returns after $event and $reboots reboots", ({ event, reboots }) => {
  const { world, owner, follower } = withImage();
  const third = world.nodes.find((node) => node !== owner && node !== follower)!;
  const image = owner.platter.image();
  world.untilWritten();
  follower.cutPower();
  const lost = new Set(follower.platter.rows);
  owner.cutPower();
  Object.assign(owner.platter, image);
  world.invariants.onUnnoticedImage(owner.platter.state!.history);
  world.invariants.restored.add(follower.name);
  owner.startAgent();
  world.untilWritten();
  if (event === "a move") {
    owner.member.move(SERVICE, owner.member, third.member);
    world.until(() => world.serving === third, "the data does not move");
    world.deploy(third, "good", { ...MANUAL, copies: 3 });
  } else owner.member.resize(SERVICE, { replaceAfterMs: 1 * SECOND });
  world.until(() => third.platter.state !== undefined, "the third node gets no copy");
  world.run(10 * SECOND);
  for (let count = 0; count < reboots; count++) (reboot(owner), world.untilWritten());
  follower.startAgent();
  world.until(() => !lost.isSubsetOf(follower.platter.rows), "the follower keeps its copy");
  expect(lost.isSubsetOf(follower.platter.setAside)).toBe(true);
});

test.each([false, true])("a follower keeps a batch that an owner with its memory lacks (restart: %j)", (restarts) => {
  const { world, owner, follower, follower: { platter } } = withImage({ copies: 2 });
  follower.cutPower();
  platter.position = { ...platter.position!, counter: platter.position!.counter + 1000 };
  platter.rows.add("after the image");
  platter.sync();
  if (restarts) {
    const { epoch } = owner.platter.state!;
    world.run(10 * SECOND);
    owner.startAgent();
    world.until(() => owner.platter.state!.epoch > epoch, "no epoch begins");
  }
  follower.startAgent();
  world.until(() => !platter.rows.has("after the image"), "the follower does not follow");
  expect([world.serving?.name, platter.setAside.has("after the image")]).toEqual([owner.name, true]);
});

function untilCopiedBeyond(world: World, counter: number): void {
  const isBeyond = ({ platter }: SimulatedNode): boolean => (platter.position?.counter ?? 0) > counter;
  while (!world.nodes.some(isBeyond)) world.untilWritten();
}

test.each([0, 20])("a follower that is %d batches ahead returns after its owner has made more writes", (lost) => {
  const { world, owner, follower, follower: { platter } } = withImage({ copies: 3 });
  follower.cutPower();
  const counter = platter.position!.counter + lost;
  platter.position = { ...platter.position!, counter };
  untilCopiedBeyond(world, counter);
  follower.startAgent();
  world.until(() => platter.position!.counter > counter, "the follower does not follow");
  expect([world.serving?.name, platter.forks]).toEqual([owner.name, lost === 0 ? 0 : 1]);
});

test.each([
  { name: "has sent it another batch with that counter", isAwayAtImage: false },
  { name: "has sent it nothing in this epoch", isAwayAtImage: true },
])("a follower keeps one lost batch although its owner $name", ({ isAwayAtImage }) => {
  const { world, owner, follower, follower: { platter } } = withImage({ ...MANUAL, copies: 3 });
  const other = world.nodes.find((node) => node !== owner && node !== follower)!;
  follower.cutPower();
  if (isAwayAtImage) {
    owner.startAgent();
    world.until(() => other.platter.position!.epoch > platter.position!.epoch, "no epoch begins");
  }
  const { epoch, counter } = (isAwayAtImage ? other.platter : platter).position!;
  platter.position = { epoch, counter: counter + 1, checksum: "of the lost batch" };
  platter.rows.add("after the image");
  platter.sync();
  untilCopiedBeyond(world, counter + 1);
  follower.startAgent();
  world.until(() => !platter.rows.has("after the image"), "the follower does not follow");
  expect([platter.forks, platter.setAside.has("after the image")]).toEqual([1, true]);
});

/** Restores a node's disk from an image that is `ageMs` old when `end` has stopped the owner. */
function restoreAfter(world: World, node: SimulatedNode, ageMs: number, end: () => void): void {
  const image = node.platter.image();
  world.untilWritten();
  world.run(ageMs);
  end();
  node.cutPower();
  Object.assign(node.platter, image);
  world.invariants.restored.add(node.name);
  node.startAgent();
}

test.each([0, 1])("an image of follower %d leaves the failover to the other follower", (index) => {
  const { world, owner } = withImage({ copies: 3 });
  const followers = world.nodes.filter((node) => node !== owner);
  restoreAfter(world, followers[index]!, 15 * SECOND, () => owner.cutPower());
  world.untilWritten();
  expect(world.serving!.name).toBe(followers[1 - index]!.name);
});

test("an image of the only follower waits for a takeover by the crashed owner", () => {
  const { world, owner, follower } = withImage({ copies: 2 });
  restoreAfter(world, follower, 15 * SECOND, () => owner.cutPower());
  world.run(2 * LEASE_MS);
  const rows = new Set(owner.platter.rows);
  owner.startAgent();
  world.run(2 * LEASE_MS);
  expect(world.serving?.name).toBeUndefined();
  expect(follower.agent!.replica().problem).toContain("its disk has gone back");
  owner.takeOver();
  world.until(() => rows.isSubsetOf(follower.platter.rows), "the follower does not follow");
});

test.each([false, true])("a former owner keeps its history only if its successor has gone back (%j)", (isImage) => {
  const { world, owner, follower } = withImage({ copies: 2 });
  // A replaced owner sets its files aside in any case.
  world.nodes.find((node) => node !== owner && node !== follower)!.member.drain();
  const image = follower.platter.image();
  const { stored } = world.store;
  world.untilWritten();
  world.run(15 * SECOND);
  owner.cutPower();
  follower.cutPower();
  if (isImage) {
    Object.assign(follower.platter, image);
    world.store.stored = stored;
    world.invariants.onUnnoticedImage(owner.platter.state!.history);
  }
  follower.startAgent();
  world.until(() => follower.platter.state!.role === "owner", "the follower does not take over");
  owner.startAgent();
  world.untilWritten();
  expect(owner.platter.forks).toBe(Number(isImage));
});

test.each(["a further failover", "a silent store"])("a former owner keeps its history despite %s", (event) => {
  const { world, owner } = withImage({ copies: 3 });
  const followers = world.nodes.filter((node) => node !== owner);
  const images = followers.map(({ platter }) => platter.image());
  const { stored } = world.store;
  world.untilWritten();
  world.run(15 * SECOND);
  for (const node of world.nodes) node.cutPower();
  world.store.stored = stored;
  world.invariants.onUnnoticedImage(owner.platter.state!.history);
  for (const [index, node] of followers.entries()) {
    Object.assign(node.platter, images[index]);
    node.startAgent();
  }
  world.untilWritten();
  if (event === "a further failover") {
    reboot(world.serving!);
    world.untilWritten();
  } else world.store.isDown = true;
  owner.startAgent();
  world.until(() => owner.platter.state!.role === "follower", "the former owner does not follow");
  expect(owner.platter.forks).toBe(1);
});

test("even a recent image of a follower does not replace an owner that has shut down", () => {
  const { world, owner, follower } = withImage({ copies: 2 });
  restoreAfter(world, follower, 1 * SECOND, () => shutDown(world, owner));
  world.run(2 * LEASE_MS);
  owner.startAgent();
  world.untilWritten();
  expect(world.serving!.name).toBe(owner.name);
});

test("an owner with unprotected files does not start on an image, and needs no follower to notice it", () => {
  const scene = withImage({ copies: 2 });
  const { world, owner, follower } = scene;
  Object.assign(owner.agent!.replica().owner!.capture, { unprotected: [{ path: "pg", reason: "open" }] });
  restoreAfter(world, owner, 15 * SECOND, () => follower.cutPower());
  expectWait(scene);
});
