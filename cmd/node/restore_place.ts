import { existsSync } from "node:fs";
import { downloadRestore, forgetDownloads, planRestore, restoreCluster } from "../../lib/backup/cluster/restore/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { effectiveUserId } from "../../lib/host/sys/mod.ts";
import { runningAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { AGENT_BINARY, AGENT_HOME } from "../remote/setup_layout.ts";
import { parsePlace, restoreRequestOf } from "../restore/place_options.ts";
import { type RestoreHost, runRestore } from "../restore/run_restore.ts";
import { HostShell } from "../setup/host_shell.ts";
import { systemRestoreHost } from "../setup/restore_host.ts";
import { printJson } from "../terminal/stdout.ts";
import { stopNode } from "./down.ts";
import { runDrill } from "./drill.ts";
import { awaitRestoredServices } from "./restored_services.ts";
import { startAgent } from "./start_agent.ts";

/** The options of `cell restore` for a place. */
export interface RestorePlaceOptions {
  readonly envFile?: string;
  readonly at?: string;
  readonly withAccess?: true;
  readonly drill?: true;
  readonly yes?: true;
  readonly json?: true;
}

const THIS_HOME: RestoreHost = {
  plan: planRestore,
  download: downloadRestore,
  decline: forgetDownloads,
  async replaceHome(request) {
    if (await runningAgent() !== undefined) await stopNode();
    return await restoreCluster(request, false);
  },
  async start() {
    await startAgent();
    return await awaitRestoredServices();
  },
};

/** `cell restore PLACE` */
export async function restorePlace(place: string, options: RestorePlaceOptions): Promise<void> {
  const host = options.drill ? undefined : hostOfThisMachine();
  const request = await restoreRequestOf(parsePlace(place), options);
  const report = host === undefined ? await runDrill(request) : await runRestore(host, request, options.yes);
  if (options.json) await printJson(report);
}

/** On a machine that `cell setup` has installed, systemd stops and starts the agent, and that takes root. */
function hostOfThisMachine(): RestoreHost {
  if (process.execPath === AGENT_BINARY && home() === AGENT_HOME) {
    throw new CellError("FAILED_PRECONDITION", "systemd has to stop and start the agent. Run this command as root");
  }
  const isSystemNode = !process.env["CELL_HOME"] || home() === AGENT_HOME;
  return isSystemNode && effectiveUserId() === 0 && existsSync(AGENT_BINARY)
    ? systemRestoreHost(new HostShell())
    : THIS_HOME;
}
