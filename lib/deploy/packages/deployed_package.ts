import { CellError } from "../../base/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type DeployedImports } from "../../package/mod.ts";

/** The answer is optional, and the new deploy may be the one that repairs a damaged package. */
const UNANSWERED: ReadonlySet<string> = new Set([
  "NOT_FOUND",
  "PERMISSION_DENIED",
  "DATA_LOSS",
  "FAILED_PRECONDITION",
  "RESOURCE_EXHAUSTED",
]);

/** Returns the hash of the package of a service's newest release, in the cluster or else on the agent's node. */
export async function deployedPackage(agent: AgentClient, service: string): Promise<string | undefined> {
  const release = (await agent.kept(service))?.releases[0] ??
    (await agent.status()).services.find(({ name }) => name === service)?.releases.at(-1);
  return release?.package;
}

/**
 * Asks about the package of a service's newest release. Undefined if there is none, or if the agent's node cannot
 * answer.
 */
export async function askOfDeployed<T>(
  agent: AgentClient,
  service: string,
  ask: (sha256: string) => Promise<T>,
): Promise<T | undefined> {
  const sha256 = await deployedPackage(agent, service);
  try {
    return sha256 === undefined ? undefined : await ask(sha256);
  } catch (error) {
    if (error instanceof CellError && UNANSWERED.has(error.code)) return undefined;
    throw error;
  }
}

/** Returns the package of a service's newest release with the schemas of its imports, if `askOfDeployed` can tell. */
export function deployedImports(agent: AgentClient, service: string): Promise<DeployedImports | undefined> {
  return askOfDeployed(agent, service, async (sha256) => ({
    sha256,
    imports: JSON.parse(await agent.packageImports(sha256)),
  }));
}
