import { CellError, IMAGES_CONDITION, SECOND, toCellError } from "../../../base/mod.ts";
import { type Fleet, type ReleaseArtifacts, unfitness } from "../../../fleet/mod.ts";
import { imagesOf } from "../../../package/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import type { KnownFinding } from "../../../service/findings/mod.ts";
import { type NodeImages, pullRetryMs } from "../../images/mod.ts";
import type { FleetArtifacts } from "../orders/fleet_artifacts.ts";
import { type FittingNode, imageNodesOf } from "./image_nodes.ts";

/** How often a node checks whether it has become one of an image's nodes, while the cluster keeps any image. */
const REVIEW_MS = 5 * SECOND;

/** The attempts to get the image of one package. */
interface Prefetch {
  readonly service: string;
  readonly failures: number;
  readonly problem: string;
  /** Infinity during an attempt. */
  readonly retryAtMs: number;
}

/** Pulls the images of the cluster's services that this node may have to take over, before it needs them. */
export class KeptImages {
  readonly #prefetches = new Map<string, Prefetch>();
  readonly #delayed = new Set<string>();
  #timer: Timer | undefined;

  constructor(
    private readonly fleet: Fleet,
    private readonly artifacts: FleetArtifacts,
    private readonly images: NodeImages,
  ) {}

  /** Returns the nodes that should have the image of a release with the conditions `where`. */
  nodesOf(service: string, where: readonly string[]): FittingNode[] {
    const plan = this.fleet.plan(service);
    const authors = plan?.authors ?? [this.fleet.view!.self];
    const fitting = this.fleet.nodes().filter((node) => node.isLive && unfitness(node, where, authors) === undefined);
    return imageNodesOf(
      service,
      fitting.map(({ id }) => ({
        id,
        isChosen: plan?.shares.has(id) === true,
        hasCopy: (plan?.reports.get(id)?.status.copy?.state ?? "detached") !== "detached",
      })),
    );
  }

  /** The cluster's releases whose image this node should have ready. */
  wanted(): ReleaseArtifacts[] {
    const self = this.fleet.view?.self.id;
    return this.#releases().filter(({ service, where }) => this.nodesOf(service, where).some(({ id }) => id === self));
  }

  /** Starts the pulls that are due. `changed` is the only service that may have changed, if that is known. */
  review(changed?: string): void {
    if (changed !== undefined && !this.fleet.current(changed)?.where.includes(IMAGES_CONDITION)) return;
    clearTimeout(this.#timer);
    if (this.images.isClosed) return;
    const missing = this.wanted().filter((release) => this.#lacks(release));
    for (const sha256 of this.#prefetches.keys()) {
      if (!missing.some((one) => one.package === sha256)) this.#prefetches.delete(sha256);
    }
    // A deploy may have brought an image for which a move waits.
    for (const service of this.#delayed) this.fleet.requestReconcile(service);
    this.#delayed.clear();
    outsideCalls(() => {
      for (const release of missing) void this.#prefetch(release);
      if (this.#releases().length > 0) this.#timer = setTimeout(() => this.review(), REVIEW_MS).unref();
    });
  }

  /**
   * Whether a service with copies of its data should stay with its live owner, because this node lacks the image. A
   * move would otherwise stop the service for the whole pull.
   */
  delaysMove(service: string): boolean {
    const release = this.fleet.current(service);
    if (!release?.where.includes(IMAGES_CONDITION) || !this.#lacks(release)) return false;
    this.#delayed.add(service);
    return this.fleet.nodes().some(({ id, isLive }) =>
      isLive && this.fleet.view?.statusOf(service, id)?.copy?.state === "owner"
    );
  }

  /** Fetches the package of a service's release, if this node lacks it. Throws NOT_FOUND if no node sends it. */
  async holdPackage(service: string, sha256: string): Promise<void> {
    if (imagesOf(sha256) !== undefined || this.fleet.current(service)?.package !== sha256) return;
    await this.artifacts.manager.hold({ service, package: sha256 }).catch((cause: unknown) => {
      throw new CellError("NOT_FOUND", `fetching the package of ${service}: ${toCellError(cause).message}`, { cause });
    });
  }

  /** The digests of the images of a service's present release; none if no node sends its package. */
  async digestsOf(service: string): Promise<string[]> {
    const sha256 = this.fleet.current(service)?.package;
    if (sha256 === undefined) return [];
    const images = await this.holdPackage(service, sha256).then(() => imagesOf(sha256), () => undefined);
    return images?.map(({ digest }) => digest) ?? [];
  }

  findings(): KnownFinding[] {
    // One failure is normal: the other nodes may not know the release yet.
    return [...this.#prefetches.values()].filter(({ failures }) => failures > 1).map(({ service, problem }) => (
      { code: "image-missing", service, text: `this node lacks its image, and so cannot run it: ${problem}` }
    ));
  }

  #lacks({ package: sha256 }: ReleaseArtifacts): boolean {
    return imagesOf(sha256) === undefined || this.images.missingFor(sha256) !== undefined;
  }

  /** The releases with an image that run, or that come back if a trial fails. */
  #releases(): ReleaseArtifacts[] {
    return (this.fleet.releaseArtifacts() ?? []).filter(({ service, package: sha256, where, isFallback }) =>
      where.includes(IMAGES_CONDITION) && (isFallback || this.fleet.current(service)?.package === sha256)
    );
  }

  async #prefetch({ service, package: sha256 }: ReleaseArtifacts): Promise<void> {
    const before = this.#prefetches.get(sha256) ?? { service, failures: 0, problem: "", retryAtMs: 0 };
    if (performance.now() < before.retryAtMs) return;
    this.#prefetches.set(sha256, { ...before, retryAtMs: Infinity });
    try {
      if (imagesOf(sha256) === undefined) await this.artifacts.manager.hold({ service, package: sha256 });
      await this.images.pullAll(sha256);
      this.#prefetches.delete(sha256);
      this.fleet.requestReconcile(service);
    } catch (error) {
      const failures = before.failures + 1;
      const retryAtMs = performance.now() + pullRetryMs(failures);
      this.#prefetches.set(sha256, { service, failures, problem: toCellError(error).message, retryAtMs });
    }
  }
}
