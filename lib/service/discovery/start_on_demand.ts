import { type AgentMethods, PROCESS_SCHEMA } from "../agent_api/mod.ts";
import { CellError, MINUTE, toCellError } from "../../base/mod.ts";
import { notStarted, outsideCalls } from "../../rpc/mod.ts";
import { type MachineAccess, MachineDirectory, NATIVE_ACCESS } from "./local_directory.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { ServiceClient } from "../../rpc/routing/mod.ts";

/** The agent gives up an instance that does not start long before. */
const ACTIVATION_MS_MAX = 1 * MINUTE;

/**
 * Asks the node agent for a running instance of a service. False when no agent runs. It is asked on behalf of all callers
 * that wait, so the question is part of no call and outlives each of them; how long they wait is their own business.
 */
export function activateService(service: string, species?: string): Promise<boolean> {
  return activateOn(NATIVE_ACCESS, service, species);
}

/** Like `activateService`, for any runtime. */
export async function activateOn(access: MachineAccess, service: string, species?: string): Promise<boolean> {
  const answer = species === undefined
    ? callAgent(access, "activate", service)
    : callAgent(access, "activateSpecies", service, species);
  return await answer !== undefined;
}

/** Calls a method of the agent that may start `service`. Undefined when no agent runs. Throws its errors as not started. */
export async function callAgent<Method extends "activate" | "activateSpecies" | "reach">(
  access: MachineAccess,
  method: Method,
  ...args: Parameters<AgentMethods[Method]>
): Promise<Awaited<ReturnType<AgentMethods[Method]>> | undefined> {
  const isAgentHere = (): boolean => access.ownerOf({ service: NUCLEUS, number: undefined }) !== undefined;
  if (!isAgentHere()) return undefined;
  const options = { schema: PROCESS_SCHEMA, timeoutMs: ACTIVATION_MS_MAX, transport: "uds" } as const;
  const agent = new ServiceClient(NUCLEUS, new MachineDirectory(access), options);
  try {
    return await outsideCalls(() => agent.call(method, args)) as Awaited<ReturnType<AgentMethods[Method]>>;
  } catch (thrown) {
    // It may have ended at this very moment: then nobody has said that there is no such service.
    if (!isAgentHere()) return undefined;
    throw aboutTheService(args[0], toCellError(thrown));
  } finally {
    await agent.close();
  }
}

/** The agent's error as one of the call that needed the service, which was not made. */
function aboutTheService(service: string, error: CellError): CellError {
  if (error.code !== "DEADLINE_EXCEEDED") return notStarted(error);
  const message = `${service} did not start within ${ACTIVATION_MS_MAX} ms`;
  return notStarted(new CellError("UNAVAILABLE", message, { cause: error }));
}
