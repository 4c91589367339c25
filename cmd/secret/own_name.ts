import { CellError, plainName, prefixedName } from "../../lib/base/mod.ts";
import { askedApp, assertOwn } from "../../lib/deploy/app/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { appAround } from "../../lib/project/app/mod.ts";
import { type AgentClient, nameOwners } from "../../lib/service/agent_client/mod.ts";

/** Throws if the working folder is in an application whose deploy would not create a service of this name. */
export async function assertOwnName(agent: AgentClient, service: string): Promise<void> {
  const app = appAround(".");
  if (app === undefined) return;
  const action = `setting a secret of ${service}`;
  const short = plainName(service, currentStage());
  if (app.prefixed.includes(short)) {
    const why = `the application ${app.name} has a prefix. Write ${prefixedName(short, app)} instead of ${short}`;
    throw new CellError("INVALID_ARGUMENT", `${action}: ${why}`);
  }
  assertOwn(app, await nameOwners(agent, [service]), action);
}

/** Keeps a service's waiting secrets from other applications, if the working folder's application has that service. */
export async function claimWaitingSecrets(agent: Pick<AgentClient, "setWaitingApp">, service: string): Promise<void> {
  const app = appAround(".") && askedApp(undefined);
  if (!app?.services.includes(plainName(service, currentStage()))) return;
  await agent.setWaitingApp(service, app.name);
}
