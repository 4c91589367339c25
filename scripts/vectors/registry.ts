/** Writes docs/vectors/registry.json: histories of authors, for verifiers in any language. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { registryDocument } from "../../lib/registry/core/testing/registry_vectors.ts";

writeFileSync(join(import.meta.dir, "../../docs/vectors/registry.json"), registryDocument());
