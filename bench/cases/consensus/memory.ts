import { type Case, compare, type Measurement, median } from "../../harness/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";
import { type GroupSide, Stores } from "./cell_and_etcd_setup.ts";

const MEGABYTE = 1_000_000;
const EMPTY_MEGABYTES_MAX = 16;
/** The log is kept for a member that is behind, up to a limit, and all values are once in memory. */
const LEADER_MEGABYTES_MAX = 400;
/** 400 MB for 100 MB of keys: more than a leader may keep for a member that is behind. */
const WRITES = 4_000;
const VALUE_BYTES = 100_000;
/** How often the leader's memory is read while clients write. */
const LOOK_MS = 100;

/** The memory of a member, and whether a follower that stands still fills that of its leader. Linux only. */
export const memory: Case = {
  name: "consensus-memory",
  summary: "private memory of a member with an empty store, and of a leader whose follower stands still, beside etcd",
  needsBinary: true,
  async measure(context) {
    const stores = process.platform === "linux" ? await Stores.start(context) : undefined;
    if (stores === undefined) return [];
    const empty = { ours: await membersOf(stores, "ours"), etcd: await membersOf(stores, "etcd") };
    context.progress("writing while a follower stands still");
    const ours = await leaderBesideStopped(stores, "ours");
    const etcd = await leaderBesideStopped(stores, "etcd");
    const stopped = "a leader, one follower stopped by SIGSTOP";
    return [
      figure("a member with an empty store", empty, EMPTY_MEGABYTES_MAX),
      figure(`${stopped}, first ${WRITES} writes`, { ours: ours.first, etcd: etcd.first }, LEADER_MEGABYTES_MAX),
      figure(`${stopped}, next ${WRITES} writes`, { ours: ours.next, etcd: etcd.next }, LEADER_MEGABYTES_MAX),
    ];
  },
};

type Samples = Readonly<Record<GroupSide, number[]>>;

async function membersOf(stores: Stores, side: GroupSide): Promise<number[]> {
  return (await stores.groups[side].pids()).map(megabytesOf);
}

/** The same load twice: a leader that keeps everything for the follower takes more the second time. */
async function leaderBesideStopped(
  stores: Stores,
  side: GroupSide,
): Promise<{ readonly first: number[]; readonly next: number[] }> {
  const group = stores.groups[side];
  const [leader, follower] = await group.pids();
  const stopped = [await group.keeper() ?? [], follower!].flat();
  for (const pid of stopped) process.kill(pid, "SIGSTOP");
  try {
    const press = () => memoryDuring(leader!, stores.press(side, WRITES, VALUE_BYTES));
    return { first: [await press()], next: [await press()] };
  } finally {
    for (const pid of stopped) process.kill(pid, "SIGCONT");
  }
}

/** The median while something is done: much of it is garbage, which comes and goes. */
async function memoryDuring(pid: number, work: Promise<void>): Promise<number> {
  const megabytes: number[] = [];
  const timer = setInterval(() => megabytes.push(megabytesOf(pid)), LOOK_MS);
  await work.finally(() => clearInterval(timer));
  return median([...megabytes, megabytesOf(pid)]);
}

function megabytesOf(pid: number): number {
  return readOwnCosts(pid).privateBytes / MEGABYTE;
}

function figure(metric: string, { ours, etcd }: Samples, valueMax: number): Measurement {
  return compare({ ours, reference: etcd }, { metric, unit: "MB", reference: "etcd", target: { valueMax } });
}
