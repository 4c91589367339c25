import { existsSync, readdirSync, renameSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { toCellError, tolerating } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { discardTree, type SandboxPlan, temporaryFolderOf } from "../../host/sandbox/mod.ts";
import { adoptPlace, containersFolder, keptFolderOf, renewPlace } from "../../image/container/mod.ts";
import { imageOfPackage, packagePath } from "../../package/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import { imagesOf } from "../images/mod.ts";
import { neededReleases, type StoredService } from "../state/mod.ts";
import type { Supervision } from "./supervision.ts";

/** The packages of a service whose files stay: the present one, and the one to which a failed deploy goes back. */
const PACKAGES_KEPT = 2;
const TRASH_PREFIX = ".trash-";

/** The agent's part in keeping the files that images write outside of volumes (`kept_files.ts` of `lib/image`). */
export class KeptRoots {
  /** The services that stop first again as soon as the instances of their replaced package have ended. */
  readonly #swapping = new Set<string>();
  /** The places that this agent has locked for workers that lock none themselves, by instance. */
  readonly #adopted = new Map<string, Disposable>();
  readonly #discarding = new Set<string>();

  constructor(private readonly supervisor: Supervision) {}

  /** Whether an instance has to end before its successor starts, because that one goes on with its files. */
  stopsFirst({ name, releases }: StoredService): boolean {
    const sha256 = releases.at(-1)?.package;
    this.#swapping.delete(name);
    if (sha256 === undefined || !imagesOf(sha256)?.length) return false;
    if (releases.some((release) => release.package !== sha256 || release.marks.canary)) return false;
    // The instances of another package serve until the new ones are up.
    if (this.#plansOf(name).every((plan) => runs(plan, sha256))) return true;
    this.#swapping.add(name);
    return false;
  }

  /** Keeps the files of a worker that was started without a kept folder. */
  adopt(id: InstanceId, sha256: string | undefined): void {
    const plan = this.supervisor.processes.planOf(id);
    if (plan?.container === undefined || sha256 === undefined) return;
    const kept = keptFolderOf(id.service, sha256);
    if (plan.write.includes(kept)) return;
    const sidecars = Object.keys(imageOfPackage(sha256)?.sidecars ?? {});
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
    for (const name of namesIn(containersFolder())) {
      if (name.startsWith(TRASH_PREFIX)) this.#discard(join(containersFolder(), name));
      else this.prune(name);
    }
  }

  /** Deletes the files of the packages that a service neither runs nor has just replaced. */
  prune(service: string): void {
    const folder = join(containersFolder(), service);
    const needed = existsSync(folder) ? this.#neededPackages(service) : undefined;
    if (needed === undefined) return;
    const plans = this.#plansOf(service);
    for (const sha256 of namesIn(folder)) {
      if (needed.includes(sha256) || plans.some((plan) => runs(plan, sha256))) continue;
      // A deploy of the same package must not find half of the files.
      const trash = join(containersFolder(), TRASH_PREFIX + crypto.randomUUID());
      renameSync(join(folder, sha256), trash);
      this.#discard(trash);
    }
    tolerating(["ENOTEMPTY"], () => rmdirSync(folder));
  }

  /** Undefined while the cluster's records are unread. A kept service that has left this node may come back to it. */
  #neededPackages(service: string): string[] | undefined {
    const { store, keptPackages = () => [] } = this.supervisor.options;
    const ofCluster = keptPackages(service);
    const stored = store.service(service);
    const current = stored?.releases.map((release) => release.package) ?? [];
    const active = stored?.releases.filter(({ role }) => role === "active") ?? [];
    const earlier = stored === undefined ? [] : neededReleases({ ...stored, releases: active });
    const newest = (packages: readonly string[]): string[] => [...new Set(packages)].slice(0, PACKAGES_KEPT);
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

function namesIn(folder: string): string[] {
  return tolerating(["ENOENT"], () => readdirSync(folder)) ?? [];
}
