import type { Cluster } from "../../../cluster/mod.ts";
import type { FleetWiring } from "../../orchestration/mod.ts";
import type { NodeImages } from "../../images/mod.ts";
import type { LocalServices } from "../../services/mod.ts";

/** The parts of the agent that the writer reads. */
export interface SurveyedNode {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  readonly kept: FleetWiring;
  readonly images: NodeImages;
}
