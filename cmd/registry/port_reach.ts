import { MS, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { type Reach, readPortStatus } from "../../lib/service/open_port/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The time for the agent to open its port, and for a relay to dial it in vain. */
const FIRST_TEST_MS_MAX = 20 * SECOND;

const PENDING: Reach = {
  state: "untested",
  text: "whether peers reach this machine is still being tested. See: cell health",
};

/** Returns whether an author's callers get to this machine. With `waits`, it waits for the agent's first test. */
export async function reachFor(authority: string, waits: boolean): Promise<Reach> {
  const read = (): Reach | undefined => readPortStatus()?.reach[authority];
  return await pollWithin(waits ? FIRST_TEST_MS_MAX : 0, read, Boolean, { intervalMs: 100 * MS }) ?? PENDING;
}

/** Prints a reach on stderr, and an obstacle as a warning. */
export function sayReach({ state, text }: Reach): void {
  if (state === "blocked") warn([text]);
  else say(text);
}
