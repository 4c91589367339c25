import type { BuiltPackage } from "../../package/mod.ts";
import { type Change, compareSchemas, parseSchema } from "../../schema/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";

/**
 * Returns the differences in input validation between a package and the running release with the same method types
 * (species). They do not break callers' types, but some values may be refused afterwards. Call it before the package is
 * deployed.
 */
export async function validationChanges(
  agent: AgentClient,
  { service, schema }: Pick<BuiltPackage, "service" | "schema">,
): Promise<Change[]> {
  try {
    const { services } = await agent.status();
    const releases = services.find(({ name }) => name === service)?.releases ?? [];
    if (!releases.some(({ species }) => species === schema.species)) return [];
    const running = parseSchema(JSON.parse(await agent.speciesSchema(schema.species)));
    return compareSchemas(running, schema).filter(({ compatible }) => compatible);
  } catch {
    // The types are too large to compare, or the agent is stopping. The deploy itself reports any real problem.
    return [];
  }
}
