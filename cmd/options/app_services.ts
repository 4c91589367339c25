import { CellError } from "../../lib/base/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { type AgentClient, connectToAgent, serviceOwners } from "../../lib/service/agent_client/mod.ts";
import { appNameOf } from "../remote/app_operand.ts";

/**
 * Returns the sorted names of the services that an application has deployed in the command's stage. The cluster is
 * asked, because the folder may lack one, or have a name that belongs to another application. Throws NOT_FOUND for none.
 */
export async function servicesOfApp(operand: string): Promise<string[]> {
  const name = await appNameOf(operand);
  await using agent = await connectToAgent();
  const services = await servicesOfAppNamed(agent, name);
  if (services.length === 0) throw new CellError("NOT_FOUND", `the application ${inStage(name)} is not deployed`);
  return services;
}

/** Like `servicesOfApp`, for an application's name. Empty if it is not deployed. */
export async function servicesOfAppNamed(agent: AgentClient, name: string): Promise<string[]> {
  const app = inStage(name);
  return (await serviceOwners(agent)).filter((owner) => owner.app === app).map(({ service }) => service).sort();
}

function inStage(app: string): string {
  return [app, currentStage() ?? []].flat().join("/");
}
