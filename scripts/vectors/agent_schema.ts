/** Writes the schemas of the node agent, which its clients are compiled against. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateSchemas } from "../../lib/service/agent_api/testing/generate_schema.ts";

for (const [file, text] of Object.entries(await generateSchemas())) {
  writeFileSync(join(import.meta.dir, "../../lib/service/agent_api", file), text);
}
