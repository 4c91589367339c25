/**
 * The old species of a kept service in this node's store. They are active releases whose local numbers are below that of the
 * ordered release, because local callers and the rest of the agent take the highest number for the newest.
 */
import { CellError, toCellError } from "../../base/mod.ts";
import type { Order } from "../../cluster/fleet/mod.ts";
import { packageManifest } from "../../project/package/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { ReleaseCode, StoredRelease } from "../state/mod.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";

/** The old species that a node can run now. */
export interface ObtainedSpecies {
  readonly olds: ReleaseCode[];
  /** Why each of the others could not be fetched. */
  readonly problems: string[];
}

/**
 * Fetches the old species of an order, and gives each the secrets of the ordered release. One that cannot be fetched stays as it
 * is in `stored`, or is left out: it must not keep the newest release from starting.
 */
export async function obtainOldSpecies(
  service: string,
  { release, beside, where, maySpeciesSleep }: Pick<Order, "release" | "beside" | "where" | "maySpeciesSleep">,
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
      // An event does not wake a species.
      const hasHandlers = Object.keys(packageManifest(old.package).events?.handles ?? {}).length > 0;
      olds.push({ ...code, marks: { kept, sealed, maySleep: maySpeciesSleep && !hasHandlers ? true : undefined } });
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

/** Whether the releases below the newest one are exactly `wanted`. */
export function areOldSpeciesInPlace(stored: readonly StoredRelease[], wanted: readonly ReleaseCode[]): boolean {
  return stored.length === wanted.length + 1 &&
    wanted.every((code) => stored.some((one) => isSame(one, code) && one.marks.maySleep === code.marks.maySleep));
}

/**
 * Makes `wanted` the only releases beside the newest one, which is active. A species with other secrets gets another number, so
 * the supervisor ends its instances even if the agent restarts now. The caller opens the transaction, and reloads the service.
 */
export function storeOldSpecies(
  { store, supervisor }: LocalServices,
  service: string,
  wanted: readonly ReleaseCode[],
): void {
  const { releases } = store.service(service)!;
  const newest = releases.at(-1)!;
  const running = supervisor.core.instances().filter(({ id }) => id.service === service).map(({ release }) => release);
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
