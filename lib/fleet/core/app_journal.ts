/**
 * The journal records which application a service belongs to, and the service's state before that application last
 * changed it. A service has two records: one for a pending deploy, and one for the last finished deploy. So a failed
 * deploy does not change the target of a rollback.
 *
 * A new deploy first closes any interrupted deploy. Its pending records then hold the state from just before its own
 * run, so a failure undoes only its own changes. If it continues the interrupted deploy, the records' `deploy` field
 * refers to the interrupted deploy, and a rollback undoes both.
 */
import { CellError, compareText, DAY, withPinnedNodes } from "../../base/mod.ts";
import type { AppMember } from "../../service/agent_api/mod.ts";
import { obeys } from "./fleet_membership.ts";
import type { FleetState } from "./fleet_state.ts";
import type { Sha256 } from "./placement.ts";
import type { AppRecord, Signed, Sizing } from "./record_types.ts";
import { lifeOf } from "./secret_changes.ts";
import { DEFAULT_SIZING } from "./service_record_edits.ts";
import { isSameBody } from "./signed_record.ts";
import { askedOf } from "./size_trial.ts";

/** A deploy continues an interrupted deploy only if the interrupted deploy's releases are at most this old. */
const CONTINUE_MS_MAX = 1 * DAY;

/** Reads the cluster's records of application deploys, and drafts new ones. The caller publishes the drafts. */
export class AppJournal {
  constructor(private readonly core: FleetState, private readonly sha256: Sha256) {}

  /** See `AppsApi.appMembers`. */
  members(): AppMember[] {
    const services = new Set(this.core.records.table.group("app", "").map(({ body }) => body.service));
    return [...services].sort(compareText).flatMap((service) => {
      const record = this.latest(service) ?? this.#record(service, false)?.body;
      if (record === undefined) return [];
      const { app, isPending, deploy, step, release, life } = this.#withContinued(record);
      const isKept = life === this.lifeOf(service) && this.#isKept(service);
      return [{ service, app, isKept, isPending, deploy, step, releaseBefore: release === 0 ? null : release }];
    });
  }

  /**
   * Returns a service's record of a pending application deploy, or else of the last finished one. Ignores records from
   * before a `cell rm`.
   */
  latest(service: string): AppRecord | undefined {
    return this.#recordsOf(service)[0];
  }

  /** The numbers of the releases that a failed deploy or a rollback of the service's application would bring back. */
  rollbackTargets(service: string): number[] {
    return this.#recordsOf(service).filter(({ release, isPending, deploy }) => release > 0 && (isPending || deploy > 0))
      .map(({ release }) => release);
  }

  /** Whether two services belong to one application. */
  areSiblings(one: string, other: string): boolean {
    const app = this.latest(one)?.app;
    return app !== undefined && app === this.latest(other)?.app;
  }

  /** See `AppsApi.beginAppStep`. */
  begin(app: string, step: number, services: readonly string[], nowMs: number): Signed[] {
    const interrupted = step > 0 ? [] : this.#pendingOf(app).filter((record) => this.#hasChanged(record));
    const deploy = this.#lastDeploy(app) + 1;
    const continued = interrupted.every((record) => this.#mayContinue(record, nowMs)) ? deploy : 0;
    const pending = new Map(interrupted.map(({ service, step }) => {
      return [service, { ...this.#snapshot(app, service), deploy: continued, step }];
    }));
    for (const service of services) {
      const earlier = pending.get(service) ?? this.#own(app, service);
      pending.set(service, { ...this.#snapshot(app, service), deploy: earlier?.isPending ? earlier.deploy : 0, step });
    }
    return [...interrupted.map((record) => this.#finished(record, deploy)), ...pending.values()]
      .map((record) => this.#draft(record));
  }

  /** See `AppsApi.finishAppDeploy`. */
  finish(app: string, services: readonly string[], nowMs: number): Signed[] {
    const pending = this.members().filter((one) => one.app === app && one.isPending).map(({ service }) => service);
    const deploy = Math.max(nowMs, this.#lastDeploy(app) + 1);
    const changed = this.#pendingOf(app).map((record) => this.#finished(record, deploy));
    const others = services.filter((service) => !pending.includes(service)).flatMap((service): AppRecord[] => {
      const record = this.#own(app, service);
      if (record === undefined) return [{ ...this.#snapshot(app, service), isPending: false, sizing: undefined }];
      return this.core.records.canTravel(this.#record(service, false)!) ? [] : [record];
    });
    return [...[...changed, ...others].map((record) => this.#draft(record)), ...this.cancel(app, pending)];
  }

  /** See `AppsApi.cancelAppDeploy`. */
  cancel(app: string, services: readonly string[]): Signed[] {
    return services.flatMap((service) => {
      const record = this.#record(service, true)?.body;
      return record?.app === app ? [this.#draft({ ...record, app: "", sizing: undefined })] : [];
    });
  }

  /** Returns the records of an application's unfinished deploy, one per service. See `#withContinued`. */
  #pendingOf(app: string): AppRecord[] {
    return this.members().filter((one) => one.app === app && one.isPending && one.isKept)
      .map(({ service }) => this.#withContinued(this.latest(service)!));
  }

  /**
   * If a pending record continues an interrupted deploy, returns it with the state from before the interrupted deploy.
   */
  #withContinued(record: AppRecord): AppRecord {
    if (!record.isPending) return record;
    const closed = this.#record(record.service, false)?.body;
    if (record.deploy === 0 || closed?.deploy !== record.deploy) return { ...record, deploy: 0 };
    return { ...record, deploy: 0, release: closed.release, sizing: closed.sizing ?? record.sizing };
  }

  #finished(record: AppRecord, deploy: number): AppRecord {
    // Save the previous settings only if the deploy changed them. Otherwise a rollback would undo a later `cell scale`.
    const { sizing } = this.#snapshot(record.app, record.service);
    // A service that has joined the application has lost its pins, which no rollback brings back.
    const before = record.sizing && { ...record.sizing, where: withPinnedNodes(record.sizing.where, []) };
    const isSame = isSameBody({ ...record, sizing: before }, { ...record, sizing });
    return { ...record, isPending: false, deploy, sizing: isSame ? undefined : record.sizing };
  }

  #hasChanged(record: AppRecord): boolean {
    const { release, sizing } = this.#snapshot(record.app, record.service);
    return !isSameBody(record, { ...record, release, sizing });
  }

  /**
   * Reports whether an interrupted deploy can be continued: not if the service has had other code since, or the deploy
   * is too old.
   */
  #mayContinue({ service, release }: AppRecord, nowMs: number): boolean {
    const since = Math.max(release, this.latest(service)!.release);
    const { releases } = this.core.plan(service)!;
    const newer = releases.filter(({ number }) => number > release);
    return newer.filter(({ number, again }) => number > since && again === 0).length <= 1 &&
      newer.every(({ createdAtMs }) => nowMs - createdAtMs <= CONTINUE_MS_MAX);
  }

  #lastDeploy(app: string): number {
    const members = this.members().filter((member) => member.app === app);
    return Math.max(0, ...members.map(({ service }) => this.#record(service, false)?.body.deploy ?? 0));
  }

  #recordsOf(service: string): AppRecord[] {
    return [true, false].flatMap((isPending) => this.#record(service, isPending)?.body ?? [])
      .filter(({ life }) => life === this.lifeOf(service));
  }

  /** As `latest`, for a record of this application. Throws ALREADY_EXISTS if the service belongs to another one. */
  #own(app: string, service: string): AppRecord | undefined {
    const record = this.latest(service);
    if (record === undefined || record.app === app) return record;
    if (!this.#isKept(service)) return undefined;
    throw new CellError(
      "ALREADY_EXISTS",
      `deploying ${app}: ${service} belongs to the application ${record.app}. ` +
        "Give yours another [cell] name, or write into the application's cell.toml: [app] prefix = true",
    );
  }

  /**
   * Returns a pending journal record with the service's current release and settings. Skips a release that is still
   * rolling out, because the next deploy replaces it.
   */
  #snapshot(app: string, service: string): AppRecord {
    const plan = this.core.plan(service);
    const isOnTrial = plan !== undefined && plan.releases.length > 1 && this.core.report(plan).service.isRollingOut;
    const release = plan?.releases[Number(isOnTrial)]?.number ?? 0;
    const size = (isOnTrial ? plan.before?.size : undefined) ?? plan?.size;
    const sizing = size && release > 0 ? { ...DEFAULT_SIZING, ...deployedSettings(askedOf(size)) } : undefined;
    const life = this.lifeOf(service);
    return { kind: "app", service, app, isPending: true, life, deploy: 0, step: 0, release, sizing };
  }

  /**
   * Returns the number that distinguishes this service from removed services of the same name (see `lifeOf`). For a
   * node's own service, returns the number that its first release will get.
   */
  lifeOf(service: string): number {
    const code = this.core.records.table.get("code", service)?.body;
    return code === undefined ? 0 : code.phase === "removed" ? code.generation : lifeOf(code);
  }

  #isKept(service: string): boolean {
    return this.core.plan(service)?.releases[0] !== undefined;
  }

  /**
   * Returns a journal record only if this node, or a node that may manage it, wrote the record. A rollback signs the
   * record's settings as this node's own, so other writers must not supply them.
   */
  #record(service: string, isPending: boolean): Signed<AppRecord> | undefined {
    const { records, self } = this.core;
    const record = records.table.get("app", this.#subjectOf({ service, isPending }));
    if (record === undefined || record.body.app === "") return undefined;
    return obeys(self, { id: record.writer, name: records.nameOf(record.writer) }) ? record : undefined;
  }

  #draft(record: AppRecord): Signed {
    return this.core.records.draft(this.#subjectOf(record), record);
  }

  #subjectOf({ service, isPending }: Pick<AppRecord, "service" | "isPending">): string {
    return `app-${this.sha256(`${service}/${isPending ? "pending" : "finished"}`).toHex().slice(0, 32)}`;
  }
}

/**
 * Returns the placement and scaling settings that a deploy can change. Omits the state of `cell move` and `cell
 * restart`.
 */
export function deployedSettings(sizing: Sizing): Partial<Sizing> {
  const { keep, spread, where, replaceAfterMs, isReplaceAfterSet, isStopped } = sizing;
  const { minReplicas, maxReplicas, idleMs, isFixed, policy } = sizing;
  const scaling = { minReplicas, maxReplicas, idleMs, isFixed, policy };
  return { keep, spread, where, replaceAfterMs, isReplaceAfterSet, isStopped, ...scaling };
}
