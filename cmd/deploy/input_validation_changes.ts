import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import type { BuiltPackage } from "../../lib/project/package/mod.ts";
import { type Change, compareSchemas, parseSchema } from "../../lib/schema/mod.ts";

/**
 * What a package checks that the running release of the same species does not, or the other way round: no change that
 * breaks callers, but values may be refused from now on. To be asked before the package is deployed.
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
    return compareSchemas(running, schema);
  } catch {
    // Types that are too many to be compared, or an agent that is stopping: the deploy says what matters.
    return [];
  }
}
