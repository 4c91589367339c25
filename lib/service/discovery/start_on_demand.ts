import { type AgentMethods, PROCESS_SCHEMA } from "../agent_api/mod.ts";
import { CellError, formatExactDuration, MINUTE, notStartedError, toCellError } from "../../base/mod.ts";
import { notStarted, outsideCalls } from "../../rpc/mod.ts";
import { type MachineAccess, MachineDirectory } from "./local_directory.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { ServiceClient } from "../../rpc/routing/mod.ts";

/** The timeout for activating a service. The agent gives up a failing start much sooner. */
const ACTIVATION_MS_MAX = 1 * MINUTE;

/**
 * Asks the node agent to start an instance of a service. Returns false if no agent runs. All waiting callers share the
 * request, so it is independent of their deadlines.
 */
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
    // The agent may have just exited, in which case the error says nothing about the service.
    if (!isAgentHere()) return undefined;
    throw aboutTheService(args[0], toCellError(thrown));
  } finally {
    await agent.close();
  }
}

/** Converts the agent's error into a "not started" error of the call that needed the service. */
function aboutTheService(service: string, error: CellError): CellError {
  if (error.code !== "DEADLINE_EXCEEDED") return notStarted(error);
  const message = `${service} did not start within ${formatExactDuration(ACTIVATION_MS_MAX)}`;
  return notStartedError("UNAVAILABLE", message, { cause: error });
}
