import { LEASE_MS_MIN, MS, SECOND, tolerating } from "../../../base/mod.ts";
import { Random } from "../../../base/sim/mod.ts";
import { CURRENT } from "../../../fleet/core/testing/hello_service_fixture.ts";
import { isReserved } from "../../../data/replication/mod.ts";
import { dataPolicy } from "../../../package/data_policy/mod.ts";
import { isOfKind, SERVICE } from "./releases.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import { World, type WorldOptions } from "./world.ts";

const ROUNDS = 14;
/** Longer than a lease. */
const FAULT_MS_MAX = 30 * SECOND;

const PUBLIC = { ...CURRENT, isPublic: true };

type Event = (node: SimulatedNode, world: World) => void;

/** The clusters that a storm may hit. The node without traits is too old for `[cell.data]`. */
const CLUSTERS: readonly WorldOptions["nodes"][] = [
  [CURRENT],
  [CURRENT, CURRENT],
  [PUBLIC, CURRENT, CURRENT],
  [CURRENT, CURRENT, CURRENT],
  [CURRENT, CURRENT, CURRENT, CURRENT],
  [CURRENT, CURRENT, {}],
];
const SETTINGS: readonly WorldOptions["settings"][] = [
  { copies: 3 },
  { copies: 3 },
  { copies: 3, minCopies: 1 },
  { copies: 2 },
  { copies: 1 },
  { copies: 3, failover: "manual" },
  { copies: 3, minCopies: 1, failover: "manual" },
  { copies: 2, minCopies: 1, failover: "manual" },
];

/** The clusters of a storm with `stay_up`. Their last nodes may join during the storm. */
const STAY_UP_CLUSTERS: readonly WorldOptions["nodes"][] = [
  [PUBLIC, CURRENT],
  [CURRENT, PUBLIC],
  [PUBLIC, CURRENT, CURRENT],
  [PUBLIC, CURRENT, CURRENT, PUBLIC],
  [CURRENT, CURRENT, PUBLIC],
  [CURRENT, CURRENT, CURRENT],
];
const STAY_UP_SETTINGS: readonly WorldOptions["settings"][] = [
  { copies: 3, stayUp: true },
  { copies: 3, stayUp: true },
  { copies: 2, stayUp: true },
  { copies: 3, stayUp: true, minCopies: 2 },
  { copies: 3, stayUp: true, failover: "automatic" },
  { copies: 3 },
];

const SHORT_LEASE_SETTINGS: readonly WorldOptions["settings"][] = [
  { copies: 3, failoverAfterMs: LEASE_MS_MIN },
  { copies: 3, failoverAfterMs: LEASE_MS_MIN },
  { copies: 2, minCopies: 1, failoverAfterMs: LEASE_MS_MIN },
  { copies: 1, failoverAfterMs: LEASE_MS_MIN },
  { copies: 3, failoverAfterMs: 9 * SECOND },
  { copies: 3 },
  { copies: 3, failover: "manual" },
];

const FAULTS: Record<string, Event> = {
  "power cut": (node) => node.cutPower(),
  "reboot": reboot,
  "reboot of all": (_, world) => world.nodes.forEach(reboot),
  "death of the agent": (node) => node.killAgent(),
  "restart of the agent": (node) => node.startAgent(),
  "crash of the worker": (node) => node.worker?.end(),
  "stall of the agent": (node, { random }) => node.stallAgent(random.integer(0, FAULT_MS_MAX)),
  "stall of the worker": (node, { random }) => node.worker?.process.stall(random.integer(0, FAULT_MS_MAX)),
  "partition": (node, world) => world.isolate(node),
  "one-way cut": (node, world) => world.cut(node, world.random.pick(world.nodes)),
  "deafness": (node, world) => world.deafen(node),
  "lossy network": (_, world) => void (world.lossRate = 0.1),
  "unavailable store": (_, { store }) => void (store.isDown = true),
};

const COMMANDS: Record<string, Event> = {
  "move": ({ member }, { serving, random, nodes }) =>
    member.move(SERVICE, serving?.member ?? member, random.pick(nodes).member),
  "drain": ({ member, agent }) =>
    member.commit("", [member.changes.drain.begin(() => agent!.supervisor.hasData() ? "notes.db" : null, false)]),
  "down and up": (node) => void node.agent!.end().then(() => node.startAgent()),
  "stop": ({ member }) => member.resize(SERVICE, { isStopped: true }),
  "good release": (node, world) => world.deploy(node, "good"),
  "broken release": (node, world) => world.deploy(node, "broken"),
  "other settings": (node, world) => world.deploy(node, "good", world.random.pick(SETTINGS)),
  "other settings that are undone": (node, world) => world.deploy(node, "broken", world.random.pick(SETTINGS)),
  "upgrade or downgrade": (node, { older }) => {
    node.isOlder = older.includes(node) && !node.isOlder;
    node.startAgent();
  },
  "hold": ({ agent }, { random }) => {
    agent!.ownership.assertCopied(SERVICE);
    agent!.process.after(random.integer(0, FAULT_MS_MAX), agent!.ownership.hold(SERVICE).end);
  },
};

/** The commands that switch between a reservation and a lease under `stay_up`. */
const STAY_UP_COMMANDS: Record<string, Event> = {
  "other settings": (node, world) => world.deploy(node, "good", world.random.pick(STAY_UP_SETTINGS)),
  "other settings that are undone": (node, world) => world.deploy(node, "broken", world.random.pick(STAY_UP_SETTINGS)),
  "join": (_, world) => void (world.nodes[0]!.isReady && world.join(SECOND, 1)),
  "second join": (_, world) => void (world.nodes[0]!.isReady && world.join(SECOND, 1)),
  "gateway opens or closes": ({ member }) =>
    void (member.traits = { ...member.traits, isPublic: !member.traits.isPublic }),
};

/** The commands that change `failover_after`. */
const SHORT_LEASE_COMMANDS: Record<string, Event> = {
  "other settings": (node, world) => world.deploy(node, "good", world.random.pick(SHORT_LEASE_SETTINGS)),
  "other settings that are undone": (node, world) =>
    world.deploy(node, "broken", world.random.pick(SHORT_LEASE_SETTINGS)),
  "default lease": (node, world) => world.deploy(node, "good", { copies: 3 }),
};

/** A storm has one of these groups. Both begin new histories, and the invariants could not tell those apart. */
const NEW_HISTORIES: readonly Record<string, Event>[] = [{
  "uncopied release": (node, world) => world.deploy(node, "uncopied"),
  "broken uncopied release": (node, world) => world.deploy(node, "broken uncopied"),
}, {
  "takeover": (_, world) => takeOver(world),
  "takeover from a node that is cut off": (node, world) => (world.isolate(node), takeOver(world)),
}];

/** Runs random faults and commands, ends them, and waits for the service. Throws if an invariant is broken. */
export function storm(seed: number): void {
  const random = new Random(seed);
  const nodes = random.pick(CLUSTERS);
  const older = [...nodes.keys()].filter((index) => index > 0 && random.withProbability(0.25));
  const world = new World({ seed, nodes, older, settings: random.pick(SETTINGS) });
  runStorm(world, random, { ...COMMANDS, ...random.pick(NEW_HISTORIES) });
}

/** Like `storm`, with `stay_up`, while nodes join and become public. */
export function stayUpStorm(seed: number): void {
  const random = new Random(seed);
  const nodes = random.pick(STAY_UP_CLUSTERS);
  const later = random.integer(0, nodes.length - 1);
  const world = new World({ seed, nodes, later, settings: { copies: 3, stayUp: true } });
  runStorm(world, random, { ...COMMANDS, ...STAY_UP_COMMANDS, ...random.pick(NEW_HISTORIES) });
}

/** Like `storm`, with `failover_after`. */
export function shortLeaseStorm(seed: number): void {
  const random = new Random(seed);
  const world = new World({ seed, nodes: random.pick(CLUSTERS), settings: SHORT_LEASE_SETTINGS[0]! });
  runStorm(world, random, { ...COMMANDS, ...SHORT_LEASE_COMMANDS, ...random.pick(NEW_HISTORIES) });
}

/** Like `storm`, with a worker that puts off its syncs whenever it may. */
export function busyStorm(seed: number): void {
  const random = new Random(seed);
  const nodes = random.pick([...CLUSTERS, ...STAY_UP_CLUSTERS].filter(({ length }) => length > 2));
  const settings = { copies: 3, stayUp: random.withProbability(0.5) };
  const world = Object.assign(new World({ seed, nodes, settings }), { isBusy: true, writeShare: 0.8 });
  runStorm(world, random, { ...COMMANDS, ...random.pick(NEW_HISTORIES) });
}

function runStorm(world: World, random: Random, commands: Record<string, Event>): void {
  for (let round = 0; round < ROUNDS; round++) {
    const node = (random.withProbability(0.6) ? world.serving : undefined) ?? random.pick(world.nodes);
    const [name, event] = random.pick(Object.entries(node.isReady && random.withProbability(0.45) ? commands : FAULTS));
    node.note(`* ${name}`);
    tolerating(["FAILED_PRECONDITION", "INVALID_ARGUMENT", "NOT_FOUND"], () => event(node, world));
    world.run(random.integer(0, random.pick([500 * MS, 4 * SECOND, FAULT_MS_MAX])));
    const hasFalseAlarm = world.nodes.some(({ platter }) => platter.forks > 0 || platter.state?.isReset);
    world.invariants.check(!hasFalseAlarm, "a fault is taken for an old disk image");
    if (random.withProbability(0.4)) repair(world);
  }
  repair(world);
  awaitService(world);
  world.until(() => world.nodes.filter(({ worker }) => worker).length === 1, "a former owner goes on");
  world.until(() => world.invariants.areAllKept(world), "the answered writes of a history are lost");
}

function takeOver({ nodes, random }: World): void {
  const able = nodes.filter(({ isReady, worker, platter }) => isReady && !worker && platter.state);
  if (able.length > 0) random.pick(able).takeOver();
}

function reboot(node: SimulatedNode): void {
  node.cutPower();
  node.startAgent();
}

function repair(world: World): void {
  world.note("* repair");
  world.repair();
}

function fittingNodes({ nodes }: World): SimulatedNode[] {
  return nodes.filter(({ member }) => nodes[0]!.member.core.placement.mayRunOn(SERVICE, member.id));
}

/** Data that has had two copies rightly takes no write under a release that fits only one node. */
function lowerUnreachableMinimum(world: World): void {
  const node = world.nodes[0]!;
  const record = world.store.stored.record!;
  const release = node.member.core.plan(SERVICE)!.releases[0]!;
  if (isOfKind(release, "uncopied") || record.phase === "detached") return;
  const settings = world.settingsOf(release);
  const possible = Math.max(fittingNodes(world).length, record.inSync.length);
  if (possible < dataPolicy(settings, record).minCopies) world.deploy(node, "good", { ...settings, minCopies: 1 });
}

/** Undoes only the commands that rightly keep a service down. All else has to come back by itself. */
function awaitService(world: World): void {
  const { nodes, invariants, store } = world;
  const { member } = nodes[0]!;
  const settle = (): void => world.until(() => world.isSettled, "the service does not return: its roll-out hangs");
  world.until(() => nodes.every(({ isReady }) => isReady), "the agents do not start");
  for (const node of nodes) node.member.undrain();
  settle();
  const { releases: [release], size } = member.core.plan(SERVICE)!;
  // A release passes its trial untried if the service is stopped meanwhile.
  if (isOfKind(release!, "broken")) world.deploy(nodes[0]!, "good");
  else if (size.isStopped) member.resize(SERVICE, { isStopped: false });
  settle();
  lowerUnreachableMinimum(world);
  settle();
  const { answers } = invariants;
  world.until(() => invariants.answers > answers, "the service does not return: it answers no call");
  if (isOfKind(member.core.plan(SERVICE)!.releases[0]!, "uncopied")) return;
  const settings = world.settingsOf(member.core.plan(SERVICE)!.releases[0]!);
  const fit = fittingNodes(world);
  const copies = Math.min(settings.copies, fit.length);
  world.until(
    () =>
      store.stored.record?.inSync.filter(({ node }) => fit.some(({ member }) => member.id === node)).length === copies,
    "the copies do not return",
  );
  const isReservedToStayUp = (): boolean => {
    const publicNodes = nodes.filter(({ member }) => member.traits.isPublic);
    const isOnlyEntrance = publicNodes.length === 1 && publicNodes[0] === world.serving;
    return settings.stayUp === true && settings.failover === undefined && (nodes.length <= 2 || isOnlyEntrance);
  };
  const mayFailOver = settings.failover !== "manual" && copies > 1;
  world.until(() => !isReservedToStayUp() || isReserved(store.stored.record!), "the data is not reserved");
  world.until(
    () => !(mayFailOver && !isReservedToStayUp() && isReserved(store.stored.record!)),
    "the reservation does not end",
  );
  world.untilWritten();
}
