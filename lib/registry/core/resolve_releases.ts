import { CellError, didYouMean } from "../../base/mod.ts";
import { compareSchemas, type Schema } from "../../schema/mod.ts";
import type { History } from "./author_history.ts";
import { type PublishedRelease, releasesByService } from "./author_releases.ts";
import { type PublicKey, type ReleaseDependency, shortKey } from "./registry_record.ts";

/**
 * The maximum number of services in one resolution. Without it, a hostile author could chain dependencies endlessly.
 */
export const RESOLVED_MAX = 1024;
/**
 * The number of rounds of dependency resolution in which a release that is no longer chosen loses its requirements. In
 * later rounds they still count, so that the choices cannot oscillate and the resolution ends.
 */
const FREE_ROUNDS_MAX = 8;

/**
 * A caller's requirement for a service. With neither `species` nor `schema`, it selects the locked release, or else the
 * newest.
 */
export interface Want extends Omit<ReleaseDependency, "name"> {
  /**
   * The dependency's schema that the caller was compiled against. Any compatible release will do, even if none has
   * exactly this schema.
   */
  readonly schema?: Schema | undefined;
}

/** One line of a lock file. */
export interface LockedRelease {
  readonly service: string;
  readonly authority: PublicKey;
  readonly release: number;
  readonly package: string;
}

/**
 * The source of the histories and schemas that dependency resolution reads. Each author and each package is asked for
 * once.
 */
export interface ReleaseCatalog {
  history(authority: PublicKey, mirrors: readonly string[]): Promise<History>;
  /**
   * Called with each requirement before a package is requested, so that the catalog learns of the mirrors that it
   * names, even if the author's history is already known.
   */
  hint?(want: Want): void;
  /** Returns a release's schema. Called only if the release's species differs from a caller's. */
  schema(release: PublishedRelease): Promise<Schema>;
}

/** The rules of one resolution. */
export interface ResolveOptions {
  readonly nowMs: number;
  /** The releases in the lock file. @default none */
  readonly locked?: readonly LockedRelease[];
  /** The minimum age of a release. Younger releases are skipped, unless they are locked. @default 0 */
  readonly minAgeMs?: number;
}

/** The releases to install. */
export interface Resolution {
  /** The release chosen for each requested `Want`, in order. */
  readonly roots: readonly PublishedRelease[];
  /**
   * The requested releases, followed by all their dependencies. A service appears more than once if its callers need
   * different species.
   */
  readonly releases: readonly PublishedRelease[];
  /**
   * The release chosen for each requirement: each requested `Want`, and each of the `dependencies` of a chosen release.
   */
  readonly chosen: ReadonlyMap<Want, PublishedRelease>;
  /** Warnings: locked releases that were withdrawn, releases that `minAgeMs` held back. */
  readonly notes: readonly string[];
}

/**
 * Chooses a release for each `Want` and, recursively, for their dependencies, which may form cycles. A service gets its
 * locked release, or else the newest that is compatible with all its callers, or else one release for each group of
 * callers. Throws NOT_FOUND for an unknown service, FAILED_PRECONDITION if no release fits a caller or the lock file
 * contradicts the history, and the errors of the catalog.
 */
export async function resolveReleases(
  wants: readonly Want[],
  catalog: ReleaseCatalog,
  options: ResolveOptions,
): Promise<Resolution> {
  const resolver = new ReleaseResolver(catalog, options);
  let knownWants = new Set(wants);
  for (let round = 1;; round++) {
    const choices = await resolver.choose([...knownWants]);
    const { reached, releases } = follow(wants, choices);
    const isSettled = reached.isSubsetOf(knownWants) && (round > FREE_ROUNDS_MAX || reached.size === knownWants.size);
    if (isSettled) {
      const chosen = new Map([...reached].map((want) => [want, releaseOrThrow(choices.get(want)!)]));
      const notes = (await Promise.all(releases.map((release) => resolver.notes(release)))).flat();
      return { roots: wants.map((want) => chosen.get(want)!), releases, chosen, notes };
    }
    knownWants = round < FREE_ROUNDS_MAX ? reached : knownWants.union(reached);
    if (new Set([...knownWants].map(nameOf)).size > RESOLVED_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `resolving dependencies: the limit is ${RESOLVED_MAX} services`);
    }
  }
}

/**
 * The release chosen for each `Want`, or an error if none fits. The error is thrown only if its caller is still chosen
 * at the end.
 */
type Choices = Map<Want, PublishedRelease | CellError>;

type Services = Map<string, PublishedRelease[]>;

function releaseOrThrow(choice: PublishedRelease | CellError): PublishedRelease {
  if (choice instanceof CellError) throw choice;
  return choice;
}

function follow(roots: readonly Want[], choices: Choices): { reached: Set<Want>; releases: PublishedRelease[] } {
  const reached = new Set(roots);
  const releases = new Set<PublishedRelease>();
  for (const want of reached) {
    const release = choices.get(want);
    if (release === undefined || release instanceof CellError) continue;
    releases.add(release);
    for (const dependency of release.dependencies) reached.add(dependency);
  }
  return { reached, releases: [...releases] };
}

/**
 * Returns, for each line of the history, the latest time up to that line, so that a stolen key cannot backdate a
 * release to pass `minAgeMs`. Ignores future times, which come from a wrong clock. Also ignores the lines that change
 * the signing keys: `revokeKey` inserts one with the current time before old releases, which would then look new.
 */
function timeFloors({ lines }: History, nowMs: number): number[] {
  let latestMs = 0;
  return lines.map(({ record }) => {
    const timeMs = Date.parse(record.time);
    if (record.kind !== "keys" && timeMs <= nowMs) latestMs = Math.max(latestMs, timeMs);
    return latestMs;
  });
}

function nameOf({ authority, service }: Pick<Want, "authority" | "service">): string {
  return `${authority}/${service}`;
}

function titleOf({ authority, service }: Pick<Want, "authority" | "service">, release?: number): string {
  return `${service}${release === undefined ? "" : ` ${release}`} of ${shortKey(authority)}`;
}

class ReleaseResolver {
  readonly #authors = new Map<PublicKey, { mirrors: Set<string>; services: Promise<Services> }>();
  readonly #floors = new Map<PublicKey, number[]>();
  readonly #schemas = new Map<string, Promise<Schema>>();

  constructor(private readonly catalog: ReleaseCatalog, private readonly options: ResolveOptions) {}

  async choose(wants: readonly Want[]): Promise<Choices> {
    const choices: Choices = new Map();
    for (const want of wants) this.catalog.hint?.(want);
    for (const [authority, callers] of Map.groupBy(wants, (want) => want.authority)) {
      this.#noteCallers(authority, callers);
    }
    await Promise.all([...Map.groupBy(wants, nameOf).values()].map(async (callers) => {
      try {
        await this.#chooseFor(callers, choices);
      } catch (error) {
        if (!(error instanceof CellError)) throw error;
        for (const want of callers) choices.set(want, error);
      }
    }));
    return choices;
  }

  async notes(release: PublishedRelease): Promise<string[]> {
    const { withdrawal } = release;
    if (withdrawal !== undefined) {
      const reason = withdrawal.reason === undefined ? "" : `: ${withdrawal.reason}`;
      return [`${titleOf(release, release.release)} is locked, but its author has withdrawn it${reason}`];
    }
    const all = await this.#releases(release);
    const newest = all.findLast((one) => one.withdrawal === undefined)!;
    const isHeldBack = newest !== release && !this.#isOldEnough(newest) && !this.#locked(all).includes(release);
    return isHeldBack ? [`${titleOf(release, newest.release)} is younger than min_age, and held back`] : [];
  }

  async #chooseFor(callers: readonly Want[], choices: Choices): Promise<void> {
    const all = await this.#releases(callers[0]!);
    const locked = this.#locked(all);
    const open = all.filter((one) => one.withdrawal === undefined && this.#isOldEnough(one)).reverse();
    const usual = locked[0] ?? open[0];
    let left = callers;
    for (const candidates of [locked, open]) {
      const fitting = async (release: PublishedRelease): Promise<Want[]> => {
        const fits = await Promise.all(left.map((want) => this.#accepts(release, want, all, usual)));
        return left.filter((_, index) => fits[index]);
      };
      // First look for one release that fits all callers, even if a newer release fits some of them. Only then choose
      // different releases for different callers.
      for (const isForAll of [true, false]) {
        for (const release of candidates) {
          if (left.length === 0) return;
          const served = await fitting(release);
          if (isForAll && served.length < left.length) continue;
          for (const want of served) choices.set(want, release);
          left = left.filter((want) => !served.includes(want));
        }
      }
    }
    for (const want of left) choices.set(want, this.#noneFits(want, all));
  }

  async #accepts(
    release: PublishedRelease,
    want: Want,
    all: readonly PublishedRelease[],
    usual: PublishedRelease | undefined,
  ): Promise<boolean> {
    const species = want.schema?.species ?? want.species ?? usual?.species;
    if (species === release.species && want.schema === undefined) return true;
    // A caller that requires no particular schema does not get an older interface just because another caller needs it.
    if (want.schema === undefined && want.species === undefined) return false;
    const origin = all.findLast((one) => one.species === species);
    const compiled = want.schema ?? (origin && await this.#schema(origin));
    return compiled !== undefined &&
      compareSchemas(compiled, await this.#schema(release)).every((change) => change.compatible);
  }

  #isOldEnough(release: PublishedRelease): boolean {
    const { nowMs, minAgeMs = 0 } = this.options;
    const signedMs = Math.max(Date.parse(release.time), this.#floors.get(release.authority)?.[release.number - 1] ?? 0);
    return minAgeMs === 0 || nowMs - signedMs >= minAgeMs;
  }

  /** The locked releases of a service, the newest first. */
  #locked(all: readonly PublishedRelease[]): PublishedRelease[] {
    const lines = (this.options.locked ?? []).filter((line) => nameOf(line) === nameOf(all[0]!));
    return lines.map((line) => {
      const release = all[line.release - 1];
      if (release?.package === line.package) return release;
      const found = release === undefined ? "no such release" : `package ${release.package.slice(0, 8)}`;
      throw new CellError(
        "FAILED_PRECONDITION",
        `cell.lock has ${titleOf(line, line.release)} as package ${line.package.slice(0, 8)}, but its author's ` +
          `history has ${found}. The authority may have struck it out. Remove the line to get another release.`,
      );
    }).sort((a, b) => b.release - a.release);
  }

  /** Fetches an author's history. After a failure, it retries when a caller names a new mirror. */
  #noteCallers(authority: PublicKey, callers: readonly Want[]): void {
    const before = this.#authors.get(authority);
    const mirrors = new Set([...before?.mirrors ?? [], ...callers.flatMap((want) => want.mirrors)]);
    if (mirrors.size === before?.mirrors.size) return;
    const ask = async (): Promise<Services> => {
      const history = await this.catalog.history(authority, [...mirrors]);
      this.#floors.set(authority, timeFloors(history, this.options.nowMs));
      return releasesByService(history);
    };
    this.#authors.set(authority, { mirrors, services: before?.services.catch(ask) ?? ask() });
  }

  async #releases({ authority, service }: Pick<Want, "authority" | "service">): Promise<PublishedRelease[]> {
    const services = await this.#authors.get(authority)!.services;
    const releases = services.get(service);
    if (releases !== undefined) return releases;
    const hint = didYouMean(service, [...services.keys()]);
    throw new CellError("NOT_FOUND", `${shortKey(authority)} has published no service ${service}.${hint}`);
  }

  #schema(release: PublishedRelease): Promise<Schema> {
    return this.#schemas.getOrInsertComputed(
      `${nameOf(release)}/${release.species}`,
      () => this.catalog.schema(release),
    );
  }

  #noneFits(want: Want, all: readonly PublishedRelease[]): CellError {
    const species = want.schema?.species ?? want.species;
    const standing = all.filter((one) => one.withdrawal === undefined);
    const young = standing.filter((one) => !this.#isOldEnough(one)).length;
    const reason = all.at(-1)!.withdrawal?.reason;
    const why = standing.length === 0
      ? `its author has withdrawn every release${reason === undefined ? "" : `: ${reason}`}`
      : young === standing.length
      ? "every release is younger than [registry] min_age in node.toml"
      : `no release accepts callers that were compiled against species ${species}` +
        ` (${all.length - standing.length} withdrawn, ${young} younger than min_age)`;
    return new CellError("FAILED_PRECONDITION", `choosing a release of ${titleOf(want)}: ${why}`);
  }
}
