import { existsSync } from "node:fs";
import { join } from "node:path";
import { orElse, SECOND, toCellError } from "../../base/mod.ts";
import {
  home,
  lendingsFile,
  nodeFile,
  ownAuthorFile,
  readNodeFile,
  usedServicesDirectory,
} from "../../host/home/mod.ts";
import type { Seeder, UsedService } from "../../open/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { HostAdapter } from "./host_adapter.ts";

/** How often an agent that does not seed looks for a reason to. Commands and callers leave it as a file. */
const CHECK_EVERY_MS = 3 * SECOND;

/** Loads and starts the seeder once this machine has something to seed, or somebody to relay for. */
export function startSeeding(local: LocalServices, host: HostAdapter, log: (line: string) => void): Disposable {
  let seeder: Promise<Seeder | void> | undefined;
  // A damaged node.toml turns seeding off; `cell health` reports the damage.
  const isSet = (): boolean => orElse(() => readNodeFile(nodeFile())?.registry?.isSeed === true, false);
  const installed = (): UsedService[] =>
    local.supervisor.deployed.all().flatMap(({ releases }) => releases.flatMap(({ marks }) => marks.origin ?? []));
  const check = (): void => {
    const hasUsed = existsSync(usedServicesDirectory());
    const knowsAuthors = existsSync(join(home(), "registry")) || installed().length > 0;
    const isDue = (hasUsed && existsSync(ownAuthorFile())) || (knowsAuthors && isSet()) ||
      existsSync(lendingsFile());
    if (!isDue) return;
    clearInterval(timer);
    seeder = Promise.all([import("../../open/mod.ts"), import("../../registry/mod.ts")])
      .then(([{ lentAuthors, lentOffers, Seeder }, { knownAuthors }]) =>
        new Seeder({
          isSeed: () => isSet() || lentOffers().length > 0,
          installed,
          serve({ seeded, isHost }) {
            const lent = lentAuthors();
            // An author behind a router needs the relay before this machine can have any release.
            const trusted = isSet() ? knownAuthors().map(({ authority }) => authority) : [];
            host.onSeeding({ seeded, isHost: isHost || lent.length > 0 }, [...lent, ...trusted]);
          },
          prune: () => local.prune(),
          log,
        })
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
