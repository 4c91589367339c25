import { orElse } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { SwapMode } from "../../service/scaling_rules/mod.ts";
import type { InstanceView, ResourceConflict } from "../core/mod.ts";
import { LINES_SEARCHED_MAX, readCrashLog } from "../crash_log/mod.ts";
import { listedDifference, missedListedFile } from "../process/mod.ts";
import { type StoredRelease, type StoredService, survivingReleases } from "../../state/mod.ts";

/**
 * Makes a single swap stop the old instances first, if the service lists a folder in which its releases have different
 * names (`listed_folders.ts`). The sources show that in advance, or else the error of a new instance does.
 */
export class ListingConflicts {
  /** The verdict on the candidate of each service. */
  readonly #verdicts = new Map<string, { readonly package: string; readonly mustWait: boolean }>();

  /** Without `hasOwnView`, a folder has the names of one release only. */
  constructor(
    private readonly hasOwnView: (release: StoredRelease) => boolean,
    private readonly log: (line: string) => void,
  ) {}

  /** The swap mode that applies now. */
  swapOf(service: StoredService): SwapMode {
    const [running, next] = swappedReleases(service) ?? [];
    if (running === undefined || next === undefined) this.#verdicts.delete(service.name);
    else if (this.#verdicts.get(service.name)?.package !== next.package) {
      this.#verdicts.set(service.name, { package: next.package, mustWait: false });
      this.#judge(service.name, next, () => listedDifference(running.package, next.package));
    }
    return this.#verdicts.get(service.name)?.mustWait ? "after" : service.swap;
  }

  /** Returns a conflict if `failed` has exited over a listed file of the old release. `swapOf` then changes. */
  conflictOf(
    service: StoredService,
    failed: InstanceView,
    instances: readonly InstanceView[],
  ): ResourceConflict | undefined {
    const [running, next] = swappedReleases(service) ?? [];
    const owner = instances.find(({ id, release }) => id.service === service.name && release === running?.number);
    if (running === undefined || owner === undefined || next?.number !== failed.release) return undefined;
    const lines = readCrashLog(formatInstanceId(failed.id), LINES_SEARCHED_MAX);
    const name = this.#judge(service.name, next, () => missedListedFile(running.package, next.package, lines));
    if (name === undefined) return undefined;
    return { owner: owner.id.number, reason: `lists ${name} of the old release`, isOfFiles: true };
  }

  #judge(service: string, next: StoredRelease, find: () => string | undefined): string | undefined {
    // The start of an instance reports a damaged package or a missing sandbox.
    const name = orElse(() => this.hasOwnView(next) ? find() : undefined, undefined);
    if (name !== undefined) {
      this.#verdicts.set(service, { package: next.package, mustWait: true });
      this.log(`${service}: the old instances end first: only one release has ${name}, and the code lists its folder`);
    }
    return name;
  }
}

/** The release that a candidate replaces, and the candidate. Undefined if the user has decided whether they overlap. */
function swappedReleases({ releases, swap }: StoredService): [StoredRelease, StoredRelease] | undefined {
  const running = releases.findLast(({ role }) => role === "active");
  const next = releases.find(({ role }) => role === "candidate");
  if (swap !== "auto" || running === undefined || next === undefined || next.marks.canary) return undefined;
  return survivingReleases(releases, next).includes(running) ? undefined : [running, next];
}
