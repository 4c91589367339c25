import { fullName, MINUTE, MS, orElse } from "../../base/mod.ts";
import { packageManifest, programSettings } from "../../package/mod.ts";

/** How often the awaited services are looked up. A look-up reads only this agent's memory. */
export const REVIEW_MS: number = 500 * MS;
/** The minimum time between two returns that count. Services that crash in turn would otherwise never back off. */
export const RETURN_GAP_MS: number = 1 * MINUTE;

/** The full names of the services in a package's `uses`; empty for a damaged package. */
export function usedServicesOf(sha256: string): string[] {
  return orElse(() => {
    const manifest = packageManifest(sha256);
    return programSettings(manifest).uses.map((name) => fullName(name, manifest));
  }, []);
}

/** The dependencies of `UsedServiceWaits`. */
export interface UsedServiceWaitsOptions {
  /** Whether some node has an instance of a service that is up. */
  isUp(service: string): boolean;
  /** Whether a service is deployed on this node. */
  isDeployed(service: string): boolean;
  /** Resets the failure counts of a service's instances, which ends their back-off. */
  resetFailures(service: string): void;
  log(line: string): void;
}

/**
 * Ends the back-off of a service that has crashed while a service in its `uses` was down, as soon as that one is up. The
 * restarts go on meanwhile, because the program may not need that service, and two services may use each other.
 */
export class UsedServiceWaits {
  readonly #waits = new Set<string>();

  constructor(private readonly options: UsedServiceWaitsOptions) {}

  /** Call it when an instance has ended unasked. `uses` has full names. */
  onCrash(service: string, uses: readonly string[]): void {
    for (const used of uses) {
      const key = `${service} ${used}`;
      if (used === service || this.#waits.has(key) || this.options.isUp(used)) continue;
      this.#waits.add(key);
      this.options.log(`${service}: it uses ${used}, which is not up`);
      this.#review(service, used, () => this.#waits.delete(key));
    }
  }

  #review(service: string, used: string, forget: () => void): void {
    const { isDeployed, isUp, resetFailures } = this.options;
    if (!isDeployed(service)) return forget();
    if (!isUp(used)) return void setTimeout(() => this.#review(service, used, forget), REVIEW_MS).unref();
    resetFailures(service);
    setTimeout(forget, RETURN_GAP_MS).unref();
  }
}
