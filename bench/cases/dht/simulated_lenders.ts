import { HOUR, KIB, MINUTE, SECOND, sum } from "../../../lib/base/mod.ts";
import { ipOf } from "../../../lib/dht/core/compact_address.ts";
import { findPeers } from "../../../lib/dht/core/item_and_peer_search.ts";
import { quantile } from "../../../lib/dht/core/testing/measure_lookups.ts";
import { SimulatedDht, type SimulatedHost } from "../../../lib/dht/core/testing/simulated_dht.ts";
import { ADDRESSES_MAX } from "../../../lib/open/call/open_resolver.ts";
import { LARGE_SWARM_MS } from "../../../lib/registry/peers/dht_peers.ts";
import type { Case, Measurement } from "../../harness/mod.ts";

const LENDERS = 1_000;
const CALLERS = 200;
/** Longer than an announcement lasts, so that those of lenders that have left are at their usual share. */
const WARM_UP_MS = 40 * MINUTE;
const MEASURED_MS = 15 * MINUTE;
const STEP_MS = MEASURED_MS / CALLERS;
const PORT = 9046;

type Figures = { readonly [metric: string]: readonly [value: number, unit: string] };

/** All nodes lend one service. Each announces itself as a host and as a seed, and looks for the other seeds. */
function simulate(dht: SimulatedDht): Figures {
  const [hosts, author, release] = [dht.newId(), dht.newId(), dht.newId()];
  const lenders = new Set<SimulatedHost>();
  const lookForSeeds = (lender: SimulatedHost): void => {
    if (!dht.hosts.has(lender.address)) return;
    dht.at(lender, (node, nowMs) => findPeers(node, author, nowMs, () => {}));
    dht.timeline.after(LARGE_SWARM_MS, () => lookForSeeds(lender));
  };
  const step = (): void => {
    for (const lender of dht.open.filter((one) => !lenders.has(one))) {
      lenders.add(lender);
      dht.timeline.after(dht.nowMs === 0 ? dht.chance.next() * 15 * MINUTE : 5 * SECOND, () => {
        const entries = [hosts, author, release].map((infoHash) => ({ infoHash, port: PORT }));
        dht.at(lender, (node, nowMs) => node.republisher.keep("lending", entries, 0, nowMs));
        lookForSeeds(lender);
      });
    }
    dht.run(STEP_MS);
  };
  while (dht.nowMs < WARM_UP_MS) step();

  const trafficOf = ({ node: { counters } }: SimulatedHost): number => counters.bytesIn + counters.bytesOut;
  const before = new Map(dht.open.map((one) => [one, { bytes: trafficOf(one), lookups: one.node.counters.lookups }]));
  const calls: { ms: number; queries: number; bytes: number; live: number }[] = [];
  for (let count = 0; count < CALLERS; count++) {
    const caller = dht.join({ isReadOnly: true });
    step();
    const bytesBefore = trafficOf(caller);
    dht.at(caller, (node, startMs) =>
      findPeers(node, hosts, startMs, ({ peers, queries }) => {
        const up = new Set(dht.open.map(({ address }) => ipOf(address)));
        const dialed = peers.map((peer) => ({ peer, place: dht.chance.next() })).sort((a, b) => a.place - b.place)
          .slice(0, ADDRESSES_MAX);
        const live = dialed.filter(({ peer }) => up.has(ipOf(peer))).length;
        calls.push({ ms: dht.nowMs - startMs, queries, bytes: trafficOf(caller) - bytesBefore, live });
      }));
  }
  const stayed = [...before].filter(([{ address }]) => dht.hosts.has(address));
  const hours = MEASURED_MS / HOUR;
  const kibs = stayed.map(([one, { bytes }]) => (trafficOf(one) - bytes) / KIB / hours);
  const lookups = stayed.map(([one, { lookups }]) => (one.node.counters.lookups - lookups) / hours);
  dht.run(MINUTE);
  const at = (values: number[], share: number): number => quantile(values.toSorted((a, b) => a - b), share);
  return {
    "callers that find a live host": [100 * calls.filter(({ live }) => live > 0).length / CALLERS, "%"],
    "live hosts among those dialed, p50": [at(calls.map(({ live }) => live), 0.5), ""],
    "a caller's lookup p50": [at(calls.map(({ ms }) => ms), 0.5), "ms"],
    "a caller's lookup p95": [at(calls.map(({ ms }) => ms), 0.95), "ms"],
    "queries of a caller's lookup": [at(calls.map(({ queries }) => queries), 0.5), ""],
    "bytes of a caller's lookup": [at(calls.map(({ bytes }) => bytes / KIB), 0.5), "KiB"],
    "a lender's lookups an hour": [sum(lookups) / lookups.length, ""],
    "a lender's bytes an hour, p50": [at(kibs, 0.5), "KiB"],
    "the busiest lender's bytes an hour": [at(kibs, 1), "KiB"],
  };
}

/** The DHT's part of the open network, in virtual time. */
export const dhtLenders: Case = {
  name: "dht-lenders",
  summary: "lookups and bytes of 1,000 simulated lenders with sessions of an hour, beside 1,000 that stay",
  needsBinary: false,
  async measure() {
    const calm = simulate(new SimulatedDht({ seed: 1 }).settle(LENDERS));
    const churned = simulate(new SimulatedDht({ seed: 1 }).settleInChurn(LENDERS, HOUR));
    return Object.entries(churned).map(([metric, [value, unit]]): Measurement => (
      { metric, unit, value, reference: "no churn", referenceValue: calm[metric]![0] }
    ));
  },
};
