import { toCellError } from "../../base/mod.ts";
import type { ServiceSpec } from "../core/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { type NodeImages, pullRetryMs } from "./node_images.ts";

/** The number of failed pulls after which a release counts as failed. A starting agent has no network for the first. */
const ATTEMPTS = 3;

/** The operations of the supervisor that `ImageWaits` uses. */
export interface ImageWaitsHost {
  /** Whether the service still has a release with this package. */
  isNeeded(service: string, sha256: string): boolean;
  tell(service: string, level: "info" | "error", message: string): void;
  /** Called when all images of a package have arrived, and when a pull counts as failed. */
  settle(service: string, sha256: string, failure: string | undefined): void;
}

/** Keeps a release from starting while one of its images is missing, and pulls until all are there. */
export class ImageWaits {
  /** The packages whose image is being pulled. */
  readonly #waits = new Map<string, { failure?: string }>();

  constructor(
    private readonly images: Pick<NodeImages, "missingFor" | "pull">,
    private readonly host: ImageWaitsHost,
    private readonly pause: (durationMs: number) => Promise<void> = Bun.sleep,
  ) {}

  /** Returns whether a missing image blocks a release. If so, the pull has begun. */
  blockOf(service: string, release: Pick<StoredRelease, "package" | "role">): ServiceSpec["releases"][0]["blocked"] {
    const { package: sha256, role } = release;
    if (this.images.missingFor(sha256) === undefined) return undefined;
    if (!this.#waits.has(sha256)) {
      this.#waits.set(sha256, {});
      // The supervisor is in the middle of a change, and must not be called back now.
      queueMicrotask(() => void this.#pull(service, sha256));
    }
    // A candidate has no failed state: the host gives it up after the next attempt.
    return role === "candidate" ? {} : this.#waits.get(sha256);
  }

  async #pull(service: string, sha256: string): Promise<void> {
    const { host, images } = this;
    const pulled = new Set<string>();
    for (let attempt = 1, image; host.isNeeded(service, sha256) && (image = images.missingFor(sha256)); attempt++) {
      // If a pulled image is missing again, the supervisor starts a new wait. This loop would never pause.
      if (pulled.has(image.digest)) break;
      if (attempt === 1) host.tell(service, "info", `pulling ${image.reference}`);
      try {
        await images.pull(image);
        pulled.add(image.digest);
        attempt = 0;
      } catch (error) {
        if (attempt >= ATTEMPTS) this.#fail(service, sha256, `its image is missing: ${toCellError(error).message}`);
        if (host.isNeeded(service, sha256)) await this.pause(pullRetryMs(attempt));
      }
    }
    this.#waits.delete(sha256);
    host.settle(service, sha256, undefined);
  }

  #fail(service: string, sha256: string, failure: string): void {
    if (this.#waits.get(sha256)?.failure !== failure) this.host.tell(service, "error", failure);
    this.#waits.set(sha256, { failure });
    this.host.settle(service, sha256, failure);
  }
}
