import { CellError, KIB } from "../../lib/base/mod.ts";
import { connectToServiceNode } from "../exec/service_node.ts";

/** An error shows this much of the end of a script's messages. */
const MESSAGE_LENGTH_MAX = 2 * KIB;

/**
 * Runs a command in a service's image, on the node that has its data now, and returns its output. It ends only when the
 * copies have its writes. Throws FAILED_PRECONDITION with its messages if it fails.
 */
export async function runScript(what: string, service: string, command: string[], stdin = ""): Promise<string> {
  await using agent = await connectToServiceNode(service, undefined);
  const output: Uint8Array[] = [];
  let messages = "";
  let exitCode: number | undefined;
  async function* input(): AsyncGenerator<Uint8Array, void, void> {
    if (stdin !== "") yield Buffer.from(stdin);
  }
  for await (const event of agent.exec({ service, command }, input())) {
    if (event.kind === "stdout") output.push(event.bytes);
    else if (event.kind === "stderr") messages = (messages + Buffer.from(event.bytes)).slice(-MESSAGE_LENGTH_MAX);
    else if (event.kind === "ended") exitCode = event.exitCode;
  }
  if (exitCode === 0) return Buffer.concat(output).toString();
  throw new CellError(
    "FAILED_PRECONDITION",
    `${service}: ${what} failed: ${messages.trim() || `exit code ${exitCode}`}`,
  );
}
