import type {
  CallsByNode,
  InstanceLoad,
  LoadSample,
  Registration,
  Sampling,
  ScalingReport,
} from "../../service/agent_api/mod.ts";
import { Autoscaler, burstOf, type Decision, type Policy, TICK_MS } from "./core/mod.ts";
import { type CellError, logFailure, SECOND } from "../../base/mod.ts";
import { usageOf } from "../../service/inspect/mod.ts";
import type { Effect, ScalingView, SupervisorCore } from "../core/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import { adviceOf } from "./supervisor_instance_counts.ts";
import { NodeHeadroom } from "./node_headroom.ts";
import { effectivePolicy, type ScalingSettings } from "./effective_policy.ts";
import { memoryRefusal } from "./rule_checks.ts";
import { WorkerSamples } from "./worker_samples.ts";
import { reportOf } from "./scaling_report.ts";
import { NodeScope, type Scope } from "./scaling_scope.ts";

/** The parts of the supervisor that autoscaling uses. */
export interface ScalingHost {
  readonly core: SupervisorCore;
  readonly deployed: DeployedServices;
  readonly pages: { recall(service?: string): void };
  apply(effects: readonly Effect[]): void;
  now(): number;
}

/** The parts of the agent that autoscaling needs. */
export interface ScalingOptions {
  /** Returns the scope in which the cluster's services are scaled. */
  clusterScope(): Scope;
  /** Returns the number of events that are queued for a service on this node. */
  waitingEventsOf(service: string): number;
  readonly heartbeatMs: number;
  log(line: string): void;
}

/**
 * A worker that is older than this when it registers was started by a previous agent, so it does not count as fresh.
 */
const FRESH_MS = 10 * SECOND;

/** The `ScalingView` of a cluster-wide service that is not deployed on this node. */
const ABSENT: ScalingView = { target: 0, ceiling: Infinity, isChanging: false, isCrashLooping: false, serving: [] };

/** The autoscalers of this node, one for each service with a target, and their common timer. */
export class ScaledServices {
  readonly #node: Scope;
  readonly #autoscalers = new Map<string, { readonly scope: Scope; readonly autoscaler: Autoscaler }>();
  readonly #workers = new Map<string, WorkerSamples>();
  #headroom: NodeHeadroom | undefined;
  #timer: Timer | undefined;
  #isEnded = false;

  constructor(
    private readonly host: ScalingHost,
    private readonly options: ScalingOptions,
  ) {
    this.#node = new NodeScope(host.deployed);
  }

  /**
   * Starts and stops autoscalers to match the settings of `service`, or of all services. Call it when settings may have
   * changed.
   */
  review(service?: string): void {
    const all = () =>
      new Set([...this.#autoscalers.keys(), ...this.#node.names(), ...this.options.clusterScope().names()]);
    for (const name of service === undefined ? all() : [service]) this.#review(name);
    this.host.pages.recall(service);
    if (this.#autoscalers.size > 0) {
      this.#headroom ??= new NodeHeadroom();
      this.#timer ??= setInterval(() => this.#tickAll(), TICK_MS).unref();
    } else {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  end(): void {
    this.#isEnded = true;
    this.review();
  }

  /** Records a worker's registration, and returns which load samples it should send. */
  onRegistered({ service, pid, release, startedAt }: Registration): Sampling | undefined {
    const sampling = this.#samplingOf(service);
    const idleMemoryBytes = Date.now() - startedAt.getTime() < FRESH_MS ? usageOf(pid).memoryBytes : undefined;
    this.#workers.getOrInsert(service, new WorkerSamples()).register(pid, { sampling, release, idleMemoryBytes });
    return sampling;
  }

  /** Records a heartbeat. Returns "outdated" if the worker must register again to get new sampling settings. */
  onHeartbeat(service: string, pid: number, load: InstanceLoad): "known" | "outdated" {
    const workers = this.#workers.get(service);
    const meter = this.#autoscalers.get(service)?.autoscaler.meter;
    const sample = meter === undefined ? undefined : workers?.standIn(pid, load, this.options.heartbeatMs);
    if (sample !== undefined) meter!.report(String(pid), sample);
    return workers?.isOutdated(pid, this.#samplingOf(service)) === true ? "outdated" : "known";
  }

  onReport(service: string, pid: number, report: LoadSample): void {
    const sample = this.#workers.get(service)?.take(pid, report);
    if (sample !== undefined) this.#autoscalers.get(service)?.autoscaler.meter.report(String(pid), sample);
  }

  onCallers(service: string, callers: CallsByNode): void {
    this.#autoscalers.get(service)?.scope.onCalls?.(service, callers);
  }

  onExit(service: string, pid: number): void {
    this.#workers.get(service)?.forget(pid);
    if (this.#workers.get(service)?.isEmpty === true) this.#workers.delete(service);
  }

  /** Handles callers that wait for a service without instances. A burst of callers starts several instances at once. */
  onWaiting(service: string, waiting: number): void {
    const { scope, autoscaler } = this.#autoscalers.get(service) ?? {};
    const settings = scope?.settingsOf(service);
    const view = this.host.core.scaling(service, this.host.now());
    if (autoscaler === undefined || settings?.mode !== "auto" || view === undefined) return;
    if (view.serving.length > 0 || view.isCrashLooping) return;
    this.#headroom!.measure();
    const policy = effectivePolicy(settings, new Date());
    // A service of several nodes starts at most this node's share of the instances: the others have their own callers.
    let count = burstOf(waiting, policy);
    if (scope!.isAlone(service)) {
      const { room } = this.#headroomFor(service, view);
      const { members, extra } = scope!.positionOf(service, { target: view.target, room });
      const base = members[0]?.base ?? 0;
      const share = autoscaler.wake(waiting, policy, { base, extra, room }, this.host.now());
      scope!.publish?.(service, { record: undefined, extra: share - base });
      count = Math.min(count, share);
    }
    if (count <= view.target) return;
    this.host.apply(this.host.core.advise(service, { count, least: 0, latenciesMs: new Map() }, this.host.now()));
  }

  /** Whether the service is scaled cluster-wide, so that scaling in may stop its last instance on this node. */
  isScaledByCluster(service: string): boolean {
    return this.#autoscalers.has(service) && this.#scopeOf(service) !== this.#node;
  }

  /** The memory of a fresh instance of a service's newest release, if one runs. */
  idleMemoryBytes(service: string): number | undefined {
    return this.#workers.get(service)?.idleMemoryBytes(this.host.deployed.get(service)?.releases.at(-1)?.number);
  }

  /** The error that fails a deploy whose fresh instances exceed its memory target. */
  failureOf(service: string): CellError | undefined {
    return this.#scopeOf(service).isOnTrial(service) ? this.#memoryRefusal(service) : undefined;
  }

  /** Returns an error if fresh instances already exceed the memory target. The autoscaler ignores such a target. */
  #memoryRefusal(service: string): CellError | undefined {
    const rules = this.#scopeOf(service).settingsOf(service)?.rules;
    return rules === undefined ? undefined : memoryRefusal(rules, this.idleMemoryBytes(service));
  }

  /** Returns the scaling report of a service; undefined for an unknown service. */
  report(service: string, ownName: string): ScalingReport | undefined {
    const scope = this.#scopeOf(service);
    const settings = scope.settingsOf(service);
    if (settings === undefined) return undefined;
    const now = this.host.now();
    const { metricFailure } = this.#workers.get(service) ?? {};
    const refusal = this.#memoryRefusal(service);
    return reportOf({
      service,
      settings,
      isKept: !scope.isAlone(service),
      view: this.host.core.scaling(service, now) ?? ABSENT,
      explanation: this.#autoscalers.get(service)?.autoscaler.explain(),
      notes: [
        ...scope.notesOf?.(service) ?? [],
        ...metricFailure === undefined ? [] : [`${settings.rules.metric} is unknown: ${metricFailure}`],
        ...refusal === undefined ? [] : [`the memory target is ignored: ${refusal.message}`],
      ],
      nameOf: (node) => node === scope.self() ? ownName : scope.nameOf?.(node) ?? node,
      now,
    });
  }

  #review(service: string): void {
    const scope = this.#scopeOf(service);
    const isMeasured = !this.#isEnded && scope.isMeasured(service);
    const before = this.#autoscalers.get(service);
    if (before !== undefined && (!isMeasured || before.scope !== scope)) {
      this.#autoscalers.delete(service);
      before.scope.withdraw?.(service);
    }
    if (!isMeasured) return;
    if (!this.#autoscalers.has(service)) {
      this.#autoscalers.set(service, { scope, autoscaler: new Autoscaler(scope.self(), this.host.now()) });
    }
    scope.settle?.(service);
  }

  #tickAll(): void {
    this.#headroom!.measure();
    for (const [service, { scope, autoscaler }] of [...this.#autoscalers]) {
      logFailure(this.options.log, `error: scaling ${service}`, () => this.#tick(service, scope, autoscaler));
    }
  }

  #tick(service: string, scope: Scope, autoscaler: Autoscaler): void {
    const { core } = this.host;
    const now = this.host.now();
    const settings = scope.settingsOf(service);
    if (settings === undefined) return;
    const view = core.scaling(service, now) ?? ABSENT;
    const { serving, isChanging, isCrashLooping } = view;
    const headroom = this.#headroomFor(service, view);
    const { isBlocked, staysAwake, awaited = 0, ...position } = scope.positionOf(service, {
      target: view.target,
      room: headroom.room,
    });
    const whole = this.#policyOf(service, settings);
    const policy = whole.isFixed ? whole : { ...whole, min: Math.max(0, whole.min - awaited) };
    autoscaler.meter.waitingEvents = this.options.waitingEventsOf(service);
    const outcome = autoscaler.tick({
      policy,
      instances: serving.map(({ pid, release, isStale, upMs }) => (
        { key: String(pid), group: `${release}${isStale ? " stale" : ""}`, upMs }
      )),
      ...position,
      whyEnded: isBlocked || view.target >= view.ceiling ? "a node cannot run more instances" : undefined,
      ...headroom,
      ...isBlocked && { room: 0 },
      isChanging,
      isCrashLooping,
    }, now);
    scope.publish?.(service, outcome);
    if (settings.mode === "auto" && outcome.decision !== undefined) this.#tell(service, outcome.decision);
    const latenciesMs = new Map(serving.map(({ number, pid }) => [number, autoscaler.meter.latencyMsOf(String(pid))]));
    const { count, least } = adviceOf(outcome, settings, policy, scope !== this.#node);
    const awake = staysAwake ? 1 : 0;
    const advice = { count: Math.max(count, awake), least: Math.max(least, awake), latenciesMs };
    this.host.apply(core.advise(service, advice, now));
  }

  /**
   * Returns the current policy. A service with a fixed count has one too, so that `cell scale --why` can show its load.
   */
  #policyOf(service: string, settings: ScalingSettings): Policy {
    const policy = effectivePolicy(settings, new Date());
    if (settings.mode === "fixed") return { ...policy, isFixed: true, min: settings.replicas, max: settings.replicas };
    const { memory: _, ...targets } = policy.targets;
    return this.#memoryRefusal(service) === undefined ? policy : { ...policy, targets };
  }

  #headroomFor(service: string, { target, ceiling }: ScalingView): { weight: number; room: number } {
    const { weight, room } = this.#headroom!.headroomFor(
      this.#workers.get(service)?.usage ?? { cpu: 0, memory: 0, count: 0 },
    );
    return { weight, room: Math.max(0, Math.min(room, ceiling - target)) };
  }

  #samplingOf(service: string): Sampling | undefined {
    const rules = this.#autoscalers.get(service)?.scope.settingsOf(service)?.rules;
    return rules === undefined ? undefined : { metric: rules.metric ?? null };
  }

  #scopeOf(service: string): Scope {
    const cluster = this.options.clusterScope();
    return cluster.settingsOf(service) === undefined ? this.#node : cluster;
  }

  #tell(service: string, { from, to, reason }: Decision): void {
    this.options.log(`${service}: scaling from ${from} to ${to}: ${reason}`);
  }
}
