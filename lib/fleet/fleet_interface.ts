import type { FleetDriver } from "./fleet_driver.ts";
import type { FleetView } from "./fleet_view.ts";

/** The fleet as the rest of the agent knows it: `FleetDriver` without its session, and so without the core and its file. */
export interface Fleet extends Omit<FleetDriver, "session" | "begin" | "end" | "loaded" | "informed" | "opened"> {
  /** Resolves when the local records are loaded; to undefined if the fleet is not in use. */
  loaded(): Promise<{ readonly view: FleetView } | undefined>;
  /** Like `loaded`, but also waits for the other nodes' records. */
  informed(): Promise<{ readonly view: FleetView } | undefined>;
  /** Like `informed`, but takes the fleet into use. Throws FAILED_PRECONDITION if this node cannot keep services. */
  opened(what: string): Promise<{ readonly view: FleetView }>;
}
