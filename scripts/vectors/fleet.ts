/** Writes docs/vectors/fleet.json: placements and records of services, for nodes in any language. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fleetDocument } from "../../lib/fleet/core/testing/fleet_vectors.ts";

writeFileSync(join(import.meta.dir, "../../docs/vectors/fleet.json"), await fleetDocument());
