import { SECOND } from "../../base/mod.ts";
import { absenceAmong } from "../../image/container/mod.ts";
import { imageOfPackage } from "../../package/mod.ts";

const CHECK_MS = 2 * SECOND;

/**
 * Keeps an image from starting while a folder or a device that it names is absent. A NAS often comes up long after a
 * board, so the wait has no limit and counts as no crash.
 */
export class HostPathWaits {
  /** The timers of the waiting services. */
  readonly #checks = new Map<string, Timer>();

  /** `review` has to call `blockOf` again, if the service still exists. */
  constructor(private readonly review: (service: string) => void) {}

  /** Returns why a release has to wait; undefined if it may start. */
  blockOf(service: string, sha256: string): { failure: string } | undefined {
    const absence = absenceAmong(imageOfPackage(sha256));
    if (absence === undefined) return undefined;
    clearTimeout(this.#checks.get(service));
    this.#checks.set(service, setTimeout(() => this.review(service), CHECK_MS).unref());
    return { failure: `it waits, because ${absence}` };
  }
}
