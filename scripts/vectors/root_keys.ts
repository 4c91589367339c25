/** Writes docs/vectors/roots.json: grants, votes and demotions, for nodes in any language. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rootsDocument } from "../../lib/net/identity/testing/root_vectors.ts";

writeFileSync(join(import.meta.dir, "../../docs/vectors/roots.json"), await rootsDocument());
