import { readlinkSync, statSync } from "node:fs";
import { orElse, pollWithin, SECOND } from "../../base/mod.ts";
import { home, NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { allPids, commandOf, effectiveUserId, environmentOf, processEntry } from "../../host/sys/mod.ts";

/** The maximum wait for a starting agent. A small board may need this long to read the binary from its SD card. */
const BEGINNING_MS_MAX = 5 * SECOND;
/** The subcommands that run an agent. */
const AGENT_COMMANDS: ReadonlySet<string> = new Set([NUCLEUS, "worker"]);

/**
 * Waits for an agent that was just started in this `$CELL_HOME`, as by `cell nucleus &`, to take its name lock. Returns
 * false at once if no agent is starting.
 */
export async function waitForStartingAgent(): Promise<boolean> {
  const hasName = (): boolean => ownerOf({ service: NUCLEUS, number: undefined }) !== undefined;
  return await pollWithin(BEGINNING_MS_MAX, hasName, (isNamed) => isNamed || !allPids().some(isAgent));
}

/** Whether a process runs this program as the agent of this home, or may be about to. */
function isAgent(pid: number): boolean {
  const program = programOf(pid);
  if (program === undefined) return isHiddenAgent(pid);
  if (pid === process.pid || program !== programOf(process.pid)) return false;
  const command = commandOf(pid);
  // An empty command line may be the agent's: the kernel shows none during `exec`, and the agent re-executes itself to
  // set its title.
  if (command.length === 0) return true;
  // When Cell runs from source, the subcommand follows Bun and the script.
  if (!command.slice(1, 3).some((word) => AGENT_COMMANDS.has(word))) return false;
  const variable = environmentOf(pid).find((text) => text.startsWith("CELL_HOME="))?.slice("CELL_HOME=".length);
  return variable === home() || variable === process.env["CELL_HOME"];
}

/**
 * Whether a process whose executable cannot be read is a recently started agent of this user. The kernel hides the
 * executable and environment of a process with a capability, as under systemd.
 */
function isHiddenAgent(pid: number): boolean {
  if (orElse(() => statSync(`/proc/${pid}`).uid, undefined) !== effectiveUserId()) return false;
  const entry = processEntry(pid);
  if (entry === undefined || entry.isZombie || entry.ageMs > BEGINNING_MS_MAX || !entry.name.startsWith("cell")) {
    return false;
  }
  const [, word] = commandOf(pid);
  return word === undefined || AGENT_COMMANDS.has(word);
}

function programOf(pid: number): string | undefined {
  return orElse(() => readlinkSync(`/proc/${pid}/exe`), undefined);
}
