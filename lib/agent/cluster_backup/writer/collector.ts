import { existsSync } from "node:fs";
import { parseImageReference, PLATFORMS } from "../../../image/format/mod.ts";
import { hasBlob, storedImage } from "../../../image/store/mod.ts";
import type { ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import { packagePath } from "../../../package/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import { imagesOf, type ReleaseImage } from "../../images/mod.ts";
import { StoreSnapshot } from "./store_snapshot.ts";
import type { SurveyedNode } from "./surveyed_node.ts";

/**
 * Brings what only other nodes have into the writer's home, from where it is uploaded: the packages, local images and
 * settings of kept services, and the store's keys.
 */
export class Collector implements Disposable {
  readonly store: StoreSnapshot;
  /** The work that is under way, by its subject. A slow image must not hold a changed secret back. */
  readonly #running = new Map<string, Promise<unknown>>();
  readonly #downloaded = new Set<string>();

  /** `publicKey` is that of the backup. */
  constructor(private readonly node: SurveyedNode, private readonly publicKey: Uint8Array) {
    this.store = new StoreSnapshot(node);
  }

  /** Starts to fetch all that is missing. A failure is tried again by the next call, and `omissionsOf` names it. */
  collect(): void {
    const { kept: { fleet, artifacts: { manager } }, images } = this.node;
    this.#start("store", () => this.store.refresh());
    for (const release of fleet.releaseArtifacts() ?? []) {
      if (!hasPackage(release.package)) this.#start(release.package, () => manager.hold(release));
      if (!this.#hasSettings(release)) {
        this.#start(release.settings!, () => manager.backupGrants.collect(release, this.publicKey));
      }
      // Even a node that runs an image lacks its layers for other processors.
      for (const image of localImages(release.package)) {
        if (this.#downloaded.has(image.digest) && hasImage(image.digest)) continue;
        this.#start(image.digest, async () => {
          await images.download(image, PLATFORMS);
          this.#downloaded.add(image.digest);
        });
      }
    }
  }

  /** Names the parts of a release that have not arrived. See `ClusterBackupStatus.uncovered`. */
  omissionsOf(release: ArtifactSet): string[] {
    const { service } = release;
    const { name } = this.node.cluster;
    if (!hasPackage(release.package)) return [`the code of ${service}, which has not reached ${name}`];
    return [
      ...this.#hasSettings(release) ? [] : [`the secrets and variables of ${service}, which have not reached ${name}`],
      ...localImages(release.package).filter(({ digest }) => !hasImage(digest)).map(({ reference }) =>
        `the image ${reference} of ${service}, which has not reached ${name}`
      ),
    ];
  }

  [Symbol.dispose](): void {
    void Promise.allSettled([this.#running.get("store")]).then(() => this.store[Symbol.asyncDispose]());
  }

  #hasSettings(release: ArtifactSet): boolean {
    return this.node.kept.artifacts.manager.backupGrants.covers(release, this.publicKey);
  }

  #start(subject: string, work: () => Promise<void>): void {
    if (this.#running.has(subject)) return;
    this.#running.set(subject, Promise.allSettled([outsideCalls(work)]).finally(() => this.#running.delete(subject)));
  }
}

/** Whether the package's folder exists. Its content is not verified. */
export function hasPackage(sha256: string): boolean {
  return existsSync(packagePath(sha256));
}

/** Whether all layers of an image are stored, for each platform that this node knows of it. */
function hasImage(digest: string): boolean {
  return storedImage(digest)?.platforms.every(({ layers }) => layers.every((layer) => hasBlob(layer.digest))) === true;
}

/** A restored node can pull the image of a registry again. */
function localImages(sha256: string): ReleaseImage[] {
  return (imagesOf(sha256) ?? []).filter(({ reference }) => parseImageReference(reference).kind !== "registry");
}
