import { SECOND } from "../../lib/base/mod.ts";
import type { Caller, Environment } from "./callers.ts";
import type { SimulatedServer } from "./simulated_server.ts";

/** The peak EWMA decays with this time, as in Finagle and Linkerd. */
const DECAY_MS = 10 * SECOND;

/** The state that a reference keeps for each server. */
interface Entry {
  readonly server: SimulatedServer;
  inFlight: number;
  peakMs: number;
  sampledAtMs: number;
  credit: number;
}

type Choose = (entries: readonly Entry[]) => Entry;

/**
 * The usual algorithms of proxies, written here from their descriptions. Each caller knows all servers, and none ejects
 * any: these are the algorithms alone.
 */
export const REFERENCES: ReadonlyMap<string, (around: Environment) => Caller> = new Map([
  ["reference: round robin", (around) => referenceCaller(around, inTurn(around))],
  ["reference: weighted", (around) => referenceCaller(around, byPower)],
  [
    "reference: least request of 2",
    (around) => referenceCaller(around, betterOfTwo(around, ({ inFlight }) => inFlight)),
  ],
  [
    "reference: peak EWMA",
    (around) => referenceCaller(around, betterOfTwo(around, (entry) => peakCost(entry, around))),
  ],
]);

function referenceCaller({ servers, timeline, chance }: Environment, choose: Choose): Caller {
  const entries = servers.map((server) => ({ server, inFlight: 0, peakMs: 0, sampledAtMs: 0, credit: chance.next() }));
  const isListed = ({ server }: Entry): boolean => server.mode !== "gone";
  return () => {
    const listed = entries.every(isListed) ? entries : entries.filter(isListed);
    if (listed.length === 0) return undefined;
    const entry = choose(listed);
    entry.inFlight++;
    return {
      server: entry.server,
      end(_isFailure, tookMs) {
        entry.inFlight--;
        const kept = Math.exp((entry.sampledAtMs - timeline.now) / DECAY_MS);
        entry.peakMs = Math.max(tookMs, entry.peakMs * kept + tookMs * (1 - kept));
        entry.sampledAtMs = timeline.now;
      },
    };
  };
}

function inTurn({ chance, servers }: Environment): Choose {
  let turn = chance.integer(0, servers.length);
  return (entries) => entries[turn++ % entries.length]!;
}

/** Smooth weighted round robin, with the weights that a perfect operator would set: each machine's power. */
function byPower(entries: readonly Entry[]): Entry {
  let best = entries[0]!;
  let total = 0;
  for (const entry of entries) {
    total += entry.server.power;
    entry.credit += entry.server.power;
    if (entry.credit > best.credit) best = entry;
  }
  best.credit -= total;
  return best;
}

function betterOfTwo({ chance }: Environment, cost: (entry: Entry) => number): Choose {
  return (entries) => {
    const index = chance.integer(0, entries.length - 1);
    const first = entries[index]!;
    const second = entries[(index + chance.integer(1, entries.length - 1)) % entries.length]!;
    return cost(first) <= cost(second) ? first : second;
  };
}

/** A server that has calls and has never answered is the last choice. */
function peakCost({ peakMs, sampledAtMs, inFlight }: Entry, { timeline }: Environment): number {
  if (peakMs === 0) return inFlight * Number.MAX_SAFE_INTEGER;
  return peakMs * Math.exp((sampledAtMs - timeline.now) / DECAY_MS) * (inFlight + 1);
}
