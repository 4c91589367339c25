import { SECOND, toCellError } from "../../lib/base/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import type { DevLog } from "./dev_log.ts";

const INTERVAL_MS = 1 * SECOND;

/** Prints each event that a handler has given up, until it is disposed. The handler itself may never have run. */
export function logDeadLetters(agent: AgentClient, log: DevLog): Disposable {
  let sinceMs = Date.now();
  const look = async (): Promise<void> => {
    const letters = (await agent.deadLetters()).filter(({ diedAt }) => diedAt.getTime() > sinceMs);
    for (const { id, event, handler, error, diedAt } of letters) {
      sinceMs = Math.max(sinceMs, diedAt.getTime());
      log.say(handler.split(".")[0]!, `${event} ${id} is a dead letter of ${handler}: ${error}. See cell events dead`);
    }
  };
  const timer = setInterval(() =>
    look().catch((error: unknown) => {
      clearInterval(timer);
      // The session reports the end of its agent.
      if (!["UNAVAILABLE", "CANCELLED"].includes(toCellError(error).code)) log.error("events", error);
    }), INTERVAL_MS);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
