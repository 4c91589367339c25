import { existsSync } from "node:fs";
import { backoffMs, MINUTE, SECOND, toCellError } from "../../../base/mod.ts";
import type { ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import { parseImageReference, PLATFORMS } from "../../../image/format/mod.ts";
import { hasBlob, storedImage } from "../../../image/store/mod.ts";
import { imagesOf, packagePath, type ReleaseImage } from "../../../package/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import { type Role, StoreSnapshot } from "./store_snapshot.ts";
import type { SurveyedNode } from "./surveyed_node.ts";

const STORE_TASK = "store";
const RETRY_MS_MAX = 2 * MINUTE;
/** Work that has failed for so long is reported. A node that reboots is back sooner. */
const FAILING_MS_MIN = 5 * MINUTE;

/** One thing to fetch. */
interface Task {
  /** Its name in messages, such as "the code of web". */
  readonly what: string;
  /** Whether the backup is faulty without it. An earlier release may be on no node any more. */
  readonly isRequired: boolean;
  work(): Promise<void>;
}

/** The attempts at a task that is under way, or has failed. */
interface Attempts {
  readonly sinceMs: number;
  failures: number;
  /** Infinity during an attempt. */
  dueMs: number;
  problem?: string | undefined;
}

/**
 * Copies into the writer's home the things that only other nodes have: the packages, local images and settings of
 * services, and the store's keys. The writer uploads them from there.
 */
export class Collector implements Disposable {
  readonly store: StoreSnapshot;
  /** The number of things that were fetched, apart from the store. */
  arrivals = 0;
  /** By the hash that the task fetches. Tasks run side by side, so that a slow image holds no changed secret back. */
  readonly #attempts = new Map<string, Attempts>();
  readonly #downloaded = new Set<string>();

  /** `publicKey` is that of the backup. */
  constructor(private readonly node: SurveyedNode, private readonly publicKey: Uint8Array, role: Role) {
    this.store = new StoreSnapshot(node, role);
  }

  /** A phrase that follows "the cluster's backup"; undefined unless something has been missing for minutes. */
  get problem(): string | undefined {
    const isLong = ({ sinceMs }: Attempts): boolean => performance.now() - sinceMs >= FAILING_MS_MIN;
    return this.#attempts.values().find((one) => isLong(one) && one.problem !== undefined)?.problem;
  }

  /** Whether a part of a release is being fetched, or will be tried again. */
  get isFetching(): boolean {
    return this.#attempts.keys().some((key) => key !== STORE_TASK);
  }

  /** Starts to fetch all that is missing, except the things that have failed a moment ago. */
  collect(): void {
    const tasks = new Map(
      (this.node.fleet.releaseArtifacts() ?? []).toReversed().flatMap((one) => this.#tasksOf(one)),
    );
    for (const [key, { dueMs }] of this.#attempts) {
      if (key !== STORE_TASK && !tasks.has(key) && dueMs < Infinity) this.#attempts.delete(key);
    }
    for (const [key, task] of tasks) outsideCalls(() => void this.#attempt(key, task));
    this.refreshStore();
  }

  /** The part of `collect` that saves the store's keys. */
  refreshStore(): void {
    const task = { what: "the keys of the store", isRequired: true, work: () => this.store.refresh() };
    outsideCalls(() => void this.#attempt(STORE_TASK, task));
  }

  /** Names the parts of a release that have not arrived. See `ClusterBackupStatus.uncovered`. */
  omissionsOf(release: ArtifactSet): string[] {
    const { service } = release;
    const { name } = this.node.cluster;
    if (!hasPackage(release.package)) return [`the code of ${service}, which has not reached ${name}`];
    return [
      ...this.#hasSettings(release) ? [] : [`the secrets and variables of ${service}, which have not reached ${name}`],
      ...localImages(release.package).filter(({ digest }) => !hasImage(digest))
        .map(({ reference }) => `the image ${reference} of ${service}, which has not reached ${name}`),
    ];
  }

  [Symbol.dispose](): void {
    void this.store[Symbol.asyncDispose]();
  }

  #tasksOf(release: ArtifactSet): [string, Task][] {
    const { fleet, artifacts: manager, downloadImage } = this.node;
    const { service, package: sha256, settings } = release;
    const current = fleet.current(service);
    const isRequired = current?.package === sha256;
    const tasks: [string, Task][] = [];
    if (!hasPackage(sha256)) {
      tasks.push([sha256, { what: `the code of ${service}`, isRequired, work: () => manager.hold(release) }]);
    }
    if (settings !== undefined && !this.#hasSettings(release)) {
      const work = (): Promise<void> => manager.backupGrants.collect(release, this.publicKey);
      tasks.push([settings, { what: `the secrets of ${service}`, isRequired: current?.settings === settings, work }]);
    }
    for (const image of localImages(sha256)) {
      // Even a node that runs an image lacks its layers for other processors, so each image is asked for once.
      if (this.#downloaded.has(image.digest) && hasImage(image.digest)) continue;
      const work = async (): Promise<void> => {
        await downloadImage(image, PLATFORMS);
        this.#downloaded.add(image.digest);
      };
      const what = `the image of ${service}`;
      tasks.push([image.digest, { what, isRequired: isRequired && !hasImage(image.digest), work }]);
    }
    return tasks;
  }

  async #attempt(key: string, { what, isRequired, work }: Task): Promise<void> {
    const attempts = this.#attempts.get(key) ?? { sinceMs: performance.now(), failures: 0, dueMs: 0 };
    if (performance.now() < attempts.dueMs) return;
    attempts.dueMs = Infinity;
    this.#attempts.set(key, attempts);
    try {
      await work();
      if (key !== STORE_TASK) this.arrivals++;
      this.#attempts.delete(key);
    } catch (error) {
      attempts.dueMs = performance.now() + backoffMs(++attempts.failures, SECOND, RETRY_MS_MAX);
      attempts.problem = isRequired ? `cannot get ${what}: ${toCellError(error).message}` : undefined;
    }
  }

  #hasSettings(release: ArtifactSet): boolean {
    return this.node.artifacts.backupGrants.covers(release, this.publicKey);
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
