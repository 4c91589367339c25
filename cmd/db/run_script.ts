import { runCommand } from "../../lib/service/agent_client/mod.ts";
import { connectToServiceNode } from "../exec/service_node.ts";

/** Like `runCommand`, on the node that has the service's data now. */
export async function runScript(what: string, service: string, command: string[], stdin = ""): Promise<string> {
  await using agent = await connectToServiceNode(service, undefined);
  return await runCommand(agent, what, service, command, stdin);
}
