import { CellError, KIB, MIB } from "../../base/mod.ts";
import type { AgentClient } from "./connect_to_agent.ts";

/** An error shows this much of the end of a command's messages. */
const MESSAGE_LENGTH_MAX = 2 * KIB;
/** Of a longer output, only the end is kept. */
const OUTPUT_BYTES_MAX = 1 * MIB;

/**
 * Runs a command as `cell exec` does, on the agent's node, and returns its output. It ends only when the copies have its
 * writes. Throws FAILED_PRECONDITION with its messages if it fails.
 */
export async function runCommand(
  agent: AgentClient,
  what: string,
  service: string,
  command: string[],
  stdin = "",
): Promise<string> {
  let output = Buffer.alloc(0);
  let messages = "";
  let exitCode: number | undefined;
  async function* input(): AsyncGenerator<Uint8Array, void, void> {
    if (stdin !== "") yield Buffer.from(stdin);
  }
  for await (const event of agent.exec({ service, command }, input())) {
    if (event.kind === "stdout") output = Buffer.concat([output, event.bytes]).subarray(-OUTPUT_BYTES_MAX);
    else if (event.kind === "stderr") messages = (messages + Buffer.from(event.bytes)).slice(-MESSAGE_LENGTH_MAX);
    else if (event.kind === "ended") exitCode = event.exitCode;
  }
  if (exitCode === 0) return output.toString();
  const why = Bun.stripANSI(messages || output.subarray(-MESSAGE_LENGTH_MAX).toString()).trim();
  throw new CellError("FAILED_PRECONDITION", `${service}: ${what} failed: ${why || `exit code ${exitCode}`}`);
}
