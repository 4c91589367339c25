import { mapConcurrent } from "../../base/mod.ts";
import type { BuiltPackage } from "../../package/mod.ts";
import { type Change, compareSchemas, parseSchema } from "../../schema/mod.ts";
import type { NodeStatus } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { SERVICES_AT_ONCE } from "../model/mod.ts";

/**
 * Returns, for each package, the differences in input validation from the running release with the same method types
 * (species). They do not break callers' types, but some values may be refused afterwards. Call it before the packages are
 * deployed.
 */
export function validationChanges(
  agent: AgentClient,
  packages: readonly Pick<BuiltPackage, "service" | "schema">[],
): Promise<Change[][]> {
  let status: Promise<NodeStatus> | undefined;
  return mapConcurrent(packages, SERVICES_AT_ONCE, async ({ service, schema }) => {
    try {
      status ??= agent.status();
      const releases = (await status).services.find(({ name }) => name === service)?.releases ?? [];
      if (!releases.some(({ species }) => species === schema.species)) return [];
      const running = parseSchema(JSON.parse(await agent.speciesSchema(schema.species)));
      return compareSchemas(running, schema).filter(({ compatible }) => compatible);
    } catch {
      // The types are too large to compare, or the agent is stopping. The deploy itself reports any real problem.
      return [];
    }
  });
}
