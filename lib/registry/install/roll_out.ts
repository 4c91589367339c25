import { OutcomeError } from "../../base/mod.ts";
import { readArchive } from "../../package/mod.ts";
import type { DeployAnswer, InstallRequest, NamedRelease } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { isSame } from "./install_plan.ts";

/** Hands releases to the agent, and follows them. Resolves to the agent's answers, or to undefined in a dry run. */
export type DeployReleases = (agent: AgentClient, requests: InstallRequest[]) => Promise<DeployAnswer[] | undefined>;

/** The options and callbacks of a roll-out. */
export interface RollOutTerms {
  readonly deploy: DeployReleases;
  /** The node of the agent. @default this node */
  readonly node?: string | undefined;
  warn(line: string): void;
}

type Stages = readonly InstallRequest[][];

/**
 * Deploys the stages in order, and returns the agent's answer to each request, or none in a dry run. `before` lists the
 * node's releases. On a failure it stops, warns which services have changed, and rethrows the error of `deploy`.
 */
export async function rollOut(
  agent: AgentClient,
  stages: Stages,
  before: readonly NamedRelease[],
  terms: RollOutTerms,
): Promise<Map<InstallRequest, DeployAnswer>> {
  const answers = new Map<InstallRequest, DeployAnswer>();
  for (const stage of await checkedStages(agent, stages, before, terms)) {
    try {
      (await terms.deploy(agent, stage))?.forEach((answer, index) => answers.set(stage[index]!, answer));
    } catch (error) {
      const names = new Set(stages.flat().map(({ name }) => name));
      const isRefusal = !(error instanceof OutcomeError);
      if (names.size === 1 || (isRefusal && answers.size === 0)) throw error;
      const earlier = [...answers].filter(([, { action }]) => action !== "unchanged").map(([request]) => request);
      // Ignore a failure of this query, so that it does not hide the roll-out's error.
      const passed = await passedOf(agent, stage, before).catch(() => []);
      const changed = new Set([...earlier, ...passed].map(({ name }) => name));
      const listOf = (some: Set<string>) => [...some].join(", ") || "nothing";
      terms.warn(
        `the installation stopped. Changed: ${listOf(changed)}. Not changed: ${listOf(names.difference(changed))}`,
      );
      throw error;
    }
  }
  return answers;
}

/** Returns the stages to deploy, checked or reordered so that a name conflict is refused before any service changes. */
async function checkedStages(
  agent: AgentClient,
  stages: Stages,
  before: readonly NamedRelease[],
  { node }: RollOutTerms,
): Promise<Stages> {
  if (stages.length <= 1) return stages;
  const requests = stages.flat();
  const isUpdate = ({ name, origin }: InstallRequest): boolean =>
    before.some((one) => one.name === name && one.origin !== null && isSame(one.origin, origin));
  // If all services are new, deploy them together. A new service does not start until it is called, so there is no
  // observation period to wait for.
  if (!requests.some(isUpdate)) return [requests];
  for (const { package: sha256 } of node === undefined ? [] : requests) {
    await agent.storePackage(sha256, readArchive(sha256));
  }
  // The preview finds a conflict of names before the first stage changes anything.
  await agent.previewInstall(requests);
  return stages;
}

/** After a stage has failed, waits for its other releases to settle, and returns the requests that were installed. */
async function passedOf(
  agent: AgentClient,
  stage: readonly InstallRequest[],
  before: readonly NamedRelease[],
): Promise<InstallRequest[]> {
  await Promise.allSettled(stage.map(({ name }) => Array.fromAsync(agent.follow(name))));
  const after = await agent.origins();
  return stage.filter(({ name, package: sha256 }) => {
    const isIt = (one: NamedRelease): boolean => one.name === name && one.package === sha256;
    return after.some(isIt) && !before.some(isIt);
  });
}
