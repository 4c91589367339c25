import { CellError, logFailure, stopBudget, toCellError } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { notifySystemd, releaseSignals, withholdLowPorts } from "../../host/sys/mod.ts";
import { longestDrainMs, raiseAgentPriority } from "../process/mod.ts";
import { mayAgentRest, restWhenIdle } from "../../host/rest/mod.ts";
import { hostAgent, type HostedAgent } from "./host_agent.ts";
import type { AgentOptions } from "./agent_options.ts";
import { startSeeding } from "../open_network/mod.ts";
import { startPublisherKeepalive } from "./publisher_keepalive_timer.ts";
import { ENDING_SIGNALS, takeClaim } from "./binary_upgrade.ts";
import { startWatchdog } from "./systemd_watchdog.ts";

/** A shell's exit code for a process that signal n ended is 128 + n. */
const SIGNAL_EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const;

/**
 * Runs the agent of this home in this process, and resolves when it has ended. SIGTERM and SIGINT shut it down; a
 * second signal exits at once and leaves the workers running. SIGHUP re-executes the binary. Throws ALREADY_EXISTS,
 * naming the other agent, if the home already has one.
 */
export async function runNodeAgent(options: AgentOptions): Promise<void> {
  withholdLowPorts();
  raiseAgentPriority();
  using _watchdog = startWatchdog(options.log);
  // Install the signal handlers before starting the agent, so that a signal during the start is not lost.
  let hosted: Promise<HostedAgent> | undefined;
  let running: HostedAgent["agent"] | undefined;
  let isEnding = false;
  const tell = (error: unknown) => options.log(`error: ${toCellError(error).message}`);
  const end = (signal: keyof typeof SIGNAL_EXIT_CODES) => {
    if (isEnding) {
      options.log(`${signal} again: ending at once, workers go on`);
      process.exit(SIGNAL_EXIT_CODES[signal]);
    }
    isEnding = true;
    askForTimeToStop(running?.parts.delegation.leaveMs ?? 0, options.log);
    void hosted?.then(({ service }) => service.drain()).catch(tell);
  };
  const upgrade = () => void hosted?.then(({ agent }) => agent.upgrade()).catch(tell);
  process.on("SIGTERM", end);
  process.on("SIGINT", end);
  process.on("SIGHUP", upgrade);
  releaseSignals(ENDING_SIGNALS);
  try {
    hosted = hostAgent(options, takeClaim());
    const { agent, service } = await hosted;
    running = agent;
    restWhenIdle(() => mayAgentRest(agent.parts.kept.fleet.nodes()));
    using _alive = startPublisherKeepalive(options);
    using _seeds = startSeeding(agent.parts.services, agent.parts.openHost, options.log);
    await service.stopped;
    if (service.lost !== undefined) throw service.lost;
  } catch (error) {
    if (error instanceof CellError && error.code === "ALREADY_EXISTS") {
      throw new CellError("ALREADY_EXISTS", `running the agent of ${home()}: ${error.message}`, { cause: error });
    }
    throw error;
  } finally {
    process.off("SIGTERM", end);
    process.off("SIGINT", end);
    process.off("SIGHUP", upgrade);
  }
}

/** Asks systemd for the time that this node's services need. A longer timeout of the unit stays in force. */
function askForTimeToStop(leaveMs: number, log: (line: string) => void): void {
  logFailure(log, "warn: asking systemd for the time to drain", () => {
    notifySystemd(`EXTEND_TIMEOUT_USEC=${Math.ceil((leaveMs + stopBudget(longestDrainMs()).nodeMs) * 1000)}`);
  });
}
