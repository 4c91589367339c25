import type { GlobeOptions } from "../../lib/agent/autoscaler/core/testing/globe_simulation.ts";
import { DAY } from "../../lib/base/mod.ts";
import { detours, trace } from "../../lib/vivaldi/testing/topologies.ts";

/** The size of the generated topology. */
const GENERATED_NODES = 144;

/** A day on all nodes of the matrix that `CELL_BENCH_TRACE` names. Without that file, on a generated topology. */
export function dayScenario(): GlobeOptions & { readonly isMeasured: boolean } {
  const measured = trace();
  const matrix = measured ?? detours(GENERATED_NODES, 1);
  return { matrix, seed: 1, nodes: matrix.length, durationMs: DAY, isMeasured: measured !== undefined };
}
