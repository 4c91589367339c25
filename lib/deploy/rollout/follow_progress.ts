import { maskInstanceNumbers } from "../../base/mod.ts";
import type { Progress } from "../../service/agent_api/mod.ts";
import { type Context, TaskProgress } from "../model/mod.ts";

/**
 * Emits the progress of a node's own service until it reaches the requested state, and returns the number of instances
 * that are up. Throws ABORTED if the change failed.
 */
export async function followProgress(context: Context, service: string): Promise<number> {
  using line = new TaskProgress(context);
  let lastUp = 0;
  for await (const progress of context.agent.follow(service)) {
    const { phase, up, message } = progress;
    lastUp = up;
    // The key lets 30 instances that fail for one reason be logged once.
    const key = `${phase} ${up} ${maskInstanceNumbers(message)}`;
    if (phase !== "settled") line.update(progressText(service, progress), key);
  }
  return lastUp;
}

/** One line of progress: `hello: starting, 1 of 3 up: hello@1 is up`. */
export function progressText(service: string, { phase, up, wanted, message }: Progress): string {
  const about = message === "" ? "" : `: ${message.replaceAll("\n", " ")}`;
  return `${service}: ${phase}, ${up} of ${wanted} up${about}`;
}
