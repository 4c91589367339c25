/** Writes the schema of each role: `role_schema.json` beside the `role_api.ts` that declares its methods. */
import { Glob } from "bun";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readService } from "../../lib/schema/typescript/mod.ts";

const ROOT = join(import.meta.dir, "../..");

/** The text of each `role_schema.json`, by its path. */
export async function roleSchemas(): Promise<Map<string, string>> {
  const texts = new Map<string, string>();
  for (const path of new Glob("{lib,test}/**/role_api.ts").scanSync({ cwd: ROOT, absolute: true })) {
    // The table of roles says what its service is called.
    const { schema } = await readService(path, { name: "role", remoteDeclarations: () => undefined });
    texts.set(join(dirname(path), "role_schema.json"), `${JSON.stringify(schema, null, 2)}\n`);
  }
  return texts;
}

if (import.meta.main) { for (const [path, text] of await roleSchemas()) writeFileSync(path, text); }
