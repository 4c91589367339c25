import { nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { failuresOf } from "../../../lib/deploy/app/mod.ts";
import { stepsOf } from "../../../lib/project/app/mod.ts";
import { type AgentClient, connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { servicesOfApp } from "../../options/app_services.ts";

/** A change that a command makes to each service of an application. */
export interface AppChange {
  readonly first: "callers" | "callees";
  /** Is called before any service is changed, and throws to change none. */
  approve?(agent: AgentClient, services: readonly string[]): Promise<void>;
  apply(service: string): Promise<void>;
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
  for (const step of first === "callees" ? steps : steps.reverse()) {
    failures.push(...await failuresOf(step, apply));
  }
  if (failures.length === 0) return services;
  const headline = `${nameList(failures.map(([service]) => service))} failed:`;
  throw new OutcomeError([headline, ...failures.map(([, message]) => message)].join("\n"), EXIT.failed);
}
