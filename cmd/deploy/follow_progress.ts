import type { Progress } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { maskInstanceNumbers } from "../terminal/mask_instance_numbers.ts";

/**
 * Shows a service's progress on stderr until it reaches the requested state, and returns the last progress report.
 * Throws ABORTED if the change failed.
 */
export async function followProgress(agent: AgentClient, service: string): Promise<Progress | undefined> {
  const line = new ProgressLine();
  let last: Progress | undefined;
  try {
    for await (const progress of agent.follow(service)) {
      last = progress;
      if (progress.phase !== "settled") line.update(progressText(service, progress), progressKeyOf(progress));
    }
  } finally {
    line.clear();
  }
  return last;
}

/** One line of progress: `hello: starting, 1 of 3 up: hello@1 is up`. */
export function progressText(service: string, { phase, up, wanted, message }: Progress): string {
  const about = message === "" ? "" : `: ${message.replaceAll("\n", " ")}`;
  return `${service}: ${phase}, ${up} of ${wanted} up${about}`;
}

/** Returns the key that deduplicates progress lines, so that 30 instances that fail for one reason are logged once. */
function progressKeyOf({ phase, up, message }: Progress): string {
  return `${phase} ${up} ${maskInstanceNumbers(message)}`;
}
