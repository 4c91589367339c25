/**
 * Installs the old species of a service on this node: earlier, incompatible API versions that still serve their
 * callers. They are stored as active releases with lower local numbers than the current release, because local callers
 * and the agent treat the highest number as the newest.
 */
import { CellError, toCellError } from "../../../base/mod.ts";
import type { Order } from "../../../fleet/mod.ts";
import { packageManifest } from "../../../package/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { ReleaseCode, StoredRelease } from "../../../state/mod.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";

/** The result of fetching the releases of a service's old species (earlier API versions). */
export interface ObtainedSpecies {
  readonly olds: ReleaseCode[];
  /** The reason for each release that could not be fetched. */
  readonly problems: string[];
}

/**
 * Fetches the releases of the old species (earlier API versions) that this node must run, and gives each the current
 * release's secrets. A release that cannot be fetched stays as in `stored`, or is omitted, so that it does not block
 * the current release.
 */
export async function obtainOldSpecies(
  service: string,
  { release, beside, where }: Pick<Order, "release" | "beside" | "where">,
  stored: readonly StoredRelease[],
  artifacts: Pick<FleetArtifacts, "obtain" | "withVariablesOf">,
): Promise<ObtainedSpecies> {
  const { olds, problems }: ObtainedSpecies = { olds: [], problems: [] };
  for (const old of beside) {
    const code = { package: old.package, species: old.species, env: {} };
    const kept = { number: old.number, id: old.id };
    try {
      const sealed = await artifacts.withVariablesOf({ ...release, service, where }, { ...old, service, where });
      await artifacts.obtain({ service, package: old.package, settings: sealed, where });
      // A release with event handlers must keep running when idle, because an event would not wake it.
      const hasHandlers = Object.keys(packageManifest(old.package).events?.handles ?? {}).length > 0;
      olds.push({ ...code, marks: { kept, sealed, maySleep: hasHandlers ? undefined : true } });
    } catch (error) {
      problems.push(`the old species ${old.species} cannot be fetched: ${toCellError(error).message}`);
      const here = stored.find(({ role, marks }) => role === "active" && marks.kept?.id === old.id)?.marks;
      if (here !== undefined) olds.push({ ...code, marks: { kept, sealed: here.sealed, maySleep: here.maySleep } });
    }
  }
  return { olds, problems };
}

/** The releases in `wanted` that this node has not stored, or has stored with other secrets. */
export function missingOldSpecies(stored: readonly StoredRelease[], wanted: readonly ReleaseCode[]): ReleaseCode[] {
  return wanted.filter((code) => !stored.some((release) => isSame(release, code)));
}

/** Whether the stored releases, apart from the newest one, are exactly the old API versions in `wanted`. */
export function areOldSpeciesInPlace(stored: readonly StoredRelease[], wanted: readonly ReleaseCode[]): boolean {
  return stored.length === wanted.length + 1 &&
    wanted.every((code) => stored.some((one) => isSame(one, code) && one.marks.maySleep === code.marks.maySleep));
}

/**
 * Stores `wanted` as the only releases beside the newest one, which must be active. A release whose secrets have
 * changed gets a new number, so the supervisor replaces its instances even if the agent restarts now. The caller opens
 * the transaction and reloads the service.
 */
export function storeOldSpecies(
  { store, supervisor }: LocalServices,
  service: string,
  wanted: readonly ReleaseCode[],
): void {
  const { releases } = store.service(service)!;
  const newest = releases.at(-1)!;
  const running = supervisor.core.instancesOf(service).map(({ release }) => release);
  const taken = new Set([...releases.map(({ number }) => number), ...running]);
  for (const release of releases.slice(0, -1)) {
    const code = wanted.find((one) => isSame(release, one));
    if (code === undefined) store.removeSpecies(service, release.species);
    else store.mark(service, { maySleep: code.marks.maySleep }, release.number);
  }
  for (const code of missingOldSpecies(releases, wanted)) {
    let number = newest.number;
    while (taken.has(number)) number--;
    if (number === 0) {
      throw new CellError("UNAVAILABLE", `the species ${code.species} waits for the end of instances that drain`);
    }
    taken.add(number);
    store.addOlder(service, number, code);
  }
}

function isSame({ role, marks }: StoredRelease, code: ReleaseCode): boolean {
  return role === "active" && marks.kept?.id === code.marks.kept!.id && marks.sealed === code.marks.sealed;
}
