import type { Endpoint, KeptCanary } from "../service_directory.ts";
import type { Canary, InstanceAdvice } from "../instance_routing_advice.ts";

/** The fields that identify an instance's release. Each node numbers its releases separately. */
type Released = Pick<Endpoint, "id" | "species" | "release">;

/** The listed instances, grouped by whether their release is on trial. */
export interface ReleaseGroups {
  /** Instances of a release that is on trial: its agent compares it with the one before, and may roll it back. */
  readonly onTrial: readonly Endpoint[];
  readonly settled: readonly Endpoint[];
  /** All instances except canaries. They determine which schema version callers prefer. */
  readonly ranked: readonly Endpoint[];
  /** Instances of a new release that has not said yet whether it is a canary. */
  readonly unasked: readonly Endpoint[];
  /** The share of calls that the canaries among `onTrial` ask for; undefined without one. */
  readonly canary: number | undefined;
  /**
   * The fingerprint of the schema that the canaries replace, if the cluster places the service. See `Canary.species`.
   */
  readonly replacedSpecies?: string | undefined;
}

/**
 * Determines which instances belong to a release on trial, which the agent may still roll back. That is the newest
 * release on a node that still runs an older one, if it is a canary or has the same schema. A release with a different
 * schema instead gets the callers that prefer that schema.
 *
 * A release on trial gets a fixed share of the calls. Otherwise the balancer would avoid a failing release, and its
 * agent would see no errors and promote it.
 */
export class TrialReleases {
  /** The routing hints of each release, by node and release. */
  #advice = new Map<string, InstanceAdvice>();

  /** Records an instance's routing hints, which say whether it is a canary. */
  learn(instance: Released, advice: InstanceAdvice): void {
    this.#advice.set(releaseKeyOf(instance), advice);
  }

  group(listed: readonly Endpoint[], kept?: KeptCanary): ReleaseGroups {
    const onTrial = new Set<Endpoint>();
    const canaries = new Set<Endpoint>();
    const unasked: Endpoint[] = [];
    let first: Canary | undefined;
    for (const here of Map.groupBy(listed, nodeOf).values()) {
      const newest = here.reduce((highest, { release = 0 }) => Math.max(highest, release), 0);
      const older = here.filter(({ release = 0 }) => release < newest);
      if (older.length === 0) continue;
      const olderSpecies = new Set(older.map(({ species }) => species));
      const olderReleases = new Set(older.map(({ release }) => release));
      for (const endpoint of here.filter(({ release }) => release === newest)) {
        const advice = this.#advice.get(releaseKeyOf(endpoint));
        const { species, replaces = [] } = advice?.canary ?? {};
        const isCanary = species === undefined
          ? replaces.some((release) => olderReleases.has(release))
          : olderSpecies.has(species);
        if (advice === undefined) unasked.push(endpoint);
        if (isCanary || olderSpecies.has(endpoint.species)) onTrial.add(endpoint);
        if (!isCanary) continue;
        canaries.add(endpoint);
        first ??= advice!.canary;
      }
    }
    for (const endpoint of kept === undefined ? [] : this.#keptCanaries(listed, kept)) {
      onTrial.add(endpoint);
      canaries.add(endpoint);
      first ??= this.#advice.get(releaseKeyOf(endpoint))!.canary;
    }
    if (this.#advice.size > 2 * listed.length) {
      const keys = new Set(listed.map(releaseKeyOf));
      this.#advice = new Map([...this.#advice].filter(([key]) => keys.has(key)));
    }
    const without = (some: ReadonlySet<Endpoint>) => some.size === 0 ? listed : listed.filter((one) => !some.has(one));
    return {
      onTrial: [...onTrial],
      settled: without(onTrial),
      ranked: without(canaries),
      unasked,
      canary: first?.share,
      ...first?.species !== undefined && { replacedSpecies: first.species },
    };
  }

  /**
   * Returns the instances of the cluster's canary, if the previous release runs on any node. It need not run on the
   * canary's node.
   */
  #keptCanaries(listed: readonly Endpoint[], { replaces, replacedRelease }: KeptCanary): Endpoint[] {
    const canaries = listed.filter((endpoint) => {
      const canary = this.#advice.get(releaseKeyOf(endpoint))?.canary;
      return canary?.species === replaces && canary.replaces.includes(replacedRelease);
    });
    return listed.some((one) => one.species === replaces && !one.isSilent && !canaries.includes(one)) ? canaries : [];
  }
}

/** Returns the node prefix of an instance's id. */
export function nodeOf({ id }: Pick<Endpoint, "id">): string {
  return id.slice(0, id.lastIndexOf("/") + 1);
}

/** Returns the `NodeRelease.key` of an instance. */
export function releaseKeyOf(instance: Released): string {
  return `${nodeOf(instance)}${instance.release}`;
}
