import type { RoundTrip } from "../../../cmd/cluster/rtt.ts";
import { SECOND } from "../../../lib/base/mod.ts";
import { FourSites } from "../../../test/cluster/vivaldi/four_sites_fixture.ts";
import { whyNoWan } from "../../../test/harness/mod.ts";
import type { Case, Measurement } from "../../harness/mod.ts";

/** The targets hold from this time after the nodes began to join. Calls are made for twice as long. */
const SETTLED_MS = 10 * SECOND;
const PAIRS = [["near"], ["east"], ["west"], ["near", "east"], ["near", "west"], ["east", "west"]];

export const vivaldiSites: Case = {
  name: "vivaldi-sites",
  summary: "four nodes behind delays: how soon new callers go to the nearest, and cell rtt beside --probe",
  needsBinary: true,
  async measure({ progress }): Promise<Measurement[]> {
    const why = whyNoWan();
    if (why !== undefined) {
      progress(`skipped: ${why}`);
      return [];
    }
    await using sites = await FourSites.start();
    const beganAt = performance.now();
    await sites.join();
    const joinedMs = performance.now() - beganAt;
    let strayedMs = joinedMs;
    for (let atMs = joinedMs; atMs < 2 * SETTLED_MS; atMs = performance.now() - beganAt) {
      if (await sites.answering() !== "near") strayedMs = performance.now() - beganAt;
    }
    const trips = await Promise.all(
      PAIRS.map((pair) => sites.home.json<RoundTrip>(["rtt", ...pair, "--probe", "--json"])),
    );
    return [
      {
        metric: "last call that missed the nearest",
        unit: "s",
        value: strayedMs / SECOND,
        reference: "all have joined",
        referenceValue: joinedMs / SECOND,
        target: { valueMax: SETTLED_MS / SECOND },
      },
      ...trips.map(({ from, to, estimatedMs, measuredMs }) => ({
        metric: `cell rtt ${from} ${to}`,
        unit: "ms",
        value: estimatedMs ?? NaN,
        reference: "--probe",
        referenceValue: measuredMs!,
        target: { ratioMin: 0.75, ratioMax: 1.25 },
      })),
    ];
  },
};
