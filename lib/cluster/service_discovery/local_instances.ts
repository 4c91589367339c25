import { formatAddress, type Notifier, SECOND } from "../../base/mod.ts";
import type { CatalogInstance, Member } from "../../service/agent_api/mod.ts";
import { existingRunDirectory, type NameOwner, nameOwners, NUCLEUS } from "../../host/home/mod.ts";
import { FolderScanCache } from "../../host/sys/mod.ts";
import type { Condition, LocalNode } from "../peer_api/mod.ts";
import type { AdvertisementTable } from "./advertisement_table.ts";

/** The condition assumed for a running instance about which the agent knows nothing else. */
export const DEFAULT_CONDITION: Condition = { health: "up", load: 0 };
/** How long a scan of this node's running instances is cached, unless a change is notified. */
const CACHE_MS = 1000;
/** How long `count` may include a `cell run` that was killed, and so has left its files. */
const COUNT_MS = 10 * SECOND;

/** The instances on this node, with their health and load. */
export interface LocalFacts {
  readonly running: readonly NameOwner[];
  readonly conditions: ReadonlyMap<string, Condition>;
}

/** The network addresses at which this node's instances accept connections. */
export interface Listening {
  readonly advertisements: AdvertisementTable;
  /** The host at which callers on this machine reach this node's instances. */
  readonly instanceHost: string;
}

/** Scans and caches the instances that run on this node. A scan opens one file per instance. */
export class LocalInstanceCache {
  #last: { readonly facts: LocalFacts; readonly seen: number; readonly atMs: number } | undefined;
  readonly #counts = new FolderScanCache<number>();

  /** A notification of `changed` invalidates the cache. */
  constructor(private readonly node: Pick<LocalNode, "conditions">, private readonly changed: Notifier) {}

  /** The instances that run now. */
  now(): LocalFacts {
    const facts = {
      running: nameOwners().filter(({ service }) => service !== NUCLEUS),
      conditions: this.node.conditions(),
    };
    this.#last = { facts, seen: this.changed.count, atMs: performance.now() };
    return facts;
  }

  /** The number of instances. The store and the gateway poll it, so it is cached until an instance begins or ends. */
  count(): number {
    const run = existingRunDirectory();
    const key = `${this.changed.count} ${Math.floor(performance.now() / COUNT_MS)}`;
    return run === undefined ? 0 : this.#counts.get(run, key, () => this.now().running.length);
  }

  /** Returns the cached scan if it is younger than `CACHE_MS` and no change was notified since; otherwise scans again. */
  recent(): LocalFacts {
    const last = this.#last;
    const isRecent = last?.seen === this.changed.count && performance.now() - last.atMs < CACHE_MS;
    return isRecent ? last!.facts : this.now();
  }
}

/** The instances of this node, whether or not others can reach them; of one service when it is named. */
export function localInstances(
  { name, id, region, zone }: Pick<Member, "name" | "id" | "region" | "zone">,
  { running, conditions }: LocalFacts,
  listening: Listening | undefined,
  wanted?: string,
): CatalogInstance[] {
  const found = wanted === undefined ? running : running.filter(({ service }) => service === wanted);
  return found.map(({ service, instance, species, release, socket }) => {
    const advertised = listening?.advertisements.of(instance);
    const { health, load, release: shown = release } = conditions.get(instance) ?? DEFAULT_CONDITION;
    const at = (transport: string, port: number | undefined) =>
      port === undefined || port === 0 ? [] : [`${transport}:${formatAddress(listening!.instanceHost, port)}`];
    return {
      service,
      instance,
      species: advertised?.species ?? species ?? "",
      release: shown ?? null,
      node: name,
      nodeId: id,
      region,
      zone,
      health,
      load,
      endpoints: [`uds:${socket}`, ...at("quic", advertised?.quicPort), ...at("tls", advertised?.tlsPort)],
    };
  });
}
