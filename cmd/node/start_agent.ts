import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { startDetached, waitForAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import { initHome } from "../../lib/host/home/mod.ts";
import { DETACHED } from "./nucleus.ts";
import { type NodeLocation, sayUnread } from "../options/region_zone_options.ts";
import { runningAgent } from "./agent_status_probe.ts";
import { selfCommand } from "../cli/self_exec_argv.ts";
import { AGENT_BINARY, AGENT_HOME, UNIT } from "../setup/layout.ts";
import { say } from "../terminal/stderr.ts";

/** An agent that adopts hundreds of workers on a slow board is given this long. */
const START_MS_MAX = 30 * SECOND;

/** An agent that runs. */
export interface Started {
  readonly status: NodeStatus;
  /** Whether it was started just now, by us. */
  readonly isNew: boolean;
}

/**
 * Lays the home out, in `location` if nobody has said where it is, and starts its agent in the background, unless one
 * runs; returns when it answers.
 */
export async function startAgent(location: NodeLocation = {}): Promise<Started> {
  const result = initHome(location);
  const running = await runningAgent();
  sayUnread(result, running !== undefined);
  if (running !== undefined) return { status: running, isNew: false };
  // Outside of its unit, the agent would lack its control group and its ports, and keep systemd's agent from starting.
  if (process.execPath === AGENT_BINARY && result.home === AGENT_HOME) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `the agent is stopped, and systemd has to start it: systemctl start ${UNIT}`,
    );
  }
  const started = startDetached(selfCommand("nucleus", DETACHED));
  const status = await waitForAgent(START_MS_MAX, started);
  // Of two that start one at the same instant, one finds the other's.
  return { status, isNew: status.pid === started.pid };
}

/** The same for a command that needs one and is about something else: says on stderr what it had to do. */
export async function ensureAgent(location: NodeLocation = {}): Promise<void> {
  const { status: { node, pid, version }, isNew } = await startAgent(location);
  if (isNew) say(`nucleus is up: node ${node}, pid ${pid}, version ${version}`);
}
