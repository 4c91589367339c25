import { existsSync } from "node:fs";
import { MINUTE } from "../../base/mod.ts";
import { ownAuthorFile } from "../../host/home/mod.ts";
import type { AgentOptions } from "./agent_options.ts";

/**
 * How often to check whether a registry author's weekly `alive` record is due. It is also the retry delay after a
 * failed push.
 */
const CHECK_EVERY_MS = 60 * MINUTE;

/**
 * Checks now and hourly whether the author's weekly `alive` record for the package registry is due, and signs it. A
 * machine that never published does not load the registry's code.
 */
export function startPublisherKeepalive({ aliveCommand, log }: Pick<AgentOptions, "aliveCommand" | "log">): Disposable {
  const check = async (): Promise<void> => {
    if (aliveCommand === undefined || !existsSync(ownAuthorFile())) return;
    await (await import("../../registry/mod.ts")).signAliveIfDue(aliveCommand, log);
  };
  void check();
  const timer = setInterval(check, CHECK_EVERY_MS).unref();
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
