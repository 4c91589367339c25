import { existsSync } from "node:fs";
import { MINUTE } from "../../base/mod.ts";
import { ownAuthorFile } from "../../host/home/mod.ts";
import type { AgentOptions } from "./agent_options.ts";

/** How often to check whether `alive` is due. It is also the retry delay after a failed push. */
const CHECK_EVERY_MS = 60 * MINUTE;

/** Checks now and hourly whether the registry's `alive` is due. A machine that never published loads nothing for it. */
export function startPublisherKeepalive({ aliveCommand, log }: Pick<AgentOptions, "aliveCommand" | "log">): Disposable {
  const check = async (): Promise<void> => {
    if (aliveCommand === undefined || !existsSync(ownAuthorFile())) return;
    await (await import("../../registry/mod.ts")).signAliveIfDue(aliveCommand, log);
  };
  void check();
  const timer = setInterval(check, CHECK_EVERY_MS).unref();
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
