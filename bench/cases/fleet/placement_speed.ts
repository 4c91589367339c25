import { type Candidate, place, sha256OfText } from "../../../lib/fleet/mod.ts";
import { type Case, compare, interleave } from "../../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 9 };
const SERVICES = Array.from({ length: 1000 }, (_, index) => `service-${index}`);
const NODES = Array.from({ length: 100 }, (_, index): Candidate => ({
  id: index.toString(16).padStart(32, "0"),
  region: `region-${index % 4}`,
  zone: `zone-${index % 3}`,
  capacity: 0.5 + index % 8,
}));
const REPLICAS = 3;
const PLACEMENT_MS_MAX = 200;

/** The work of each agent when a node has come or gone. The floor is the hash that each score needs. */
export const placement: Case = {
  name: "fleet-placement",
  summary: "1,000 services of three replicas placed on 100 nodes, beside their hashes alone",
  needsBinary: false,
  async measure() {
    const comparison = await interleave(
      ROUNDS,
      () => millisecondsFor((service) => place({ service, spread: "region", pins: [] }, NODES, REPLICAS, sha256OfText)),
      () => millisecondsFor((service) => NODES.forEach(({ id }) => sha256OfText(`${service}/${id}`))),
    );
    return [compare(comparison, {
      metric: "1,000 services on 100 nodes",
      unit: "ms",
      reference: "100,000 times SHA-256",
      target: { valueMax: PLACEMENT_MS_MAX },
    })];
  },
};

function millisecondsFor(work: (service: string) => unknown): number {
  const startedAt = performance.now();
  for (const service of SERVICES) work(service);
  return performance.now() - startedAt;
}
