import { notStartedError, toCellError } from "../../base/mod.ts";
import { ownNetwork } from "../../host/home/mod.ts";
import { notStarted } from "../../rpc/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import type { OpenService } from "../agent_api/mod.ts";
import { localAgent } from "../network/mod.ts";

/** Asks this machine's agent about AUTHOR/SERVICE. Throws its errors, and FAILED_PRECONDITION if no agent can answer. */
export async function resolveOpen(name: string, isUrgent: boolean): Promise<OpenService> {
  const refusal = (why: string): Error => notStartedError("FAILED_PRECONDITION", `connecting to ${name}: ${why}`);
  const network = ownNetwork();
  if (network === "none" || network === "cluster") {
    throw refusal(
      `this service has network = "${network}" in [cell.capsid], and hosts are outside. Write "all" there.`,
    );
  }
  const agent = localAgent();
  if (agent.state() === "absent") throw refusal("the node agent does not run here. Start it with cell up.");
  try {
    return await agent.resolveOpen(name, isUrgent);
  } catch (thrown) {
    throw notStarted(toCellError(thrown));
  }
}

/** The types of an open service, from its signed release. No host is asked. Throws like `resolveOpen`. */
export async function signedSchema(name: string): Promise<Schema> {
  return parseSchema(JSON.parse((await resolveOpen(name, false)).schema));
}
