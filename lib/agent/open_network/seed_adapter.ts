import { existsSync } from "node:fs";
import { orElse, SECOND, toCellError } from "../../base/mod.ts";
import { lendingsFile, nodeFile, ownAuthorFile, readNodeFile, usedServicesDirectory } from "../../host/home/mod.ts";
import type { Seeder, UsedService } from "../../open/mod.ts";
import type { LocalServices } from "../services/mod.ts";

/** How often an agent that does not seed looks for a reason to. Commands and callers leave it as a file. */
const CHECK_EVERY_MS = 3 * SECOND;

/** Loads and starts the seeder once this machine has something to seed. */
export function startSeeding(local: LocalServices, log: (line: string) => void): Disposable {
  let seeder: Promise<Seeder | void> | undefined;
  // A damaged node.toml turns seeding off; `cell health` reports the damage.
  const isSet = (): boolean => orElse(() => readNodeFile(nodeFile())?.registry?.isSeed === true, false);
  const installed = (): UsedService[] =>
    local.supervisor.deployed.all().flatMap(({ releases }) => releases.flatMap(({ marks }) => marks.origin ?? []));
  const check = (): void => {
    const hasUsed = existsSync(usedServicesDirectory());
    const isDue = (hasUsed && existsSync(ownAuthorFile())) || ((hasUsed || installed().length > 0) && isSet()) ||
      existsSync(lendingsFile());
    if (!isDue) return;
    clearInterval(timer);
    seeder = import("../../open/mod.ts")
      .then(({ lentOffers, Seeder }) =>
        new Seeder({ isSeed: () => isSet() || lentOffers().length > 0, installed, prune: () => local.prune(), log })
      )
      .catch((error: unknown) => log(`warn: seed: ${toCellError(error).message}`));
  };
  const timer = setInterval(check, CHECK_EVERY_MS).unref();
  check();
  return {
    [Symbol.dispose](): void {
      clearInterval(timer);
      void seeder?.then((started) => started?.close());
    },
  };
}
