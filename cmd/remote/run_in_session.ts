/**
 * Implements `--remote HOST`. Each command uses one ssh connection to `cell ssh-server`. `placement.ts` determines
 * whether the command runs on the server (`run_on_server.ts`) or on this machine (`run_on_client.ts`). Decision 0124
 * has the reasons.
 */
import { hasReason } from "../../lib/base/mod.ts";
import type { RpcClient } from "../../lib/rpc/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { reportAndExit } from "../command/report_error.ts";
import { refuseNonUtf8Arguments } from "../process/non_utf8_arguments.ts";
import { exitOnUnhandledSignals } from "../process/signal_relay.ts";
import { withAppNames } from "./app_operand.ts";
import { setRemoteSession } from "./current_session.ts";
import { useServerNode } from "./run_on_client.ts";
import { runOnServer } from "./run_on_server.ts";
import { openSession } from "./session.ts";
import { THIS_MACHINE } from "./ssh.ts";
import { withAppOfFolder } from "./stage_removal.ts";

/**
 * Connects to the node of `host` for one command. Returns the arguments that this process has to run, or undefined if
 * the server has run the command.
 */
export async function runInSession(
  host: string,
  place: "server" | "server-stdin" | "client",
  words: string[],
  hostVariable?: string,
): Promise<string[] | undefined> {
  if (words.some((word) => word.includes("\uFFFD"))) refuseNonUtf8Arguments(process.argv.length - 2);
  const sent = await withAppNames(await withAppOfFolder(words));
  exitOnUnhandledSignals();
  const client = await openSession(host, reportAndExit);
  const run = (): Promise<void> => runOnServer(client, sent, place === "server-stdin" || words.includes("-", 1));
  const isLimited = place !== "client" && await leavesToClient(client, words[0]!);
  if (place !== "client" && !isLimited) return void await run();
  const hostOption = host === hostVariable || host === THIS_MACHINE ? undefined : host;
  setRemoteSession({ client, ownHome: home(), hostOption, hostVariable, isLimited, runOnServer: run });
  useServerNode(client, host);
  return isLimited ? sent : words;
}

/** A server of the previous version lacks the method, and runs the command. */
async function leavesToClient(session: RpcClient, command: string): Promise<boolean> {
  return await session.call("leavesToClient", [command]).catch((error: unknown) => {
    if (hasReason(error, "no-method")) return false;
    throw error;
  }) as boolean;
}
