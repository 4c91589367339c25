/**
 * A service's first cluster-wide release replaces the node's own service. That release may pass here and
 * fail on another node, so the deployment is remembered until the roll-out has ended. The functions throw like
 * `StateStore`.
 */
import type { Fleet } from "../../../fleet/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { type ReleaseCode, settingsOf, type StateStore, type StoredService } from "../../../state/mod.ts";

/**
 * Remembers a node's own service before a release of the cluster replaces it. Does nothing if the takeover has already
 * begun.
 */
export function beginTakeover(store: StateStore, service: StoredService): void {
  if (hasKeptActive(service) || isUnchanged(service)) return;
  const releases = activeOf(service).map(({ number, package: sha256, species, env, marks }) => (
    { number, package: sha256, species, env, marks }
  ));
  // Remember the settings from before any local candidate release, because the takeover drops that candidate.
  store.setBeforeTakeover(service.name, { settings: settingsOf(service.earlier.beforeTrial ?? service), releases });
}

/**
 * Gives a node's own releases the marks of the cluster's `wanted` releases, if it runs exactly their packages. Returns
 * whether it has. The instances keep running.
 */
export function adoptReleases(store: StateStore, service: StoredService, wanted: readonly ReleaseCode[]): boolean {
  const { name, releases } = service;
  const marks = releases.map((own) => wanted.find((one) => one.package === own.package)?.marks);
  const isSettled = activeOf(service).length === releases.length && !hasKeptActive(service);
  if (!isSettled || releases.length !== wanted.length || marks.includes(undefined)) return false;
  store.atomically(() => {
    for (const [index, { number }] of releases.entries()) store.mark(name, marks[index]!, number);
    store.forgetBeforeTakeover(name);
  });
  return true;
}

/** Restores the node's own service, unless a newer one has replaced it. The caller reloads the service. */
export function undoTakeover(store: StateStore, service: StoredService): void {
  const { name, earlier: { beforeTakeover } } = service;
  if (beforeTakeover === undefined) return;
  store.atomically(() => {
    if (hasKeptActive(service) || isUnchanged(service)) store.configure(name, settingsOf(beforeTakeover.settings));
    for (const [index, release] of (hasKeptActive(service) ? beforeTakeover.releases : []).entries()) {
      store.promote(name, store.addCandidate(name, { ...release, parallel: index > 0, observeMs: 0 }));
      const others = index > 0 ? [] : store.service(name)!.releases.filter((one) => one.species !== release.species);
      for (const { species } of others) store.removeSpecies(name, species);
    }
    store.setBeforeTakeover(name, undefined);
  });
}

/**
 * Returns a service that is deployed on this node; undefined if the cluster manages it. Once this node has left the
 * cluster, formerly managed services are returned too.
 */
export async function deployedByHand(
  local: LocalServices,
  fleet: Fleet,
  name: string,
): Promise<StoredService | undefined> {
  const service = await fleet.isKept(name) ? undefined : local.supervisor.deployed.get(name);
  return service && (fleet.view === undefined || !hasKeptActive(service)) ? service : undefined;
}

/** Whether one of a service's active releases was placed by the cluster, and not deployed to this node alone. */
export function hasKeptActive(service: StoredService): boolean {
  return activeOf(service).some(({ marks }) => marks.kept !== undefined);
}

/** Whether the releases that `beginTakeover` recorded are still the service's active releases. */
function isUnchanged(service: StoredService): boolean {
  const numbers = (releases: readonly { number: number }[] = []) => releases.map(({ number }) => number).join();
  return numbers(service.earlier.beforeTakeover?.releases) === numbers(activeOf(service));
}

function activeOf({ releases }: StoredService): StoredService["releases"] {
  return releases.filter(({ role }) => role === "active");
}
