import { MS } from "../../lib/base/mod.ts";
import { isHungUp } from "../../lib/host/sys/mod.ts";
import { STDOUT } from "./tty.ts";

/** How often a command that streams output checks, while idle, that stdout still has a reader. */
const READER_CHECK_MS = 250 * MS;

/**
 * Returns a signal that aborts on Ctrl-C or when stdout's reader exits, so that a silent service does not keep `| head
 * -1` waiting.
 */
export function outputAbortSignal(): AbortSignal {
  const controller = new AbortController();
  process.once("SIGINT", () => controller.abort());
  const timer = setInterval(() => isHungUp(STDOUT) && controller.abort(), READER_CHECK_MS);
  timer.unref();
  return controller.signal;
}
