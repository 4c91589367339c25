import { CellError, mapConcurrent, nameList } from "../../base/mod.ts";
import { buildVariables } from "../../project/build/mod.ts";
import type { DeployPreview } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { VARIABLE_PREFIX } from "../consequences/mod.ts";
import { type Context, SERVICES_AT_ONCE } from "../model/mod.ts";
import { askOfDeployed } from "../packages/mod.ts";
import type { Draft } from "./draft.ts";

/**
 * Refuses a build that has lacked a public variable which the service keeps from an earlier deploy. The pages would have
 * `undefined` in its place. No agent hands out the value of a variable, so the user has to give it again.
 */
export async function checkBuildVariables({ agent }: Context, { services, options }: Draft): Promise<void> {
  const withBuild = services.filter(({ built }) => built.config.build !== undefined);
  const deployed = await mapConcurrent(
    withBuild,
    SERVICES_AT_ONCE,
    ({ built }) => deployedVariables(agent, built.service),
  );
  for (const [index, { built: { service, config }, preview }] of withBuild.entries()) {
    const given = { ...process.env, ...config.env, ...options.variables };
    const removed = removedVariables(preview);
    const others = deployed[index]!.filter((name) => !(name in given) && !removed.includes(name));
    const lacking = Object.keys(buildVariables(Object.fromEntries(others.map((name) => [name, ""]))));
    if (lacking.length === 0) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `deploying ${service}: it has ${nameList(lacking)} from an earlier deploy, but the build lacked the value. ` +
        "Write it below [cell.env], or give it again with --env",
    );
  }
}

/** The names of a service's variables. A preview of the same code without any would remove each of them. */
async function deployedVariables(agent: AgentClient, service: string): Promise<string[]> {
  const ask = (sha256: string) => agent.previewDeploy({ service, package: sha256, mode: "swap", env: {} });
  return removedVariables(await askOfDeployed(agent, service, ask));
}

function removedVariables(preview: DeployPreview | undefined): string[] {
  return (preview?.changes ?? []).filter(({ key, after }) => key.startsWith(VARIABLE_PREFIX) && after === null)
    .map(({ key }) => key.slice(VARIABLE_PREFIX.length));
}
