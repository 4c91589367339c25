import type { InstanceStatus, ServiceStatus } from "../service/agent_api/mod.ts";
import { toCellError } from "../base/mod.ts";
import { prunePackages, trimOffered } from "../project/package/mod.ts";
import type { LocalRoles } from "./local_roles.ts";
import type { StateStore } from "./state/mod.ts";
import { endingError } from "./activation.ts";
import { instanceStatus, serviceStatus } from "./service_status.ts";
import type { Supervisor } from "./supervisor.ts";

/** The services that are deployed on this node: what is stored of them, what runs of them, and the order of changes. */
export class LocalServices {
  /** Packages that stay although no release here needs them; undefined while that is not known. */
  sparedPackages: () => readonly string[] | undefined = () => [];
  /** Resolves when the other nodes know the event handlers that are deployed here. */
  announce: () => Promise<void> = () => Promise.resolve();
  readonly #turns = new Map<string, Promise<unknown>>();
  #isEnding = false;

  constructor(
    readonly store: StateStore,
    readonly supervisor: Supervisor,
    readonly roles: LocalRoles,
    private readonly log: (line: string) => void,
  ) {}

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Nothing new is begun from now on. */
  close(): void {
    this.#isEnding = true;
  }

  /** Throws FAILED_PRECONDITION after `close`. */
  assertOpen(what: string): void {
    if (this.#isEnding) throw endingError(what);
  }

  /** Runs changes of one service one after the other. */
  inTurn<T>(service: string, change: () => Promise<T>): Promise<T> {
    const turn = (this.#turns.get(service) ?? Promise.resolve()).then(change, change);
    const done = turn.catch(() => {}).then(() => {
      if (this.#turns.get(service) === done) this.#turns.delete(service);
    });
    this.#turns.set(service, done);
    return turn;
  }

  /** Resolves when the changes that have begun are done. */
  async changesDone(): Promise<void> {
    await Promise.all(this.#turns.values());
  }

  /** Removes packages that no release needs. A failure is logged: it must not fail the change that called this. */
  prune(): void {
    try {
      const spared = this.sparedPackages();
      if (spared === undefined) return;
      const needed = this.store.services().flatMap(({ releases }) => releases.map((release) => release.package));
      const offered = trimOffered(new Set(needed));
      for (const sha256 of prunePackages(new Set([...needed, ...spared, ...offered]))) {
        this.log(`removed the package ${sha256}`);
      }
    } catch (error) {
      this.log(`warn: removing packages that nobody needs: ${toCellError(error).message}`);
    }
  }

  statuses(): ServiceStatus[] {
    const { core, catalog, scaled } = this.supervisor;
    return catalog.all().flatMap((stored) => {
      const view = core.service(stored.name);
      if (view === undefined) return [];
      // The number that the load has led to is the one that was asked for.
      const target = scaled.rules.modeOf(stored) === "auto"
        ? core.scaling(stored.name, this.supervisor.now())!.target
        : 0;
      return [{ ...serviceStatus(stored, view), ...target > 0 && { replicas: target } }];
    });
  }

  instances(): InstanceStatus[] {
    const { core, workers, catalog } = this.supervisor;
    const now = this.supervisor.now();
    return core.instances().map((view) => ({
      ...instanceStatus(view, { load: workers.loadOf(view), uptimeMs: workers.uptimeMs(view, now) }),
      release: catalog.shownNumber(view.id.service, view.release),
    }));
  }
}
