import { CellError, MS, pollWithin } from "../../lib/base/mod.ts";
import type { BackupState } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToOwner } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { askBackupState, distanceText, isDeepInGap, stateWarnings } from "./backup_state.ts";
import { parseKey, restoreKey } from "./keys.ts";
import { reportReplacement } from "./restore_report.ts";
import { localTime, parsePastTime, TIME_FORMS } from "../options/time.ts";

const POLL_MS = 200 * MS;

/** `cell data restore` */
export function restoreCommand(): AnyCommand {
  return createSubcommand("restore", "bring the data back from its backup", {
    description:
      "Replace a service's data with a state from its backup. A running service restarts, and the files from before are kept.",
    examples: [
      ["cell data restore orders --at 10:42", "as it was then, in local time"],
      ["cell data restore orders", "the newest state, for a new cluster"],
      ["cell data restore rooms --key lobby --at 5m", "one key, without a restart"],
    ],
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .option("--at <time>", TIME_FORMS)
    .option("--key <key>", "only the database of this key", parseKey)
    .option("--yes", "do not ask, even if the backup lacks files, is behind or is another service's")
    .option("--json", "print { service, node, time, replaced, isAdopted, ... }")
    .action(async (service, options, command) => {
      const at = options.at === undefined ? undefined : parsePastTime(options.at);
      await using agent = await connectToOwner(service);
      const before = await backupProblem(agent, service);
      let state: BackupState | undefined;
      if (before !== null) {
        // The question comes even if the problem keeps the backup from being read.
        state = await announceState(agent, service, at).catch(() => undefined);
        await confirm(
          `The backup of ${service} ${before}.\n` +
            "The restored state may be older than you expect. If another service writes this backup, it can no longer do so.\n" +
            `To only look at the backup: cell data pull ${service} FOLDER --at ${at?.toISOString() ?? "1s"}`,
          options.yes,
        );
      }
      state ??= await announceState(agent, service, at);
      const isJson = "json" in command.optsWithGlobals();
      if (options.key !== undefined) return await restoreKey(agent, service, options.key, at, isJson);
      if (state.lacking?.count) {
        await confirm(
          `After the restore, these files will be missing or outdated, and ${service} may be unable to start.\n` +
            "Its present files will be kept aside.",
          options.yes,
        );
      } else if (before === null && isDeepInGap(state, at) && process.stdin.isTTY) {
        // A script gets only the warning, because a gap has never needed --yes.
        await confirm("The restored state lacks any writes from the beginning of that gap on.", options.yes);
      }
      say(`${service}: restoring the last state${at === undefined ? " of its backup" : ` up to ${localTime(at)}`}`);
      const { keepingLogin } = await import("./keep_login.ts");
      const outcomes = keepingLogin(agent, service, () => agent.restoreData(service, at));
      await reportReplacement(agent, service, outcomes, isJson);
      const problem = (await agent.dataStatus(service)).owned?.backup?.problem;
      if (problem) warn([`its backup ${problem}`]);
    });
}

/** Prints how the state that a restore would bring differs from the data at the requested time, and returns it. */
async function announceState(agent: AgentClient, service: string, at: Date | undefined): Promise<BackupState> {
  const state = await askBackupState(agent, service, at);
  const distance = distanceText(state, at);
  if (distance !== undefined) say(`${service}: ${distance}`);
  warn(stateWarnings(state));
  return state;
}

/**
 * Waits until the node that owns the service's data has written its first snapshot to the backup. Returns the backup's
 * error message, or null. The wait is bounded, because the owner reports a slow snapshot as an error.
 */
async function backupProblem(agent: AgentClient, service: string): Promise<string | null> {
  const read = async (): Promise<{ problem: string | null; hasSnapshot: boolean }> => {
    const { node, owned } = await agent.dataStatus(service);
    if (owned === null) throw new CellError("ABORTED", `${node} no longer owns the data of ${service}. Try again`);
    if (owned.backup === null) {
      throw new CellError("FAILED_PRECONDITION", `${service} has no backup. For all services: cell backup --to PLACE`);
    }
    const { problem, completeAt, lacking } = owned.backup;
    // Lacking files matter only if the state that is restored lacks them.
    return {
      problem: lacking?.isOnlyProblem ? null : problem,
      hasSnapshot: completeAt !== null || lacking !== undefined,
    };
  };
  const last = await pollWithin(Infinity, read, (backup) => backup.problem !== null || backup.hasSnapshot, {
    intervalMs: POLL_MS,
  });
  return last.problem;
}
