import { existsSync, renameSync, rmdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse, toCellError, tolerating } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { discardTree, type SandboxPlan, temporaryFolderOf } from "../../host/sandbox/mod.ts";
import { namesIfPresent } from "../../host/sys/mod.ts";
import {
  adoptPlace,
  containersFolder,
  keptFolderName,
  keptFoldersOf,
  placeOf,
  renewPlace,
} from "../../image/container/mod.ts";
import { imageOfPackage, imagesOf, packagePath } from "../../package/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import { neededReleases, type ReleaseCode, type StoredService } from "../../state/mod.ts";
import type { Supervision } from "./supervision.ts";

/**
 * The number of a service's packages whose files stay, and of the kept folders of each: the present one, and the one to
 * which a failed deploy goes back.
 */
const NEWEST_KEPT = 2;
const TRASH_PREFIX = ".trash-";

/** The agent's part in keeping the files that images write outside of volumes (`kept_files.ts` of `lib/image`). */
export class KeptRoots {
  /** The services that stop first again as soon as the instances of their replaced release have ended. */
  readonly #swapping = new Set<string>();
  /** The places that this agent has locked for workers that lock none themselves, by instance. */
  readonly #adopted = new Map<string, Disposable>();
  readonly #discarding = new Set<string>();

  constructor(private readonly supervisor: Supervision) {}

  /** The kept folder of a release; undefined if it has no image, or if this node cannot read its variables. */
  folderOf(service: string, release: ReleaseCode): string | undefined {
    if (!imagesOf(release.package)?.length) return undefined;
    const { variablesOf = () => release.env } = this.supervisor.options;
    // The start of an instance reports that the variables are unreadable.
    const variables = orElse(() => variablesOf(service, release), undefined);
    return variables && join(keptFoldersOf(service, release.package), keptFolderName(variables));
  }

  /** Whether an instance has to end before its successor starts, because that one goes on with its files. */
  stopsFirst({ name, releases }: StoredService): boolean {
    const [folder, ...others] = releases.map((release) => this.folderOf(name, release));
    this.#swapping.delete(name);
    if (folder === undefined || others.some((other) => other !== folder)) return false;
    const isOwn = (plan: SandboxPlan): boolean =>
      runs(plan, releases[0]!.package) && (usedFolderOf(plan) ?? folder) === folder;
    // The instances of a replaced release serve until the new ones are up.
    if (this.#plansOf(name).every(isOwn)) return true;
    this.#swapping.add(name);
    return false;
  }

  /** Keeps the files of a worker that was started without a kept folder. `number` is that of its release. */
  adopt(id: InstanceId, number: number): void {
    const plan = this.supervisor.processes.planOf(id);
    if (plan?.container === undefined) return;
    const release = this.supervisor.options.store.service(id.service)?.releases.find((one) => one.number === number);
    const kept = release && this.folderOf(id.service, release);
    if (kept === undefined || plan.write.includes(dirname(kept))) return;
    const sidecars = Object.keys(imageOfPackage(release!.package)?.sidecars ?? {});
    const lock = adoptPlace(temporaryFolderOf(plan.ownFolder), kept, sidecars);
    if (lock !== undefined) this.#adopted.set(formatInstanceId(id), lock);
  }

  /** Frees the place of a worker that has ended. Call it before the core starts a successor. */
  release(id: InstanceId): void {
    this.#adopted.get(formatInstanceId(id))?.[Symbol.dispose]();
    this.#adopted.delete(formatInstanceId(id));
    for (const { container, ownFolder } of this.#plansOf(id.service)) {
      if (container !== undefined) renewPlace(temporaryFolderOf(ownFolder));
    }
  }

  /** Follows the end of a worker that the core knows of. */
  onEnded(service: string): void {
    if (this.supervisor.isEnding) return;
    if (this.#swapping.has(service)) this.supervisor.refreshSpec(service);
    this.prune(service);
  }

  /** Like `prune`, for all services, and for what an earlier agent had not finished deleting. */
  pruneAll(): void {
    for (const name of namesIfPresent(containersFolder())) {
      if (name.startsWith(TRASH_PREFIX)) this.#discard(join(containersFolder(), name));
      else this.prune(name);
    }
  }

  /** Deletes the files of the releases that a service neither runs nor has just replaced. */
  prune(service: string): void {
    const folder = join(containersFolder(), service);
    const needed = existsSync(folder) ? this.#neededPackages(service) : undefined;
    if (needed === undefined) return;
    const plans = this.#plansOf(service);
    const unneeded = namesIfPresent(folder).flatMap((sha256) =>
      needed.includes(sha256) || plans.some((plan) => runs(plan, sha256))
        ? this.#outdatedFolders(service, sha256)
        : join(folder, sha256)
    );
    for (const path of unneeded) {
      // A deploy of the same release must not find half of the files.
      const trash = join(containersFolder(), TRASH_PREFIX + crypto.randomUUID());
      renameSync(path, trash);
      this.#discard(trash);
    }
    tolerating(["ENOTEMPTY"], () => rmdirSync(folder));
  }

  /** The kept folders of a package for variables that the service has had long ago. */
  #outdatedFolders(service: string, sha256: string): string[] {
    const parent = keptFoldersOf(service, sha256);
    const older = namesIfPresent(parent).map((name) => join(parent, name))
      .sort((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs).slice(NEWEST_KEPT);
    if (older.length === 0) return [];
    const releases = this.supervisor.options.store.service(service)?.releases ?? [];
    const current = releases.filter((one) => one.package === sha256).map((one) => this.folderOf(service, one));
    const used = [...current, ...this.#plansOf(service).map(usedFolderOf)];
    return current.includes(undefined) ? [] : older.filter((folder) => !used.includes(folder));
  }

  /** Undefined while the cluster's records are unread. A service that has left this node may come back to it. */
  #neededPackages(service: string): string[] | undefined {
    const { store, keptPackages = () => [] } = this.supervisor.options;
    const ofCluster = keptPackages(service);
    const stored = store.service(service);
    const current = stored?.releases.map((release) => release.package) ?? [];
    const active = stored?.releases.filter(({ role }) => role === "active") ?? [];
    const earlier = stored === undefined ? [] : neededReleases({ ...stored, releases: active });
    const newest = (packages: readonly string[]): string[] => [...new Set(packages)].slice(0, NEWEST_KEPT);
    return ofCluster && [...current, ...newest(earlier.map((release) => release.package)), ...newest(ofCluster)];
  }

  #discard(trash: string): void {
    if (this.#discarding.has(trash)) return;
    this.#discarding.add(trash);
    discardTree(trash)
      .catch((error: unknown) => this.supervisor.options.log(`warn: removing ${trash}: ${toCellError(error).message}`))
      .finally(() => this.#discarding.delete(trash));
  }

  #plansOf(service: string): SandboxPlan[] {
    const { core, processes } = this.supervisor;
    return core.instancesOf(service).flatMap(({ id }) => processes.planOf(id) ?? []);
  }
}

function runs(plan: SandboxPlan, sha256: string): boolean {
  return plan.read.includes(packagePath(sha256));
}

function usedFolderOf({ ownFolder }: SandboxPlan): string | undefined {
  const place = placeOf(temporaryFolderOf(ownFolder));
  return place && dirname(place);
}
