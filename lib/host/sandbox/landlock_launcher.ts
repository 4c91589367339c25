import { closeSync, readFileSync } from "node:fs";
import {
  type Capability,
  dropPrivileges,
  execute,
  type LandlockRules,
  restrictByLandlock,
  restrictBySeccomp,
  restrictSignals,
} from "../sys/mod.ts";

/** The agent's instructions for the launcher, passed as JSON in an open file. */
export interface LaunchOrder extends LandlockRules {
  /** The only capabilities that a worker of root keeps. */
  readonly capabilities: readonly Capability[];
  readonly env: { readonly [name: string]: string };
}

/** The launcher's first argument when bubblewrap does all else, and only signals are left to restrict. */
export const SIGNALS_ONLY = "signals";

/**
 * Confines this process and makes it `command`, with the same pid. `how` is `SIGNALS_ONLY` or the descriptor of an order.
 * Landlock restricts one thread, and the runtime has several before any of our code runs. Executing a program leaves only the
 * restricted one.
 */
export function launchConfined([how, ...command]: readonly string[]): never {
  // The runtime looks for a missing library in the working directory, which the service can write.
  const folder = process.cwd();
  process.chdir("/");
  if (how === SIGNALS_ONLY) restrictSignals();
  const env = how === SIGNALS_ONLY ? process.env : obey(Number(how));
  process.chdir(folder);
  return execute({ command, env, ignoredSignals: [], heldSignals: [] });
}

function obey(fd: number): LaunchOrder["env"] {
  const order = JSON.parse(readFileSync(fd, "utf8")) as LaunchOrder;
  closeSync(fd);
  dropPrivileges(order.capabilities);
  restrictByLandlock(order);
  restrictBySeccomp();
  return order.env;
}
