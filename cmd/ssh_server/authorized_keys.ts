import { shellText } from "../../lib/base/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { fingerprintOf } from "../access/public_key.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { KEYS_COMMAND, SERVER_COMMAND } from "../remote/protocol.ts";
import { printLines } from "../terminal/stdout.ts";
import { enterAgentHome } from "./agent_home.ts";

/**
 * `cell ssh-keys TYPE KEY`: sshd's `AuthorizedKeysCommand`. Prints a line of `authorized_keys` if the key has a grant,
 * and else nothing. That line allows only the session, without a shell, a terminal or forwarding.
 */
export async function main(args: string[]): Promise<void> {
  const key = args.slice(0, 2).join(" ");
  const fingerprint = fingerprintOf(key);
  if (fingerprint === undefined) return;
  enterAgentHome([KEYS_COMMAND, ...args]);
  await using agent = await connectToAgent();
  if (await agent.admitKey(fingerprint, true) === null) return;
  const words = ["env", `CELL_HOME=${home()}`, ...selfCommand(SERVER_COMMAND, "--key", fingerprint)];
  const command = words.map((word) => shellText(word, "sh")).join(" ").replaceAll('"', '\\"');
  await printLines([`restrict,command="exec ${command}" ${key}`]);
}
