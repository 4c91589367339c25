import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { runningAgent, startDetached, waitForAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import { initHome } from "../../lib/host/home/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { DETACHED } from "./nucleus.ts";
import { type NodeLocation, sayUnread } from "../options/region_zone_options.ts";
import { AGENT_BINARY, AGENT_HOME, UNIT } from "../remote/setup_layout.ts";
import { say } from "../terminal/stderr.ts";

/** The timeout for the agent's start. It allows for adopting hundreds of workers on a slow board. */
const START_MS_MAX = 30 * SECOND;

/** The result of `startAgent`. */
export interface Started {
  readonly status: NodeStatus;
  /** Whether this call started the agent. */
  readonly isNew: boolean;
}

/**
 * Initializes the home and starts its agent in the background, unless one runs. Returns when the agent answers.
 * `location` applies only if the node has no location yet.
 */
export async function startAgent(location: NodeLocation = {}): Promise<Started> {
  const result = initHome(location);
  const running = await runningAgent();
  sayUnread(result, running !== undefined);
  if (running !== undefined) return { status: running, isNew: false };
  // Refuse to start an agent that `cell setup` installed. Outside its systemd unit it would lack its cgroup and its
  // ports, and would keep systemd's agent from starting.
  if (process.execPath === AGENT_BINARY && result.home === AGENT_HOME) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `the agent is stopped, and systemd has to start it: sudo systemctl start ${UNIT}`,
    );
  }
  const started = startDetached(selfCommand("nucleus", DETACHED));
  const status = await waitForAgent(START_MS_MAX, started);
  // If two commands start an agent at the same time, one of them finds the other's agent.
  return { status, isNew: status.pid === started.pid };
}

/** Like `startAgent`, for other commands that need an agent. Prints a note on stderr if it had to start one. */
export async function ensureAgent(location: NodeLocation = {}): Promise<void> {
  const { status: { node, pid, version }, isNew } = await startAgent(location);
  if (isNew) say(`nucleus is up: node ${node}, pid ${pid}, version ${version}`);
}
