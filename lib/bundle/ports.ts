import type { BundleTransport } from "../cluster/mod.ts";
import type { BundledEvents } from "../events/mod.ts";
import type { ArtifactManager, SealKey } from "../fleet/artifacts/mod.ts";
import type { Fleet, FleetView } from "../fleet/mod.ts";

/** The parts of the agent whose messages travel in bundles. */
export interface BundlePorts {
  /** The folder for the summaries of other nodes, and for a bundle while it is imported. */
  readonly folder: string;
  readonly cluster: BundleTransport;
  readonly fleet: Fleet;
  readonly view: FleetView;
  readonly artifacts: ArtifactManager;
  readonly sealKey: SealKey;
  readonly events: BundledEvents;
}
