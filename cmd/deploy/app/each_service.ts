import { nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { failuresOf } from "../../../lib/deploy/app/mod.ts";
import { stepsOf } from "../../../lib/project/app/mod.ts";
import { type AgentClient, connectToAgent, findKept } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { servicesOfApp } from "../../options/app_services.ts";

/** A change that a command makes to each service of an application. */
export interface AppChange {
  readonly first: "callers" | "callees";
  /** Is called before any service is changed, and throws to change none. */
  approve?(agent: AgentClient, services: readonly string[]): Promise<void>;
  /** Changes a service. `on` is set for one that is another node's own. */
  apply(service: string, on: string | undefined): Promise<void>;
}

/**
 * Changes all services of an application, in the order of their calls, and returns their names. One failure does not
 * stop the others.
 */
export async function changeEachService(operand: string, { first, approve, apply }: AppChange): Promise<string[]> {
  const services = await servicesOfApp(operand);
  await using agent = await connectToAgent();
  await approve?.(agent, services);
  const calls = new Map((await agent.serviceImports()).map(({ service, imports }) => [service, Object.keys(imports)]));
  const steps = stepsOf(calls, services);
  const failures: [string, string][] = [];
  const applyEverywhere = async (service: string): Promise<void> => {
    for (const node of await nodesOf(agent, service)) await apply(service, node);
  };
  for (const step of first === "callees" ? steps : steps.reverse()) {
    failures.push(...await failuresOf(step, applyEverywhere));
  }
  if (failures.length === 0) return services;
  const headline = `${nameList(failures.map(([service]) => service))} failed:`;
  throw new OutcomeError([headline, ...failures.map(([, message]) => message)].join("\n"), EXIT.failed);
}

/** Returns the values of `--on` that reach all deployments of a service. */
async function nodesOf(agent: AgentClient, service: string): Promise<(string | undefined)[]> {
  if (await findKept(agent, service) !== null) return [undefined];
  const isHere = (await agent.status()).services.some(({ name }) => name === service);
  return [...isHere ? [undefined] : [], ...(await agent.whereabouts(service)).deployedOn];
}
