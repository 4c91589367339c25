/** `cell backup --deputy` */
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";

/** Checks the word after `--deputy`, and has the user agree. Returns the node, or null for none. Throws like `confirm`. */
export async function agreedDeputy(
  agent: AgentClient,
  word: string,
  place: string,
  isConfirmed: boolean | undefined,
): Promise<string | null> {
  const node = word === "off" ? null : word;
  await agent.setBackupDeputy(node, place, true);
  if (node === null) return null;
  await confirm(
    `${node} gets the credentials of ${place}. Whoever has ${node} could then delete the backup, and read the ` +
      "data and code of all services and the keys of the store. The backup gives it neither secrets nor the authority.",
    isConfirmed,
  );
  return node;
}

/** Mentions the option where it would help. */
export async function suggestDeputy(agent: AgentClient, place: string): Promise<void> {
  if (!place.startsWith("s3://") || (await agent.members()).every(({ isSelf, state }) => isSelf || state === "left")) {
    return;
  }
  say("The backup waits while this node is away. To let one more node go on with it: cell backup --deputy NODE");
}
