import { rmSync } from "node:fs";
import { markOf, readServiceTable, TABLE_FORMAT } from "../deployed/mod.ts";
import type { ScalingRules } from "../../service/scaling_rules/mod.ts";
import type { NewRelease, StoredService, StoredSettings } from "../state/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import type { SwapMode } from "../core/mod.ts";
import type { LocalServices } from "../services/mod.ts";

/** A deployment by hand, as it was before the cluster took it over. */
interface ByHand {
  readonly settings: StoredSettings;
  readonly releases: readonly (NewRelease & { readonly number: number })[];
  readonly swap: SwapMode;
  readonly rules: ScalingRules;
  readonly fixedAfter: number | undefined;
}

/**
 * `takeovers.json` of the home: the deployments by hand that a first kept release replaces. The release may pass here and fail
 * on a later node, so each is remembered until the roll-out has ended. Changes throw as `replaceFile` and `StateStore` do.
 */
export class ReplacedLocalDeploys {
  #entries: ReadonlyMap<string, ByHand>;

  constructor(private readonly path: string, private readonly local: LocalServices, log: (line: string) => void) {
    this.#entries = readServiceTable<ByHand>(path, log, (all) => all.filter(([, { releases }]) => releases.length > 0));
  }

  has(service: string): boolean {
    return this.#entries.has(service);
  }

  /** The releases that may come back. Their packages and sealed settings have to stay. */
  releases(): NewRelease[] {
    return [...this.#entries.values()].flatMap(({ releases }) => releases);
  }

  /** To be called before a kept release changes a service. Does nothing unless the service is as it was deployed by hand. */
  remember(service: StoredService): void {
    const { name, replicas, minReplicas, maxReplicas, idleMs, cpuTarget, stopped } = service;
    const { swapModes, scaled: { rules } } = this.local.supervisor;
    if (hasKeptActive(service) || this.#isUnchanged(service)) return;
    const entry = {
      settings: { replicas, minReplicas, maxReplicas, idleMs, cpuTarget, stopped },
      releases: activeOf(service).map(({ number, package: sha256, species, env }) => (
        { number, package: sha256, species, env }
      )),
      swap: swapModes.of(name),
      rules: rules.rulesOf(service),
      fixedAfter: rules.fixedAfter(service),
    };
    this.#write(new Map(this.#entries).set(name, entry));
  }

  /** Puts the deployment by hand back into the store, unless a newer one has replaced it. The caller reloads the service. */
  goBack(service: StoredService): void {
    const { store, supervisor: { swapModes, scaled } } = this.local;
    const { name } = service;
    const entry = this.#entries.get(name);
    if (entry === undefined || !(hasKeptActive(service) || this.#isUnchanged(service))) return;
    swapModes.set(name, entry.swap);
    scaled.rules.set(name, entry.rules, entry.fixedAfter);
    store.atomically(() => {
      // JSON has left out the settings that were unset.
      const { maxReplicas, cpuTarget } = entry.settings;
      store.configure(name, { ...entry.settings, maxReplicas, cpuTarget });
      for (const [index, release] of (hasKeptActive(service) ? entry.releases : []).entries()) {
        store.promote(name, store.addCandidate(name, { ...release, parallel: index > 0, observeMs: 0 }));
        const others = index > 0 ? [] : store.service(name)!.releases.filter((one) => one.species !== release.species);
        for (const { species } of others) store.removeSpecies(name, species);
      }
    });
  }

  forget(service: string): void {
    if (this.has(service)) this.#write(new Map([...this.#entries].filter(([name]) => name !== service)));
  }

  /** Whether the remembered releases are still the active ones. */
  #isUnchanged(service: StoredService): boolean {
    const numbers = (releases: readonly { number: number }[] = []) => releases.map(({ number }) => number).join();
    return numbers(this.#entries.get(service.name)?.releases) === numbers(activeOf(service));
  }

  #write(entries: ReadonlyMap<string, ByHand>): void {
    if (entries.size === 0) rmSync(this.path, { force: true });
    else replaceFile(this.path, `${JSON.stringify({ format: TABLE_FORMAT, services: Object.fromEntries(entries) })}\n`);
    this.#entries = entries;
  }
}

/** Whether a kept release is active in a service. */
export function hasKeptActive(service: StoredService): boolean {
  return activeOf(service).some((release) => markOf(release) !== undefined);
}

function activeOf({ releases }: StoredService): StoredService["releases"] {
  return releases.filter(({ role }) => role === "active");
}
