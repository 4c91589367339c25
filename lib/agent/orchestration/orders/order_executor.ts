import { existsSync } from "node:fs";
import { CellError, hasReason, isPin, MINUTE, orElse, SECOND, setBounded, toCellError } from "../../../base/mod.ts";
import {
  type DesiredState,
  type Ending,
  type LocalState,
  NO_VERSION,
  type Order,
  type Release,
  type ReleaseArtifacts,
  type SupervisorPort,
} from "../../../fleet/mod.ts";
import { decodeRules } from "../../../service/scaling_rules/mod.ts";
import { dataFolderNames } from "../../../host/home/mod.ts";
import {
  beforeReleaseOf,
  conditionsOfPackage,
  isStoredWhole,
  packageManifest,
  packagePath,
  roleOf,
} from "../../../package/mod.ts";
import { isRotationStep } from "../../../package/databases/mod.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";
import { areOldSpeciesInPlace, missingOldSpecies, obtainOldSpecies, storeOldSpecies } from "./old_species_installer.ts";
import { ServiceFiles } from "./service_files.ts";
import type { ReleaseCode, ReleaseMarks, StoredRelease, StoredService, StoredSettings } from "../../../state/mod.ts";
import { type Code, codeOf, type LocalServices, refuseTaken } from "../../services/mod.ts";
import { isAdoptable } from "../adoption/local_deployment.ts";
import { RecentFailures } from "./recent_failures.ts";
import { ALWAYS_ALL, IDLE_MS_DEFAULT } from "../../deployed/mod.ts";
import { adoptReleases, beginTakeover, hasKeptActive, undoTakeover } from "./takeover.ts";
import type { Variables } from "../../../fleet/artifacts/mod.ts";

/** The delay before unused packages are deleted. Pruning reads all services, so one run covers many new releases. */
const PRUNE_AFTER_MS = 1 * MINUTE;
/** How long after a reboot the agent verifies a package. A service that sleeps or is stopped has no worker to do that. */
const VERIFY_AFTER_MS = 2 * MINUTE;

/** The delay before retrying a removal, or a failed download of an old species (an earlier API version). */
const RETRY_AFTER_MS = 10 * SECOND;
const LOGGED_FAILURES_MAX = 1024;
const CACHED_PACKAGES_MAX = 1024;

/** The dependencies of `OrderExecutor`. */
export interface OrderExecutorOptions {
  readonly local: LocalServices;
  readonly artifacts: Pick<FleetArtifacts, "obtain" | "withVariablesOf">;
  /** Decrypts the variables and secrets with the hash `sealed`. */
  openSettings(service: string, sealed: string | undefined): Variables;
  /** The services that have not been passed to the supervisor since this agent started. */
  readonly heldBack: Set<string>;
  /**
   * Resolves when the cluster's records are on disk, so that a local change never precedes the records that caused it.
   */
  flush(): Promise<void>;
  /** Returns the names of the secrets for which `release` has an outdated value. */
  outdatedSecrets(service: string, release: Release): Promise<string[]>;
  /** Called when a service has got its first data file, or lost its last one. */
  onFiles(service: string): void;
  /** Called when this node has a newer release of its own than the order of a pinned service. */
  onNewerHere(service: string): void;
  /** See `SupervisorPort.limit`. */
  limit(service: string, replicas: number): Promise<void>;
  /** Called after the supervisor has reloaded a service's releases. */
  onReloaded(service: string): void;
  log(line: string): void;
}

/**
 * Applies orders, the cluster's instructions on what this node should run, to `state.db` and the supervisor. A service
 * from an order is stored like a locally deployed one, with the `kept` mark.
 */
export class OrderExecutor implements SupervisorPort {
  readonly failures = new RecentFailures();
  readonly files: ServiceFiles = new ServiceFiles((service) => {
    const releases = this.#stored(service)?.releases;
    // A release on trial may fail, so it cannot declare the files of the active one disposable.
    return (releases?.findLast(({ role }) => role === "active") ?? releases?.at(-1))?.package;
  }, (service) => this.options.onFiles(service));
  /** Serializes changes. Each blocks on the disk, so the queue lets the agent's other work run in between. */
  #queue: Promise<unknown> = Promise.resolve();

  /** The cluster's last order for each service that must also keep earlier API versions (old species) running. */
  readonly #orders = new Map<string, Order>();

  /** The last failure of each action, so that a retry that fails in the same way is not logged. */
  readonly #logged = new Map<string, string>();
  /** The services that are removed only in memory, because the disk was full. */
  readonly #unremoved = new Set<string>();
  /** The package to verify if a service fails. A failover, a reboot and a large deploy leave that to the worker. */
  readonly #unverified = new Map<string, ReleaseArtifacts>();
  /** The placement conditions of stored packages, by hash. */
  readonly #conditions = new Map<string, readonly string[]>();
  #pruning: Timer | undefined;

  constructor(private readonly options: OrderExecutorOptions) {}

  heldBack(): string[] {
    return [...this.options.heldBack];
  }

  names(): string[] {
    return [
      ...new Set([...this.options.local.supervisor.deployed.all().map(({ name }) => name), ...dataFolderNames()]),
    ];
  }

  view(service: string): LocalState | undefined {
    const { supervisor } = this.options.local;
    const stored = this.#stored(service);
    if (stored === undefined) return undefined;
    const active = stored.releases.findLast(({ role }) => role === "active")?.marks.kept;
    const view = supervisor.core.service(service);
    const error = view && supervisor.failureOf(service, true);
    const failure = error?.message.replace(`${service}: `, "");
    const reason = failure === undefined ? undefined : this.failures.add(service, failure);
    if (failure !== undefined) this.#repairUnverified(service);
    const hasArrived = view?.phase === "settled" || view?.phase === "draining";
    return {
      active: active?.id ?? NO_VERSION,
      number: active?.number ?? 0,
      candidate: stored.releases.find(({ role }) => role === "candidate")?.marks.kept?.id,
      awaitingBeforeRelease: stored.releases.flatMap(({ marks }) => (marks.beforeRelease && marks.kept?.id) ?? []),
      replicas: stored.replicas,
      up: view?.up ?? 0,
      isUp: hasArrived && view.up >= view.wanted,
      isSettled: view?.phase === "settled" && !supervisor.lostPorts.isUndecided(service),
      isStopped: stored.stopped,
      isHeldBack: this.options.heldBack.has(service),
      failure: reason === undefined ? undefined : { reason, isOfNode: hasReason(error, "machine") },
      canGoBack: stored.earlier.beforeTakeover !== undefined,
      hasData: this.files.hasData(service),
      isRole: active === undefined && stored.releases.some((release) => roleOf(release.package) !== undefined),
      createdAtMs: stored.createdAt.getTime(),
    };
  }

  hasData(service: string): boolean | undefined {
    return this.files.hasData(service);
  }

  conditionsOf({ package: sha256 }: Release): readonly string[] | undefined {
    if (this.#conditions.has(sha256) || !existsSync(packagePath(sha256))) return this.#conditions.get(sha256);
    // The release's variables are sealed, so assume that they set PATH.
    const conditions = orElse(() => conditionsOfPackage(packageManifest(sha256), { PATH: "" }), undefined);
    if (conditions !== undefined) setBounded(this.#conditions, sha256, conditions, CACHED_PACKAGES_MAX);
    return conditions;
  }

  carryOut(service: string, order: Order, done: (trouble: string | undefined) => void): void {
    if (order.beside.length > 0) this.#orders.set(service, order);
    else this.#orders.delete(service);
    const work = this.#carryOut(service, order).catch((error: unknown) => {
      const stored = this.options.local.supervisor.deployed.get(service);
      // Stop even if a full disk cannot store that, because another node may wait for the lease.
      if (isFull(error) && order.isLeased && order.isStopped && stored?.stopped === false) {
        this.#applyUnstored(service, { ...stored, stopped: true });
      }
      throw error;
    });
    this.#report(`${service}: release ${order.release.number}`, work, done);
  }

  remove(service: string, ending: Ending, done: (trouble: string | undefined) => void): void {
    this.#orders.delete(service);
    this.#unverified.delete(service);
    const work = this.#remove(service, ending).catch((error: unknown) => {
      const { supervisor } = this.options.local;
      if (!isFull(error) || ending !== "moved" || !supervisor.deployed.get(service)?.stopped) throw error;
      // Roll-outs wait for this removal, so apply it in memory now and store it later.
      supervisor.sparedLogs.add(service);
      this.#unremoved.add(service);
      this.#applyUnstored(service, undefined);
      this.#retryRemoval(service);
    });
    this.#report(`${service}: its removal`, work, done);
  }

  endTakeover(service: string): void {
    const { store, supervisor } = this.options.local;
    const end = (): void => {
      if (this.#stored(service)?.earlier.beforeTakeover === undefined) return;
      store.forgetBeforeTakeover(service);
      supervisor.deployed.refresh(service);
    };
    this.#report(`${service}: the end of its take-over`, Promise.try(end), () => {});
  }

  /** Makes the cluster's services on this node its own. Throws like `StateStore`. */
  disown(): void {
    const { local: { store, supervisor }, heldBack } = this.options;
    for (const { name, releases, earlier } of store.services()) {
      if (this.#unremoved.has(name)) continue;
      if (earlier.beforeTakeover === undefined && releases.every(({ marks }) => marks.kept === undefined)) continue;
      store.atomically(() => {
        store.setBeforeTakeover(name, undefined);
        store.mark(name, { kept: undefined });
      });
      if (!heldBack.has(name)) supervisor.reload(name);
    }
  }

  /** Stores the scaling rules and the earlier releases of a pinned service, before this node loses its records. */
  storeAsOwn({ service, size, code }: DesiredState): void {
    const { local: { store, supervisor }, heldBack } = this.options;
    const stored = store.service(service);
    if (stored === undefined || !hasKeptActive(stored)) return;
    const { rules, fixedAfter } = decodeRules(size.policy);
    const running = Math.min(...stored.releases.map(({ marks }) => marks.kept?.number ?? Infinity));
    const replaced = code.releases.filter(({ number }) => number < running).map((release) => {
      const { number, package: sha256, species, settings: sealed, again, createdAtMs } = release;
      const marks = { sealed, again: again || undefined };
      return { number, package: sha256, species, env: {}, marks, rules, swap: stored.swap, createdAtMs };
    });
    store.atomically(() => {
      store.configure(service, { rules, fixedAfter });
      store.setReplaced(service, replaced);
    });
    if (!heldBack.has(service)) supervisor.reload(service);
  }

  resume(service: string): void {
    if (this.options.heldBack.has(service) && !this.options.local.isEnding) this.#reload(service);
  }

  limit(service: string, replicas: number): void {
    this.#report(`${service}: its lower number of instances`, this.options.limit(service, replicas), () => {});
  }

  #report(what: string, work: Promise<void>, done: (trouble: string | undefined) => void): void {
    work.then(() => {
      this.#logged.delete(what);
      done(undefined);
    }, (error) => {
      const { message } = toCellError(error);
      const isNew = this.#logged.get(what) !== message;
      setBounded(this.#logged, what, message, LOGGED_FAILURES_MAX);
      if (isNew && !this.options.local.isEnding) {
        this.options.log(`warn: ${what} is postponed on this node: ${message}`);
      }
      done(message);
    });
  }

  async #carryOut(service: string, order: Order): Promise<void> {
    const { local } = this.options;
    const { release } = order;
    if (this.#unremoved.has(service)) await this.#remove(service, "moved");
    const stored = this.#stored(service);
    const ordered = stored && orderedOf(stored, order);
    const isThere = ordered !== undefined;
    // Do not take the shortcut below for a failing release. This node may have lost its package or its encrypted
    // settings, which it can fetch again from other nodes.
    const isFailing = !order.isStopped && this.view(service)?.failure !== undefined;
    if (isThere && !isFailing && !this.options.heldBack.has(service)) {
      const olds = await this.#oldSpecies(service, order);
      return await this.#change(service, () => this.#configure(service, order, olds));
    }
    const outdated = await this.options.outdatedSecrets(service, release);
    if (outdated.length > 0) {
      const why = `the release lacks the last change of the secret ${
        outdated.join(", ")
      }, and waits for one that has it`;
      throw new CellError("FAILED_PRECONDITION", why);
    }
    const request = { service, package: release.package, mode: "deploy" } as const;
    // Damage must not fail a trial or a hook, because that result is final.
    const isResumed = !isFailing && ordered?.role === "active" && ordered.marks.beforeRelease === undefined;
    const code = await this.#obtainCode(request, order, stored === undefined ? order.isFailover === true : isResumed)
      .catch((error: unknown) => {
        // No other node stands in for a pinned service, so it has to show as down here, with the reason.
        if (isResumed && !order.isStopped && order.where.some(isPin)) this.resume(service);
        throw error;
      });
    if (isResumed) setTimeout(() => this.#repairUnverified(service), VERIFY_AFTER_MS).unref();
    await local.roles.assertFits(request, this.#stored(service));
    const kept = { number: release.number, id: release.id };
    const beforeRelease = beforeReleaseOf(packageManifest(code.sha256)) && beforeReleaseMark(order);
    const canary = order.canary &&
      { share: order.canary.share, replaces: [order.canary.replaces.number], species: order.canary.replaces.species };
    const marks = { kept, sealed: release.settings, isLeased: order.isLeased || undefined, beforeRelease, canary };
    const olds = await this.#oldSpecies(service, order);
    await this.#change(service, () => {
      const isStored = isThere || this.#adopt(service, order, olds) || this.#endSpecies(service, order) ||
        this.#rotateInPlace(service, order);
      if (isStored) this.#configure(service, order, olds);
      else this.#install(service, order, code, marks, olds);
    });
    this.#pruning ??= setTimeout(() => {
      this.#pruning = undefined;
      if (!local.isEnding) local.prune();
    }, PRUNE_AFTER_MS).unref();
  }

  /**
   * Fetches or repairs a release's package and settings. After a failover or a reboot the release `isAwaited`, and a
   * stored package is not verified, which would take seconds. The worker verifies it too, and `#repairUnverified`
   * follows if the worker fails.
   */
  async #obtainCode(request: Parameters<typeof codeOf>[0], order: Order, isAwaited: boolean): Promise<Code> {
    const { release: { settings }, where, isLeased, hasCopies } = order;
    const artifacts = { service: request.service, package: request.package, settings, where };
    const obtain = async (trustsStored: boolean): Promise<Code> => {
      await this.options.artifacts.obtain(artifacts, { trustsStored });
      this.#unverified.set(request.service, artifacts);
      return await codeOf(request, isLeased && hasCopies ? "copied" : "here", { isVerified: true });
    };
    return await (isAwaited ? obtain(true).catch(() => obtain(false)) : obtain(false));
  }

  /** Verifies and repairs a service's package, once for each order. */
  #repairUnverified(service: string): void {
    const artifacts = this.#unverified.get(service);
    if (artifacts === undefined) return;
    this.#unverified.delete(service);
    const repair = async (): Promise<void> => {
      if (!await isStoredWhole(artifacts.package)) await this.options.artifacts.obtain(artifacts);
    };
    this.#report(`${service}: the repair of its package`, repair(), () => {});
  }

  /**
   * Returns the old species that can be fetched now. The node retries the others later, unless the service is stopped.
   */
  async #oldSpecies(service: string, order: Order, isRetry = false): Promise<ReleaseCode[]> {
    const { artifacts, log } = this.options;
    const { olds, problems } = await obtainOldSpecies(service, order, this.#stored(service)?.releases ?? [], artifacts);
    if (problems.length === 0 || order.isStopped) return olds;
    if (!isRetry) log(`warn: ${service}: ${problems.join("; ")}. This node keeps trying`);
    const refetch = () => this.#report(`${service}: an old species`, this.#refetch(service, order), () => {});
    setTimeout(refetch, RETRY_AFTER_MS).unref();
    return olds;
  }

  async #refetch(service: string, order: Order): Promise<void> {
    const isDue = (): boolean =>
      this.#orders.get(service) === order && this.#stored(service) !== undefined && !this.options.local.isEnding;
    if (!isDue()) return;
    const olds = await this.#oldSpecies(service, order, true);
    await this.#change(service, () => {
      const { releases } = this.#stored(service) ?? { releases: [] };
      const newest = releases.at(-1);
      // Do not change the earlier API versions (old species) while a release is on trial. The trial's outcome decides
      // which are needed, and the cluster's next order lists them.
      if (!isDue() || newest?.role !== "active" || newest.marks.kept?.id !== order.release.id) return;
      if (this.options.heldBack.has(service) || areOldSpeciesInPlace(releases, olds)) return;
      this.options.local.store.atomically(() => storeOldSpecies(this.options.local, service, olds));
      this.#reload(service);
    });
  }

  /**
   * Marks the node's own releases as those of a pinned service's order, if they are the same. Returns whether it has.
   * Throws if they are newer, as after a deploy while the node had left its cluster, which the order would undo.
   */
  #adopt(service: string, { release, where, beside }: Order, olds: readonly ReleaseCode[]): boolean {
    const { local, openSettings, onNewerHere } = this.options;
    const stored = this.#stored(service);
    if (stored === undefined || hasKeptActive(stored) || !where.some(isPin)) return false;
    const { env, marks, createdAt } = stored.releases.at(-1)!;
    const own = { ...env, ...openSettings(service, marks.sealed) };
    const isSame = Bun.deepEquals(own, openSettings(service, release.settings));
    const { number, id, package: sha256, species, settings: sealed } = release;
    const newest = { package: sha256, species, env, marks: { kept: { number, id }, sealed } };
    if (isSame && adoptReleases(local.store, stored, [...olds, newest])) {
      this.#reload(service);
      return true;
    }
    if (marks.kept !== undefined || !isAdoptable(stored) || createdAt.getTime() <= release.createdAtMs) return false;
    // An old species that cannot be fetched yet is no difference.
    if (olds.length === beside.length) onNewerHere(service);
    throw new CellError("UNAVAILABLE", "this node has a newer release of its own, which the cluster adopts");
  }

  /** Marks a running release as the ordered one, if the order only ends other species. Returns whether it has. */
  #endSpecies(service: string, { release: { number, id, ...code }, beside, isLeased }: Order): boolean {
    const { store } = this.options.local;
    const releases = this.#stored(service)?.releases ?? [];
    const ended = releases.filter(({ species }) => ![code, ...beside].some((one) => one.species === species));
    const newest = releases.findLast((one) => !ended.includes(one));
    if (newest?.package !== code.package || newest.marks.sealed !== code.settings || !newest.marks.kept) return false;
    if (ended.length === 0 || isLeased || releases.some(({ role }) => role !== "active")) return false;
    store.atomically(() => {
      for (const { species } of ended) store.removeSpecies(service, species);
      store.mark(service, { kept: { number, id }, maySleep: undefined }, newest.number);
    });
    this.#reload(service);
    return true;
  }

  /**
   * Marks a database's release as the ordered one, if the order is a step of `cell db rotate-password`. A restart would
   * break its connections. Returns whether it has.
   */
  #rotateInPlace(service: string, { release: { number, id, ...code }, isLeased }: Order): boolean {
    const { local: { store }, openSettings } = this.options;
    const [only, other] = this.#stored(service)?.releases ?? [];
    if (only?.package !== code.package || only.role !== "active" || other !== undefined) return false;
    const { kept, sealed, isLeased: wasLeased = false } = only.marks;
    if (kept === undefined || wasLeased !== isLeased) return false;
    // Secrets that this node cannot read are being set anew, and the instance needs those.
    const before = orElse(() => openSettings(service, sealed), undefined);
    if (!before || !isRotationStep(packageManifest(code.package), before, openSettings(service, code.settings))) {
      return false;
    }
    store.mark(service, { kept: { number, id }, sealed: code.settings }, only.number);
    this.#reload(service);
    return true;
  }

  /**
   * Stores the release that the cluster has assigned to this node. It becomes a candidate on trial only if the old
   * release is running. Otherwise it becomes active at once, so that the old release does not start again.
   */
  #install(service: string, order: Order, code: Code, marks: ReleaseMarks, olds: readonly ReleaseCode[]): void {
    const { store } = this.options.local;
    refuseTaken(service);
    const before = this.#stored(service);
    // A package that runs here already keeps its sandbox, as when only its secrets change.
    if (!before?.releases.some((release) => release.package === code.sha256)) {
      this.options.local.supervisor.sandboxes?.admit(service, { package: code.sha256, marks });
    }
    const swapBefore = before && inheritedSwap(before, order);
    const swap = order.isLeased ? "after" : code.swap ?? swapBefore ?? "auto";
    const settings = { ...settingsOf(order), swap };
    const predatesSandbox = code.hasCapsid ? undefined : before?.releases.at(-1)?.marks.predatesSandbox;
    const active = before?.releases.filter(({ role }) => role === "active") ?? [];
    // Leave free release numbers below the new release, for the earlier API versions (old species) that run beside it.
    const lacking = missingOldSpecies(active, olds).length + order.beside.length - olds.length;
    const numberMin = (before?.releases.at(-1)?.number ?? 0) + 1 + lacking;
    const parallel = olds.length > 0 && active.every(({ species }) => species !== code.species);
    const release = {
      package: code.sha256,
      species: code.species,
      env: {},
      marks: { ...marks, swapBefore, predatesSandbox },
      numberMin: Math.max(order.release.number, numberMin),
    };
    const isTried = before?.stopped === false && !order.isStopped && !this.options.heldBack.has(service);
    store.atomically(() => {
      if (before === undefined) store.create(service, settings, release);
      else {
        beginTakeover(store, before);
        const number = store.addCandidate(service, { ...release, parallel, observeMs: order.observeMs });
        store.configureTrial(service, settings);
        if (!isTried) store.promote(service, number);
      }
      if (!isTried) storeOldSpecies(this.options.local, service, olds);
    });
    this.options.log(`${service}: this node takes the cluster's release ${order.release.number}`);
    this.#reload(service);
  }

  /**
   * Applies an order whose release is already stored. Removes all other releases, except the earlier API versions that
   * run beside it (`olds`) and the releases that it is compared with while on trial.
   */
  #configure(service: string, order: Order, olds: readonly ReleaseCode[]): void {
    const { store, supervisor } = this.options.local;
    const before = this.#stored(service)!;
    const ordered = orderedOf(before, order);
    // The supervisor has aborted the release meanwhile. The fleet's reconciler will see the reason.
    if (ordered === undefined) return;
    const isHeldBack = this.options.heldBack.has(service);
    const isTried = ordered.role === "candidate" && !order.isStopped && !isHeldBack;
    const settings = settingsOf(order);
    const isSame = Object.entries(settings).every(([key, value]) =>
      Bun.deepEquals(before[key as keyof StoredSettings], value)
    );
    const beforeRelease = beforeReleaseMark(order);
    const hasOtherTurn = typeof ordered.marks.beforeRelease === "string" && order.beforeRelease !== undefined &&
      ordered.marks.beforeRelease !== beforeRelease;
    if (!isSame || hasOtherTurn || isHeldBack || (!isTried && !areOldSpeciesInPlace(before.releases, olds))) {
      store.atomically(() => {
        if (hasOtherTurn) store.mark(service, { beforeRelease }, ordered.number);
        if (isTried) return store.configureTrial(service, settings);
        store.configure(service, settings);
        if (ordered.role === "candidate") store.promote(service, ordered.number);
        for (const { number, role } of store.service(service)!.releases) {
          if (role === "candidate") store.abort(service, number, "the cluster has given it up");
        }
        storeOldSpecies(this.options.local, service, olds);
      });
      this.#reload(service);
    } else if (order.isRestart || supervisor.deployed.failureOf(service) !== undefined) this.#reload(service);
    if (order.isRestart) supervisor.restart(service);
  }

  async #remove(service: string, ending: Ending): Promise<void> {
    const { local: { store, supervisor }, log } = this.options;
    await this.#change(service, () => {
      const stored = this.#unremoved.has(service) ? store.service(service) : this.#stored(service);
      const goesBack = ending === "undone" && stored?.earlier.beforeTakeover !== undefined;
      if (stored !== undefined && ending !== "moved" && (goesBack || !hasKeptActive(stored))) {
        store.atomically(() => {
          for (const { number, marks } of stored.releases) {
            if (marks.kept !== undefined) store.abort(service, number, "the cluster has given it up");
          }
          undoTakeover(store, stored);
        });
        log(`${service}: the cluster has no release of it: it goes on as this node's own`);
      } else if (stored !== undefined) {
        store.remove(service);
        log(
          `${service}: ${ending === "moved" ? "other nodes run it" : "the cluster has no release of it"}: it ends here`,
        );
      }
      if (ending === "removed") supervisor.sparedLogs.delete(service);
      else supervisor.sparedLogs.add(service);
      this.#reload(service);
    });
    const isOver = () =>
      supervisor.deployed.get(service) !== undefined || supervisor.core.service(service) === undefined;
    await supervisor.followers.until(service, isOver);
  }

  async #change(service: string, change: () => void): Promise<void> {
    const { local } = this.options;
    await this.options.flush();
    await (this.#queue = this.#queue.then(() => new Promise(setImmediate)));
    await local.withLock(service, () => {
      local.assertOpen(`changing ${service}`);
      return Promise.resolve(change());
    });
  }

  #applyUnstored(service: string, changed: StoredService | undefined): void {
    this.options.local.supervisor.applyUnstored(service, changed);
    this.options.onReloaded(service);
  }

  #retryRemoval(service: string): void {
    setTimeout(() => {
      if (this.#unremoved.has(service)) this.#remove(service, "moved").catch(() => this.#retryRemoval(service));
    }, RETRY_AFTER_MS).unref();
  }

  #reload(service: string): void {
    this.#unremoved.delete(service);
    this.options.heldBack.delete(service);
    this.options.local.supervisor.reload(service);
    this.options.onReloaded(service);
  }

  #stored(service: string): StoredService | undefined {
    const { local, heldBack } = this.options;
    return heldBack.has(service) ? local.store.service(service) : local.supervisor.deployed.get(service);
  }
}

function isFull(error: unknown): boolean {
  return toCellError(error).code === "RESOURCE_EXHAUSTED";
}

function beforeReleaseMark({ beforeRelease }: Order): ReleaseMarks["beforeRelease"] {
  return beforeRelease === "done" ? undefined : beforeRelease;
}

/**
 * Returns the stored release that `order` asks for, if it is this node's newest active release or its candidate. A
 * release that only serves an earlier API version (an old species) is not returned, because it must be installed again
 * as the newest.
 */
function orderedOf({ releases }: StoredService, { release: { id }, isLeased }: Order): StoredRelease | undefined {
  const newest = releases.findLast(({ role }) => role === "active");
  return releases.filter((one) => one === newest || one.role === "candidate")
    .findLast(({ marks }) => marks.kept?.id === id && (marks.isLeased ?? false) === isLeased);
}

/**
 * Returns the swap mode that a new release inherits from the stored service. If the order undoes the active release, or
 * installs it again after it ran under a lease, this is the mode from before that release.
 */
function inheritedSwap({ releases, swap }: StoredService, { release }: Order): StoredSettings["swap"] {
  const { kept, isLeased, swapBefore } = releases.findLast(({ role }) => role === "active")?.marks ?? {};
  const goesBack = kept !== undefined && (kept.number > release.number || (isLeased && kept.id === release.id));
  return goesBack ? swapBefore ?? swap : swap;
}

/** Converts an order into local settings. They have no scaling rules, because the cluster scales its services. */
function settingsOf(order: Order): Omit<StoredSettings, "swap"> {
  const { replicas, minReplicas, maxReplicas, idleMs, isStopped, isLeased, release } = order;
  // Any other exactly-one service may do work of its own, for which nothing would wake it.
  const isKeyed = (): boolean => orElse(() => packageManifest(release.package), undefined)?.keyed !== undefined;
  return {
    replicas,
    minReplicas: minReplicas === undefined || (isLeased && !isKeyed()) ? ALWAYS_ALL : minReplicas,
    maxReplicas,
    idleMs: idleMs ?? IDLE_MS_DEFAULT,
    rules: {},
    fixedAfter: undefined,
    stopped: isStopped,
  };
}
