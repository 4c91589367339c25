import { formatLength, type KnownEntry } from "../../service/history/mod.ts";
import { nodeKey, upgradeText } from "./members.ts";

/** The facts about an agent that its successor compares with its own. */
export interface AgentRun {
  readonly version: string;
  /** The size of the binary, which tells most builds of one version apart. */
  readonly binaryBytes: number;
  /** Undefined if the kernel has no id for its boot. */
  readonly bootId: string | undefined;
  /** When the agent began to shut down, if it did. */
  readonly stoppedAtMs?: number;
}

/** The circumstances of an agent's start. */
export interface AgentStart {
  /** Whether the previous agent has executed this one. */
  readonly isResumed: boolean;
  /** Whether workers of the previous agent still run. */
  readonly hasWorkers: boolean;
  /** When a log was last written before this start, if there is one. */
  readonly lastLogAtMs: number | undefined;
}

/** Returns the entries for the start of the agent `run` on `node`, which say how the agent `before` it has ended. */
export function startEntries(
  node: string,
  before: AgentRun | undefined,
  run: AgentRun,
  start: AgentStart,
  at: Date,
): KnownEntry[] {
  const started: KnownEntry = {
    at,
    node,
    kind: "node-started",
    key: nodeKey("up", node),
    text: startText(before, run, start, at),
    ...before?.stoppedAtMs !== undefined && { lengthMs: Math.max(0, at.getTime() - before.stoppedAtMs) },
  };
  const isUpgrade = before ? before.version !== run.version || before.binaryBytes !== run.binaryBytes : start.isResumed;
  if (!isUpgrade) return [started];
  const text = upgradeText(before?.version ?? "a version without a history", run.version);
  return [started, { at, node, kind: "upgrade", key: nodeKey("upgrade", node), text }];
}

function startText(before: AgentRun | undefined, run: AgentRun, start: AgentStart, at: Date): string {
  if (start.isResumed) return "the agent restarted on request; services kept running";
  if (before === undefined) return `started with Cell ${run.version}; its history begins here`;
  const hasBooted = before.bootId !== run.bootId;
  if (before.stoppedAtMs !== undefined) return hasBooted ? "started after a reboot" : "started after a shutdown";
  if (start.hasWorkers) return "the agent started after it had crashed or was killed; services kept running";
  const cause = hasBooted
    ? "rebooted without a shutdown: a power cut, a reset or a crash of the machine"
    : "started after a kill of all its processes, or a power cut";
  const { lastLogAtMs } = start;
  return lastLogAtMs ? `${cause}; it last logged ${formatLength(at.getTime() - lastLogAtMs)} earlier` : cause;
}
