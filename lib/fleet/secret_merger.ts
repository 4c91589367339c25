import { SECOND, toCellError } from "../base/mod.ts";
import { outsideCalls } from "../rpc/mod.ts";
import type { DesiredStateEditor } from "./desired_state_editor.ts";
import type { FleetDriver } from "./fleet_driver.ts";

/**
 * The delay before a release that lacks a secret change is checked again. The node that should republish it may have
 * failed.
 */
const RETRY_MS = 3 * SECOND;

/** Watches for releases that lack a change of a secret, and has them merged. See `core/secret_changes.ts`. */
export class SecretMerger {
  /** The services that are being checked, and whether each needs another check. */
  readonly #reviews = new Map<string, { isDue: boolean }>();
  readonly #retries = new Map<string, Timer>();
  readonly #failures = new Map<string, string>();

  constructor(
    private readonly fleet: FleetDriver,
    private readonly editor: DesiredStateEditor,
    private readonly log: (line: string) => void,
  ) {}

  /** Checks a service whose records have changed, or all services if none is given. */
  review(service?: string): void {
    for (const name of service === undefined ? this.fleet.session?.core.names() ?? [] : [service]) {
      const running = this.#reviews.get(name);
      if (running !== undefined) running.isDue = true;
      else void outsideCalls(() => this.#review(name));
    }
  }

  /** Returns why this node currently fails to merge a service's secrets, or undefined if it does not fail. */
  failureOf(service: string): string | undefined {
    return this.#failures.get(service);
  }

  async #review(service: string): Promise<void> {
    const review = { isDue: true };
    this.#reviews.set(service, review);
    clearTimeout(this.#retries.get(service));
    this.#retries.delete(service);
    let isCurrent = true;
    while (review.isDue && !this.fleet.ended.aborted) {
      review.isDue = false;
      isCurrent = await this.#merge(service);
    }
    this.#reviews.delete(service);
    if (isCurrent || this.fleet.ended.aborted) return;
    this.#retries.set(service, setTimeout(() => this.review(service), RETRY_MS).unref());
  }

  /**
   * Republishes the current release with the secret changes that it lacks, if that is this node's job. Returns whether
   * it lacked none.
   */
  async #merge(service: string): Promise<boolean> {
    const missed = await this.editor.missedSecrets(service).catch(() => undefined);
    if (missed === undefined) return false;
    try {
      if (missed.length > 0 && this.fleet.session?.secrets.isMerger(service, missed)) {
        await this.editor.mergeSecrets(service, missed[0]!.writer);
      }
      this.#failures.delete(service);
    } catch (error) {
      const names = missed.map(({ name }) => name).join(", ");
      const failure = `its release lacks the last change of the secret ${names}: ${toCellError(error).message}`;
      if (!this.#failures.has(service)) this.log(`warn: ${service}: ${failure}; trying again`);
      this.#failures.set(service, failure);
    }
    return missed.length === 0;
  }
}
