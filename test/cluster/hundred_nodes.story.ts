/**
 * A campus: many real agents on one LAN, of which a third are laptops that sleep during a roll-out. CELL_NODES sets
 * their number. A hundred need 17 minutes of two cores,
 * 12 GB, and room for 10,000 entries in `net.ipv4.neigh.default.gc_thresh3`.
 *
 * @exclusive in a soak
 * @soak 20 minutes
 */
import { describe, expect } from "bun:test";
import { interfaceBytes } from "../../bench/cases/traffic/interface_bytes.ts";
import { SECOND, sum } from "../../lib/base/mod.ts";
import { inSoak } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, type Finished, Lan, startLanCluster, untilOnLan, whyNoLan } from "../harness/mod.ts";

const NODES = Number(process.env["CELL_NODES"] ?? 100);
/** The laptops sleep in this many groups, one after the other. */
const TURNS = 3;
/** The caller waits at this many open calls, so that it does not overload a machine that is slow already. */
const PENDING_MAX = 8;

/** The default strategy would call only the instance on the caller's own node. */
const CALLER = `import { connect } from "cell";
const hello = await connect("hello", { routing: { strategy: "round-robin" } });
const counts = { answered: 0, pending: 0, failures: [] as string[] };
const timer = setInterval(async () => {
  if (counts.pending >= ${PENDING_MAX}) return;
  counts.pending++;
  await hello.call("release", []).then(() => counts.answered++, (error) => counts.failures.push(String(error)));
  counts.pending--;
}, ${Math.max(50, 2 * NODES)});
export async function finish(): Promise<{ answered: number; failures: string[] }> {
  clearInterval(timer);
  while (counts.pending > 0) await Bun.sleep(50);
  return { answered: counts.answered, failures: counts.failures.slice(0, 5) };
}
`;

function helloSource(release: number): string {
  return `import { method } from "cell";
export const release = method({ idempotent: true }, (): number => ${release});
`;
}

async function untilStates(observer: ClusterNode, nodes: readonly ClusterNode[], state: string): Promise<void> {
  const areSeen = async (): Promise<boolean> => {
    const states = new Map((await observer.members()).map((member) => [member.name, member.state]));
    return nodes.every(({ name }) => states.get(name) === state);
  };
  await untilOnLan(NODES, areSeen, () => `${nodes.map(({ name }) => name)} to be ${state}`);
}

async function untilAllRun(observer: ClusterNode, release: number): Promise<void> {
  let found: (number | null)[] = [];
  const isComplete = async (): Promise<boolean> => {
    found = (await observer.discover("hello")).map((instance) => instance.release);
    return found.length === NODES && found.every((one) => one === release);
  };
  await untilOnLan(NODES, isComplete, () => `${observer.name} to see release ${release} everywhere, not ${found}`);
}

/** The command fails if a node sleeps or stalls at its end. That node has to catch up by itself. */
function expectRolledOut({ exit, stderr }: Finished): void {
  if (exit !== 0) expect(stderr).toContain("but it skipped");
}

describe.skipIf(whyNoLan() !== undefined)(`${NODES} nodes`, () => {
  inSoak("roll a release out while a third of them sleep in turns, and no idempotent call fails", async () => {
    const report = (step: string): void => console.log(`${(performance.now() / SECOND).toFixed(1)} s: ${step}`);
    using lan = new Lan(NODES);
    await using cluster = await startLanCluster(lan);
    const { nodes } = cluster;
    const first = nodes[0]!;
    report("all have joined");
    const pids = await Promise.all(nodes.map((node) => node.agentPid()));
    const sent = (): number => sum(pids.map((pid) => interfaceBytes(pid).sent));
    const measure = async <T>(what: string, action: () => Promise<T>): Promise<T> => {
      const before = sent();
      const startMs = performance.now();
      const result = await action();
      const seconds = (performance.now() - startMs) / SECOND;
      const kilobytes = (sent() - before) / NODES / 1000;
      report(`${what} took ${seconds.toFixed(1)} s and ${kilobytes.toFixed(1)} KB a node`);
      return result;
    };
    const deploy = (release: number, ...args: string[]): Promise<Finished> =>
      first.cell(["deploy", first.write("hello.ts", helloSource(release)), ...args]);
    expectRolledOut(await measure("the deploy", () => deploy(1, "--keep", "every-node")));
    await untilAllRun(first, 1);

    await first.serve("caller.ts", CALLER);
    const deployed = deploy(2);
    const hasBegun = async (): Promise<boolean> => (await first.discover("hello")).some(({ release }) => release === 2);
    await Promise.race([deployed, untilOnLan(NODES, hasBegun, () => "the roll-out to begin")]);
    const laptops = nodes.filter((_, index) => index % 3 === 2);
    for (const group of Map.groupBy(laptops, (_, index) => index % TURNS).values()) {
      for (const node of group) {
        node.freeze();
        lan.disconnect(nodes.indexOf(node));
      }
      await untilStates(first, group, "failed");
      for (const node of group) {
        lan.connect(nodes.indexOf(node));
        node.thaw();
      }
      await untilStates(first, group, "alive");
      report(`${group.length} have slept`);
    }
    expectRolledOut(await deployed);
    for (const node of nodes) await untilAllRun(node, 2);
    const { answered, failures } = await first.call<{ answered: number; failures: string[] }>("caller", "finish");
    report(`release 2 runs everywhere, after ${answered} calls`);
    expect(failures).toEqual([]);
    expect(answered).toBeGreaterThan(100);
    for (const what of ["ps --all", "ps --all over open connections"]) {
      // The command leaves out a node that is slow to answer.
      const listsAll = async (): Promise<boolean> => {
        const { exit, stdout } = await measure(what, () => first.cell(["ps", "--all"]));
        const listed = stdout.match(/hello@/g)?.length ?? 0;
        report(`it has listed ${listed} instances`);
        return exit === 0 && listed >= NODES;
      };
      await untilOnLan(NODES, listsAll, () => `${what} to list every instance`);
    }
    // On a busy machine an instance may be degraded, which fails this command.
    await measure("health --all", () => first.cell(["health", "--all"]));
  });
});
