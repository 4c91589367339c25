/** Writes docs/vectors/coordinates.json: network coordinates on the wire, for nodes in any language. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { coordinatesDocument } from "../../lib/cluster/testing/coordinate_wire_vectors.ts";

writeFileSync(join(import.meta.dir, "../../docs/vectors/coordinates.json"), await coordinatesDocument());
