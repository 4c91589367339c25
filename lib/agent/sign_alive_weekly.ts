import { existsSync } from "node:fs";
import { MINUTE } from "../base/mod.ts";
import { ownAuthorFile } from "../host/home/mod.ts";
import type { RunNucleusOptions } from "./run_nucleus_options.ts";

/** Also the pause before a failed push is tried again. */
const LOOK_EVERY_MS = 60 * MINUTE;

/** Looks now and hourly whether the registry's `alive` is due. A machine that never published loads nothing for it. */
export function signAliveWeekly({ aliveCommand, log }: Pick<RunNucleusOptions, "aliveCommand" | "log">): Disposable {
  const look = async (): Promise<void> => {
    if (aliveCommand === undefined || !existsSync(ownAuthorFile())) return;
    await (await import("../registry/mod.ts")).signAliveIfDue(aliveCommand, log);
  };
  void look();
  const timer = setInterval(look, LOOK_EVERY_MS).unref();
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
