import { chmodSync, readFileSync, readlinkSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, holdsWithin, MINUTE, orElse, SECOND, toCellError } from "../../base/mod.ts";
import { NUCLEUS, writeJson } from "../../host/home/mod.ts";
import { commandOf, jsonIfReadable, sha256OfFile, syncPath } from "../../host/sys/mod.ts";
import { connectToAgent, startDetached, waitForAgent } from "../../service/agent_client/mod.ts";
import { Journal } from "../../service/history/mod.ts";
import { isInMaintenance, OLD_AGENT_MS_MAX } from "./health_rules.ts";
import { agentPid, ANSWER_MS_MAX, type Condition, readCondition, untilHealthy } from "./node_health.ts";
import { backUpState, isStateMigrated, restoreState } from "./state_backup.ts";
import { unitStartCommand } from "./systemd_unit.ts";
import { previousPath, recordFailure, stagedPath, upgradeFile } from "./upgrade_files.ts";

/** A service manager gets this long to start the agent again. */
const MANAGER_MS_MAX = 20 * SECOND;
/** An agent gets this long to drain the calls that it relays, and to restart. */
const RESTART_MS_MAX = OLD_AGENT_MS_MAX + 20 * SECOND;

/**
 * The node's condition before an upgrade. It is stored in a file, because the upgrade script for root runs each step in
 * a separate process.
 */
interface Before extends Condition {
  /** The command that starts the agent's systemd unit, if it has one. */
  readonly unitStart?: string | undefined;
  /** Whether `cell up` has started the agent, so that no service manager starts it again. */
  readonly isDetached: boolean;
}

/** Returns the path that the agent was started from, and its `/proc/PID/exe` link. Undefined if that cannot be read. */
export function agentBinary(): { path: string; running: string } | undefined {
  const running = `/proc/${agentPid()}/exe`;
  return orElse(() => ({ path: readlinkSync(running).replace(/ \(deleted\)$/, ""), running }), undefined);
}

/**
 * Upgrades the node to the staged binary, or rolls back and throws. The caller holds the lock, and has called
 * `keepPrevious`.
 */
export async function upgradeNode(binary: string): Promise<void> {
  const staged = stagedPath(binary);
  const previous = previousPath(binary);
  const sha256 = await sha256OfFile(staged);
  let isSwapped = false;
  try {
    await beginAttempt();
    chmodSync(staged, statSync(binary).mode);
    install(staged, binary);
    isSwapped = true;
    await switchOver();
  } catch (error) {
    rmSync(staged, { force: true });
    if (!isSwapped) rmSync(previous, { force: true });
    const outcome = isSwapped ? await revert(previous, binary) : "Nothing was changed";
    const reason = `${toCellError(error).message}\n${outcome}`;
    recordFailure({ sha256, reason });
    const text = `the upgrade failed: ${reason.replaceAll("\n", "; ")}`;
    new Journal(console.error).add([{ at: new Date(), kind: "upgrade", text }]);
    throw new CellError("ABORTED", reason, { cause: error });
  }
  recordFailure(null);
  rmSync(previous);
}

/** Records the node's health and backs up its state, before the binary is replaced. */
export async function beginAttempt(): Promise<void> {
  const condition = await readCondition();
  const pid = agentPid()!;
  const isDetached = commandOf(pid)?.includes("--detached") === true;
  const unitStart = isDetached
    ? undefined
    : unitStartCommand(orElse(() => readFileSync(`/proc/${pid}/cgroup`, "utf8"), ""));
  writeJson(upgradeFile("before.json"), { ...condition, isDetached, unitStart } satisfies Before);
  backUpState();
}

/** The services that were failing before the last upgrade. */
export function failingBefore(): string[] {
  return jsonIfReadable(upgradeFile("before.json"), ({ failing }: Before) => [...failing]) ?? [];
}

/**
 * Restarts the agent, the roles and the services after the binary was replaced. Throws unless the node is healthy then.
 */
export async function switchOver(): Promise<void> {
  await untilHealthy(before(), await restartAgent());
  await renewWorkers();
}

/**
 * Completes a rollback once the old file is back at `binary`, even if the new agent is broken. `tell` receives the
 * changes that were undone.
 */
export async function putBack(binary: string, tell: (sentence: string) => void): Promise<void> {
  // If the upgraded agent still runs and has not migrated the state, ask it to restart, and kill it only if that fails.
  // An orderly restart fails no calls.
  if (isStateMigrated() || agentPid() === undefined) await replaceAgent(binary, tell);
  else await restartAgent().then(untilRestarted).catch(() => replaceAgent(binary, tell));
  await renewWorkers();
}

async function revert(previous: string, binary: string): Promise<string> {
  const notes: string[] = [];
  try {
    install(previous, binary);
    await putBack(binary, (sentence) => notes.push(sentence));
    return ["The node was put back, and is healthy", ...notes].join("\n");
  } catch (error) {
    return [...notes, `Putting the node back failed, too: ${toCellError(error).message}`].join("\n");
  }
}

/** Asks the agent to restart. Returns the time at which the old agent had started, which tells the two apart. */
async function restartAgent(): Promise<number> {
  await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
  const { startedAt } = await agent.status();
  await agent.restart(NUCLEUS);
  return startedAt.getTime();
}

async function untilRestarted(replacedStartMs: number): Promise<void> {
  const endMs = performance.now() + RESTART_MS_MAX;
  const isNew = async () => (await waitForAgent(endMs - performance.now())).startedAt.getTime() !== replacedStartMs;
  if (!await holdsWithin(RESTART_MS_MAX, isNew)) throw new CellError("ABORTED", "the agent has not restarted");
}

/** Kills the agent and has the old binary start. The workers survive, and the next agent adopts them. */
async function replaceAgent(binary: string, tell: (sentence: string) => void): Promise<void> {
  const pid = agentPid();
  if (pid !== undefined) {
    process.kill(pid, "SIGKILL");
    if (!await holdsWithin(MINUTE, () => agentPid() !== pid)) throw new CellError("ABORTED", `pid ${pid} does not end`);
  }
  const undone = isStateMigrated() ? restoreState() : undefined;
  if (undone !== undefined) tell(undone);
  const { isDetached, unitStart } = before();
  const isStarted = !isDetached && await holdsWithin(MANAGER_MS_MAX, () => agentPid() !== undefined);
  // Do not start the agent outside its systemd unit: it would lack the unit's limits and ports, and block the unit.
  if (!isStarted && unitStart !== undefined) {
    throw new CellError("ABORTED", `the old binary is back, but systemd has not started the agent. Run: ${unitStart}`);
  }
  await waitForAgent(MINUTE, isStarted ? undefined : startDetached([binary, NUCLEUS, "--detached"]));
}

/**
 * Restarts the workers one service at a time, because a small board cannot run all of them twice. A service in
 * maintenance keeps its workers until its next restart.
 */
async function renewWorkers(): Promise<void> {
  await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
  for (const { name } of (await agent.status()).services) {
    if (isInMaintenance(name, before().findings)) continue;
    await Array.fromAsync(agent.renewWorkers(name)).catch((error: unknown) => {
      if (!before().failing.includes(name)) throw error;
    });
  }
  await untilHealthy(before());
}

function install(source: string, binary: string): void {
  syncPath(source);
  renameSync(source, binary);
  syncPath(dirname(binary));
}

function before(): Before {
  return JSON.parse(readFileSync(upgradeFile("before.json"), "utf8"));
}
