import { MS, SECOND } from "../../../base/mod.ts";
import { type Ending, type LocalState, NO_VERSION, type Order, type Release, type SupervisorPort } from "../mod.ts";

/** From an order to its package on the disk, from there to an instance that answers, and to one that is given up. */
const FETCH_MS = 50 * MS;
const START_MS = 300 * MS;
const CRASH_LOOP_MS = 3 * SECOND;

type Code = Pick<Release, "id" | "number" | "package" | "settings">;

/** A service on the disk of a node. */
interface Deployed {
  active: Code;
  candidate?: (Code & { readonly observeMs: number; readonly share?: number | undefined }) | undefined;
  /** The old species, which have no processes here. */
  beside?: readonly Code[];
  replicas: number;
  isStopped: boolean;
  readonly createdAtMs: number;
}

/** A process. */
export interface FakeInstance {
  readonly service: string;
  readonly code: Code;
  isUp: boolean;
  isStale: boolean;
}

/** The machine that a `FakeSupervisor` runs on. */
export interface FakeMachine {
  /** Runs `act` later, unless the machine crashes before. */
  after(delayMs: number, act: () => void): void;
  wallMs(): number;
  /** Whether a release crashes here. */
  isBroken(code: Code): boolean;
  /** Whether a release lacks the change of a secret. */
  isOutdated(service: string, release: Release): boolean;
  /** The host is about to change its disk. */
  beforeChange(): void;
  onOrder(order: Order): void;
  onStart(instance: FakeInstance): void;
  /** An instance is about to end by an order. */
  onEnd(instance: FakeInstance): void;
  requestReconcile(service: string): void;
}

/** A supervisor in a few lines: new instances come up before old ones go, and a candidate is observed. */
export class FakeSupervisor implements SupervisorPort {
  readonly deployed = new Map<string, Deployed>();
  /** Services with files in `data/`. */
  readonly data = new Set<string>();
  isDiskFull = false;
  instances: FakeInstance[] = [];
  heldBack = new Set<string>();
  /** The node's own services that are being taken over. */
  readonly takeovers = new Map<string, Deployed>();
  readonly #failures = new Map<string, string>();
  readonly #observed = new Set<string>();

  constructor(private readonly machine: FakeMachine) {}

  /** The power has gone and come back. */
  boot(): void {
    this.instances = [];
    this.#failures.clear();
    this.#observed.clear();
    const isKept = ({ active, candidate }: Deployed) => active.id !== NO_VERSION || candidate !== undefined;
    this.heldBack = new Set([...this.deployed].filter(([, deployed]) => isKept(deployed)).map(([name]) => name));
    for (const service of this.deployed.keys()) this.#reconcile(service);
  }

  deployByHand(service: string, sha256: string): void {
    const active = { id: NO_VERSION, number: 0, package: sha256, settings: undefined };
    this.deployed.set(service, { active, replicas: 1, isStopped: false, createdAtMs: this.machine.wallMs() });
    this.#reconcile(service);
  }

  view(service: string): LocalState | undefined {
    const deployed = this.deployed.get(service);
    if (deployed === undefined) return undefined;
    const { active, candidate, replicas, isStopped, createdAtMs } = deployed;
    const own = this.instances.filter((instance) => instance.service === service);
    const up = own.filter(({ code, isUp }) => isUp && code.id === active.id).length;
    const isHeldBack = this.heldBack.has(service);
    const isUp = !isHeldBack && candidate === undefined && up >= (isStopped ? 0 : replicas);
    const isSettled = isUp && own.length === up && !own.some(({ isStale }) => isStale);
    const reason = this.#failures.get(service);
    const failure = reason === undefined ? undefined : { reason, isOfNode: false };
    const facts = { replicas, up, isUp, isSettled, isStopped, isHeldBack, failure, createdAtMs };
    return {
      ...facts,
      active: active.id,
      number: active.number,
      candidate: candidate?.id,
      canGoBack: this.takeovers.has(service),
      hasData: this.data.has(service),
      isRole: false,
    };
  }

  names(): string[] {
    return [...this.deployed.keys(), ...this.data];
  }

  /** A service writes a file, and the agent notices. */
  write(service: string): void {
    this.data.add(service);
    this.machine.requestReconcile(service);
  }

  hasData(service: string): boolean {
    return this.data.has(service);
  }

  carryOut(service: string, order: Order, done: (trouble: string | undefined) => void): void {
    this.machine.onOrder(order);
    this.machine.after(FETCH_MS, () => {
      const { release, replicas, isStopped, observeMs } = order;
      const before = this.deployed.get(service);
      const isThere = [before?.active.id, before?.candidate?.id].includes(release.id) && !this.heldBack.has(service);
      if (!isThere && this.machine.isOutdated(service, release)) return done("its secrets are outdated");
      if (this.isDiskFull && before?.active.id !== release.id) return done("the disk is full");
      this.machine.beforeChange();
      if (before?.active.id === NO_VERSION && !this.takeovers.has(service)) this.takeovers.set(service, { ...before });
      const isTried = before !== undefined && before.active.id !== release.id && !before.isStopped && !isStopped &&
        !this.heldBack.has(service);
      const candidate = before?.candidate?.id === release.id
        ? before.candidate
        : { ...release, observeMs, share: order.canary?.share };
      const code = isTried
        ? { active: before.active, candidate, beside: before.beside ?? [] }
        : { active: release, beside: order.beside };
      this.deployed.set(service, {
        ...code,
        replicas,
        isStopped,
        createdAtMs: before?.createdAtMs ?? this.machine.wallMs(),
      });
      this.#failures.delete(service);
      for (const instance of this.instances) instance.isStale ||= order.isRestart && instance.service === service;
      this.resume(service);
      done(undefined);
    });
  }

  remove(service: string, ending: Ending, done: (trouble: string | undefined) => void): void {
    this.machine.after(FETCH_MS, () => {
      this.machine.beforeChange();
      const deployed = this.deployed.get(service);
      const isByHand = deployed?.active.id === NO_VERSION;
      const byHand = this.takeovers.get(service) ?? (isByHand ? deployed : undefined);
      if (byHand === undefined || ending === "moved" || (ending === "removed" && !isByHand)) {
        this.deployed.delete(service);
      } else this.deployed.set(service, { ...byHand, candidate: undefined });
      this.endTakeover(service);
      this.resume(service);
      done(undefined);
    });
  }

  endTakeover(service: string): void {
    this.takeovers.delete(service);
  }

  resume(service: string): void {
    this.heldBack.delete(service);
    this.#reconcile(service);
  }

  #reconcile(service: string): void {
    if (this.heldBack.has(service)) return;
    const { active, candidate, replicas = 0, isStopped = true } = this.deployed.get(service) ?? {};
    const own = () => this.instances.filter((instance) => instance.service === service);
    const staying = new Set<FakeInstance>();
    for (const code of isStopped ? [] : [active!, ...candidate === undefined ? [] : [candidate]]) {
      const count = code === candidate ? Math.max(replicas, 1) : replicas;
      const fresh = own().filter((instance) => instance.code.id === code.id && !instance.isStale).slice(0, count);
      while (fresh.length < count) fresh.push(this.#start(service, code));
      for (const instance of fresh) staying.add(instance);
    }
    const areUp = [...staying].every(({ isUp }) => isUp);
    for (const instance of own()) if (!staying.has(instance) && (areUp || !instance.isUp)) this.#end(instance);
    const isTried = [...staying].every(({ code, isUp }) => isUp || code.id !== candidate?.id);
    if (isTried && candidate !== undefined) this.#observe(service, candidate);
    this.machine.requestReconcile(service);
  }

  #start(service: string, code: Code): FakeInstance {
    const instance = { service, code, isUp: false, isStale: false };
    this.instances.push(instance);
    this.machine.onStart(instance);
    const serve = (): void => {
      instance.isUp = true;
      this.#reconcile(service);
    };
    const crash = (): void => {
      if (!this.instances.includes(instance)) return;
      if (!this.machine.isBroken(code)) {
        this.#failures.delete(service);
        return serve();
      }
      const deployed = this.deployed.get(service)!;
      const stale = this.instances.filter((one) => one.service === service && one.isStale && one.isUp);
      // A restart fails with its first fresh instance, and the old ones stay.
      for (const old of stale) old.isStale = false;
      // As in the supervisor, the failure of the active release does not count while another one is tried.
      if ((deployed.candidate ?? deployed.active).id === code.id) {
        this.#failures.set(service, `${service}@1 failed to start`);
      }
      if (deployed.candidate?.id === code.id) deployed.candidate = undefined;
      else this.machine.after(CRASH_LOOP_MS, crash);
      this.#reconcile(service);
    };
    const isCandidate = this.deployed.get(service)!.candidate?.id === code.id;
    if (this.machine.isBroken(code)) this.machine.after(isCandidate ? START_MS : CRASH_LOOP_MS, crash);
    else this.machine.after(START_MS, serve);
    return instance;
  }

  #end(instance: FakeInstance): void {
    this.machine.onEnd(instance);
    this.instances = this.instances.filter((other) => other !== instance);
  }

  #observe(service: string, candidate: NonNullable<Deployed["candidate"]>): void {
    if (this.#observed.has(candidate.id)) return;
    this.#observed.add(candidate.id);
    this.machine.after(candidate.observeMs, () => {
      this.#observed.delete(candidate.id);
      const deployed = this.deployed.get(service);
      if (deployed?.candidate !== candidate) return this.#reconcile(service);
      this.machine.beforeChange();
      deployed.active = candidate;
      deployed.candidate = undefined;
      this.#reconcile(service);
    });
  }
}
