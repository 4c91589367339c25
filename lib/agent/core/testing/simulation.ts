import { SECOND } from "../../../base/mod.ts";
import { Random, Timeline } from "../../../base/sim/mod.ts";
import type { Effect, ExitStatus, InstanceId } from "../effect.ts";
import type { ReleaseSpec, ServiceSpec } from "../service_spec.ts";
import { SupervisorCore } from "../supervisor_core.ts";
import { FakeProcess, LATE_MS_MAX, type Listener, type World } from "./fake_process.ts";

/** Few, so that runs reach it. */
const STARTING_MAX = 3;
const SERVICES = ["ant", "bee", "cat"];
/** From a demand to an instance or the reason why there is none: back-off, a place at the gate, a start, and a kill. */
const DEMAND_MS_MAX = 200 * SECOND;
/** From the last disturbance to what was asked for: five failed starts that each take their whole time, one after another. */
const SETTLE_MS_MAX = 600 * SECOND;
/** Ticks that any number of processes here can ask for in a second, on average. */
const TICKS_PER_SECOND_MAX = 40;

/** How a run goes. */
export interface Course {
  /** Whether processes and agent fail. Without failures, no change may make fewer instances answer than are wanted. */
  readonly isDisturbed: boolean;
  readonly disturbedMs: number;
}

/**
 * A machine in virtual time: services whose specs change, processes that fail in every way, an agent that is suspended
 * and killed, callers that wait. Checks after every step what has to hold always, and at the end that everything is as it
 * was asked for. Throws at the first thing that is not.
 */
export class Simulation implements World, Listener {
  readonly time = new Timeline();
  readonly chance: Random;
  isDisturbed: boolean;
  readonly #processes = new Map<number, FakeProcess>();
  /** What an agent finds when it starts: changes are written here first. */
  readonly #store = new Map<string, ServiceSpec>();
  readonly #broken = new Set<number>();
  readonly #erring = new Set<number>();
  readonly #busy = new Set<string>();
  /** Services that need something that only one process can have, and that process. */
  readonly #exclusive = new Map<string, FakeProcess | undefined>();
  readonly #aborted = new Set<number>();
  readonly #wereActive = new Set<number>();
  readonly #demands = new Map<string, number>();
  readonly #answering = new Map<string, number>();
  #core!: SupervisorCore;
  /** Counts agents; 0 while none runs. */
  #agent = 0;
  #agentsSoFar = 0;
  #suspendedUntil = 0;
  #isClosed = false;
  #pids = 100;
  #releases = 0;
  #ticks = 0;
  readonly #queue: Effect[] = [];
  #isApplying = false;
  readonly #trace: string[] = [];

  constructor(seed: number, private readonly course: Course) {
    this.chance = new Random(seed);
    this.isDisturbed = course.isDisturbed;
    for (const service of SERVICES) if (this.chance.withProbability(0.3)) this.#exclusive.set(service, undefined);
  }

  /** What happened last, for whoever reads a failure. */
  get trace(): string {
    return this.#trace.slice(-80).join("\n");
  }

  run(): void {
    this.#startAgent();
    this.#planChange();
    while (this.time.now < this.course.disturbedMs) this.#step();
    this.isDisturbed = false;
    if (this.#agent === 0) this.#startAgent();
    this.#note("calm");
    let hasOpened = false;
    // A suspension lasts to its end, because the messages for the agent wait until then.
    this.time.after(Math.max(0, this.#suspendedUntil - this.time.now) + LATE_MS_MAX, () => (hasOpened = true));
    // An instance that is restarted before it has opened its resource would prove that two can run together.
    while (!hasOpened || this.#processes.values().some(({ opensLate }) => opensLate)) this.#step();
    for (const name of this.#store.keys()) this.#apply(this.#core.restart(name, this.time.now));
    const faultsEndAt = this.time.now;
    while (this.#unsettled() !== undefined) {
      if (this.time.now - faultsEndAt > SETTLE_MS_MAX) throw new Error(`not settled: ${this.#unsettled()}`);
      this.#step();
    }
    const ticksMax = 200 + (this.time.now / SECOND) * TICKS_PER_SECOND_MAX;
    if (this.#ticks > ticksMax) throw new Error(`${this.#ticks} ticks in ${this.time.now} ms`);
    this.#end();
  }

  isBroken(release: number): boolean {
    return this.#broken.has(release);
  }

  isErring(release: number): boolean {
    return this.#erring.has(release);
  }

  isBusy(service: string): boolean {
    return this.#busy.has(service);
  }

  take(process: FakeProcess): FakeProcess | undefined {
    const { service } = process.id;
    if (!this.#exclusive.has(service)) return undefined;
    const owner = this.#exclusive.get(service);
    if (owner?.isAlive === true && owner !== process) return owner;
    this.#exclusive.set(service, process);
    return undefined;
  }

  onHeld(process: FakeProcess): void {
    this.#tellAgent(() => {
      if (!process.isAlive) return;
      this.#meet(process);
      this.#apply(this.#core.onHeld(process.id, process.pid, this.time.now));
    });
  }

  onServing(process: FakeProcess): void {
    this.#tellAgent(() => this.#register(process));
  }

  onBeat(process: FakeProcess): void {
    const load = process.load();
    this.#tellAgent(() => {
      if (!process.isAlive) return;
      const effects = this.#core.onHeartbeat(process.id, process.pid, load, this.time.now);
      if (effects === "unknown") this.#register(process);
      else this.#apply(effects);
    });
  }

  onEnd(process: FakeProcess, status: ExitStatus): void {
    this.#note(`${text(process.id)} pid ${process.pid} ends: ${status.code ?? status.signal}`);
    this.#processes.delete(process.pid);
    this.#tellAgent(() => this.#apply(this.#core.onExit(process.id, process.pid, status, this.time.now)));
  }

  /** The next thing that happens, and whether everything still holds after it. */
  #step(): void {
    const isRunning = this.#agent !== 0;
    const tickAt = isRunning ? Math.max(this.#core.nextTickAt(), this.#suspendedUntil) : Infinity;
    if (tickAt <= this.time.nextAt) {
      this.time.now = Math.max(this.time.now, tickAt);
      this.#ticks++;
      this.#apply(this.#core.tick(this.time.now));
      if (this.#core.nextTickAt() <= this.time.now) throw new Error("a tick asks for another one at once");
    } else if (this.time.nextAt < Infinity) this.time.step();
    else throw new Error("nothing will ever happen again");
    this.#check();
  }

  #check(): void {
    if (this.#agent === 0) return;
    const starting = [...this.#processes.values()].filter((process) =>
      process.agent === this.#agent && !process.isKnown && !process.isEnding && !process.wasHeld
    );
    // One of every service that somebody waits for starts in any case.
    if (starting.length > STARTING_MAX + SERVICES.length) throw new Error(`${starting.length} processes are starting`);
    this.#checkDemands();
    if (!this.course.isDisturbed) this.#checkAnswering();
  }

  #checkDemands(): void {
    for (const [service, since] of this.#demands) {
      const spec = this.#store.get(service);
      const isOver = this.#core.isUp(service) || this.#core.service(service)?.failure !== undefined;
      if (isOver || spec === undefined || spec.stopped) this.#demands.delete(service);
      else if (this.time.now - since > DEMAND_MS_MAX) throw new Error(`nobody tells those who wait for ${service}`);
    }
  }

  /** Where nothing fails, the number that answers falls only to what is wanted. */
  #checkAnswering(): void {
    for (const service of SERVICES) {
      const spec = this.#store.get(service);
      const before = this.#answering.get(service) ?? 0;
      const processes = [...this.#processes.values()].filter(({ id }) => id.service === service);
      const now = processes.filter(({ answers, release }) => answers && this.#wereActive.has(release)).length;
      this.#answering.set(service, now);
      if (spec === undefined || spec.stopped || now >= before) continue;
      // Those that need what the one has begin after its end.
      if (spec.swap === "after" || this.#exclusive.has(service)) continue;
      const target = this.#target(spec);
      if (now < target) throw new Error(`${now} instances of ${service} answer, before it were ${before} of ${target}`);
    }
  }

  #target(spec: ServiceSpec): number {
    return this.#core.service(spec.name)!.wanted / spec.releases.filter(({ role }) => role === "active").length;
  }

  #startAgent(): void {
    this.#agent = ++this.#agentsSoFar;
    this.#note(`agent ${this.#agent} starts`);
    this.#demands.clear();
    // What an agent has decided and not recorded, the next one decides anew.
    for (const { releases } of this.#store.values()) for (const { number } of releases) this.#aborted.delete(number);
    this.#core = new SupervisorCore({ startingMax: STARTING_MAX }, this.chance.next);
    for (const process of this.#processes.values()) {
      if (process.drainedBy === undefined) this.#adopt(process);
      else this.time.after(12 * SECOND, () => process.kill());
    }
    for (const spec of this.#store.values()) this.#apply(this.#core.setSpec(spec, this.time.now));
  }

  #adopt({ id, pid, release }: FakeProcess): void {
    this.#note(`adopts ${text(id)} pid ${pid}`);
    this.#apply(this.#core.adopt({ id, pid, release, species: "s" }, this.time.now));
  }

  #register(process: FakeProcess): void {
    if (!process.isAlive) return;
    process.isKnown = true;
    this.#meet(process);
    this.#apply(this.#core.onRegistered(process.id, process.pid, "s", this.time.now));
  }

  /** A process speaks to an agent that may not know it. */
  #meet(process: FakeProcess): void {
    const { id, pid, agent, drainedBy } = process;
    const isOurs = this.#core.instances().some((view) => view.pid === pid && text(view.id) === text(id));
    if (!isOurs && agent !== this.#agent && drainedBy === undefined) this.#adopt(process);
  }

  /** Reaches the agent when it runs and is not suspended: a dead one never hears it. */
  #tellAgent(input: () => void): void {
    const agent = this.#agent;
    if (agent === 0) return;
    const deliver = () => {
      if (this.#agent !== agent) return;
      if (this.time.now < this.#suspendedUntil) this.time.after(this.#suspendedUntil - this.time.now, deliver);
      else input();
    };
    deliver();
  }

  /** Something that the agent itself does later, if it is still the same. */
  #later(delayMs: number, input: () => void): void {
    const agent = this.#agent;
    this.time.after(delayMs, () => agent === this.#agent && this.#tellAgent(input));
  }

  /** One queue: what an effect leads to comes after the effects before it. */
  #apply(effects: readonly Effect[]): void {
    this.#queue.push(...effects);
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let effect = this.#queue.shift(); effect !== undefined; effect = this.#queue.shift()) {
      this.#perform(effect);
      if (effect.kind === "drain") this.#checkDrain(effect.id);
    }
    this.#isApplying = false;
  }

  #perform(effect: Effect): void {
    if (effect.kind === "event") return this.#note(`${effect.service}@${effect.number ?? ""} ${effect.message}`);
    const about = "id" in effect ? text(effect.id) : effect.service;
    const detail = "release" in effect ? ` release ${effect.release}` : "";
    this.#note(`effect ${effect.kind} ${about}${detail}${"isHeld" in effect && effect.isHeld ? " held" : ""}`);
    switch (effect.kind) {
      case "spawn":
        return this.#spawn(effect.id, effect.release, effect.isHeld);
      case "proceed":
        return this.#proceed(effect.id);
      case "remember":
        return void this.#store.set(effect.service, { ...this.#store.get(effect.service)!, swap: effect.swap });
      case "limit":
        return this.#limit(effect.service, effect.replicas);
      case "undone":
        if (!this.course.isDisturbed) throw new Error(`a restart of ${effect.service} is undone for nothing`);
        return;
      case "drain":
        return this.#live(effect.id)?.drain(this.#agent);
      case "kill":
        return this.#kill(effect.id, effect.reason);
      case "ping":
        return this.#ping(effect.id);
      case "promote":
      case "abort":
        return this.#settleCandidate(effect.kind, effect.service, effect.release);
    }
  }

  #spawn(id: InstanceId, release: number, isHeld: boolean): void {
    const spec = this.#store.get(id.service);
    if (this.#isClosed) throw new Error(`${text(id)} is started after drainAll`);
    if (this.#aborted.has(release)) throw new Error(`${text(id)} is started with the aborted release ${release}`);
    const role = spec?.releases.find(({ number }) => number === release)?.role;
    if (role === undefined) throw new Error(`${text(id)}: no release ${release}`);
    if (spec!.stopped && role === "active") throw new Error(`${text(id)} is started, but the service was stopped`);
    if (this.#live(id) !== undefined) throw new Error(`${text(id)} is started, but a process of it lives`);
    if (this.isDisturbed && this.chance.withProbability(0.05)) {
      const fail = () => this.#apply(this.#core.onSpawnFailed(id, "no memory", this.time.now));
      return this.#later(this.chance.integer(0, 10), fail);
    }
    const process = new FakeProcess(id, ++this.#pids, release, this.#agent, isHeld, this, this);
    this.#processes.set(process.pid, process);
    if (!isHeld) this.#checkAlone(process);
    this.#apply(this.#core.onSpawned(id, process.pid, this.time.now));
  }

  #proceed(id: InstanceId): void {
    const process = this.#live(id);
    process?.proceed();
    if (process !== undefined) this.#checkAlone(process);
  }

  /** Where releases cannot run beside each other, one begins when the other has ended. */
  #checkAlone({ id, release }: FakeProcess): void {
    const spec = this.#store.get(id.service);
    if (spec?.swap !== "after" || this.course.isDisturbed) return;
    const find = (wanted: number) => spec.releases.find(({ number }) => number === wanted);
    const areActive = (...numbers: number[]) => numbers.every((number) => find(number)?.role === "active");
    const other = [...this.#processes.values()].find((process) =>
      process.id.service === id.service && process.release !== release && process.isRunning &&
      !areActive(process.release, release) && find(release)?.beside.includes(process.release) !== true &&
      find(process.release)?.beside.includes(release) !== true
    );
    if (other !== undefined) throw new Error(`${text(id)} begins beside ${text(other.id)} of another release`);
  }

  #kill(id: InstanceId, reason: string): void {
    const process = this.#live(id);
    if (process?.answers === true) throw new Error(`${text(id)} serves and is killed: ${reason}`);
    process?.kill();
  }

  /** The process that has an instance's name: one that drains under an agent of before has given it up. */
  #live(id: InstanceId): FakeProcess | undefined {
    return [...this.#processes.values()].find((process) =>
      text(process.id) === text(id) && (process.drainedBy === undefined || process.drainedBy === this.#agent)
    );
  }

  #ping(id: InstanceId): void {
    const process = this.#live(id);
    const isAnswered = process?.state === "serving";
    const delayMs = isAnswered ? 1 : this.chance.pick([1, 3 * SECOND, 20 * SECOND]);
    const answer = () => {
      const { now } = this.time;
      if (this.#live(id) !== process) return;
      this.#apply(isAnswered ? this.#core.onPingAnswered(id, process.counts, now) : this.#core.onPingFailed(id, now));
    };
    this.#later(delayMs, answer);
  }

  /** Only what not all instances can have makes them fewer. */
  #limit(service: string, replicas: number): void {
    const spec = this.#store.get(service);
    if (!this.#exclusive.has(service)) throw new Error(`${service} is limited to ${replicas} for nothing`);
    if (replicas < 1) throw new Error(`${service} is limited to ${replicas}`);
    if (spec === undefined || spec.replicas <= replicas) return;
    this.#write({ ...spec, replicas, minReplicas: Math.min(spec.minReplicas, replicas) });
  }

  /** Durable first, sometimes only at the second try. */
  #settleCandidate(kind: "promote" | "abort", service: string, release: number): void {
    const settle = () => {
      const spec = this.#store.get(service);
      const candidate = spec?.releases.find(({ number, role }) => number === release && role === "candidate");
      if (spec === undefined || candidate === undefined) return;
      const kept = spec.releases.filter((each) =>
        each !== candidate && (kind === "abort" || candidate.beside.includes(each.number))
      );
      const active: ReleaseSpec = { ...candidate, role: "active" };
      if (kind === "abort") this.#write({ ...spec, releases: kept });
      else this.#write({ ...spec, stopped: false, releases: [...kept, active] });
    };
    if (kind === "abort") this.#aborted.add(release);
    if (kind === "abort" && !this.course.isDisturbed) throw new Error(`release ${release} is aborted for nothing`);
    if (!this.isDisturbed || this.chance.withProbability(0.9)) return settle();
    this.#later(5 * SECOND, settle);
  }

  #write(spec: ServiceSpec): void {
    this.#store.set(spec.name, spec);
    for (const { number, role } of spec.releases) if (role === "active") this.#wereActive.add(number);
    if (this.#agent !== 0) this.#apply(this.#core.setSpec(spec, this.time.now));
  }

  /** Whoever is drained must be one too many. */
  #checkDrain(id: InstanceId): void {
    const spec = this.#store.get(id.service);
    const drained = this.#live(id);
    if (this.#isClosed || spec === undefined || spec.stopped || drained === undefined) return;
    const release = spec.releases.find(({ number }) => number === drained.release);
    if (release === undefined || this.#aborted.has(release.number)) return;
    const staying = this.#core.instances().filter((view) =>
      view.id.service === id.service && view.release === release.number && view.state !== "draining"
    );
    const target = this.#target(spec);
    const wanted = release.role === "active" ? target : Math.max(1, target);
    const hasSuccessor = spec.swap === "after" &&
      [...this.#processes.values()].some((other) => other.id.service === id.service && other.wasHeld);
    if (staying.length >= wanted || hasSuccessor) return;
    throw new Error(`${text(id)} is drained, ${staying.length} of ${wanted} are left`);
  }

  #planChange(): void {
    this.time.after(this.chance.integer(1, 5_000), () => {
      if (this.time.now >= this.course.disturbedMs) return;
      if (this.time.now >= this.#suspendedUntil) this.#change();
      this.#planChange();
    });
  }

  #change(): void {
    const { chance } = this;
    if (this.#agent === 0) return;
    const name = chance.pick(SERVICES);
    const spec = this.#store.get(name);
    if (this.course.isDisturbed && chance.withProbability(0.1)) {
      return chance.withProbability(0.5) ? this.#suspend() : this.#killAgent();
    }
    if (chance.withProbability(0.2)) {
      if (!this.#busy.delete(name)) this.#busy.add(name);
    }
    if (spec === undefined) return this.#deploy(name);
    const replicas = chance.integer(0, this.#replicasMax(name));
    switch (chance.integer(0, 8)) {
      case 0:
        return this.#write({ ...spec, replicas, minReplicas: chance.integer(0, replicas) });
      case 1:
        return this.#stop(spec, chance.withProbability(0.5));
      case 2:
      case 3:
        return this.#addCandidate(spec);
      case 4:
        return this.#remove(spec);
      case 5:
        this.#note(`restart ${name}`);
        return this.#apply(this.#core.restart(name, this.time.now));
      default:
        this.#note(`demand ${name}`);
        if (!this.#demands.has(name)) this.#demands.set(name, this.time.now);
        return this.#apply(this.#core.demand(name, this.time.now));
    }
  }

  /** A candidate that is stopped with its service has nothing to prove; one that came after the stop is tried alone. */
  #stop(spec: ServiceSpec, stopped: boolean): void {
    const candidate = spec.releases.find(({ role }) => role === "candidate");
    if (candidate === undefined) return this.#write({ ...spec, stopped });
    if (!stopped || this.#aborted.has(candidate.number)) return;
    const kept = spec.releases.filter(({ number }) => candidate.beside.includes(number));
    this.#write({ ...spec, stopped, releases: [...kept, { ...candidate, role: "active" }] });
  }

  #deploy(name: string): void {
    const replicas = this.chance.integer(0, this.#replicasMax(name));
    const release = { ...this.#newRelease(), role: "active" as const };
    this.#note(`deploy ${name} ${release.number} x ${replicas}`);
    const idleMs = this.chance.integer(5, 60) * SECOND;
    this.#write({
      name,
      replicas,
      minReplicas: this.chance.integer(0, replicas),
      idleMs,
      stopped: false,
      swap: this.chance.withProbability(0.2) ? "after" : "auto",
      releases: [release],
    });
  }

  #addCandidate(spec: ServiceSpec): void {
    const kept = spec.releases.filter(({ role }) => role === "active").slice(-2);
    // What only one process can have is not for two releases.
    const share = this.#exclusive.has(spec.name) ? 0 : this.chance.pick([0, 0, 0.5, 1]);
    const beside = kept.map(({ number }) => number).filter(() => this.chance.withProbability(share));
    const release = { ...this.#newRelease(), beside };
    this.#note(`candidate ${spec.name} ${release.number}, beside ${beside.join(" and ") || "none"}`);
    this.#write({ ...spec, releases: [...kept, release] });
  }

  /** Where nothing fails, nobody asks for two of what there can be one of. */
  #replicasMax(service: string): number {
    return this.#exclusive.has(service) && !this.course.isDisturbed ? 1 : 5;
  }

  #newRelease(): ReleaseSpec {
    const number = ++this.#releases;
    if (this.course.isDisturbed && this.chance.withProbability(0.15)) this.#broken.add(number);
    if (this.course.isDisturbed && this.chance.withProbability(0.15)) this.#erring.add(number);
    const observeMs = this.chance.pick([0, 2_000, 10_000]);
    return { number, role: "candidate", beside: [], observeMs };
  }

  /** Removes one of several releases, or everything. */
  #remove(spec: ServiceSpec): void {
    const active = spec.releases.filter(({ role }) => role === "active");
    if (active.length > 1) {
      return this.#write({
        ...spec,
        releases: spec.releases.filter((each) => each !== active[0]),
      });
    }
    if (this.chance.withProbability(0.5)) return;
    this.#note(`remove ${spec.name}`);
    this.#store.delete(spec.name);
    this.#apply(this.#core.removeService(spec.name, this.time.now));
  }

  #suspend(): void {
    const ms = this.chance.integer(1, 60) * SECOND;
    this.#note(`suspended for ${ms} ms`);
    this.#suspendedUntil = this.time.now + ms;
    for (const service of this.#demands.keys()) this.#demands.set(service, this.#suspendedUntil);
  }

  #killAgent(): void {
    this.#note("agent killed");
    this.#agent = 0;
    this.time.after(this.chance.integer(1, 20_000), () => this.#agent === 0 && this.#startAgent());
  }

  /** What is not as it was asked for. */
  #unsettled(): string | undefined {
    const views = this.#core.instances();
    if (views.length !== this.#processes.size) {
      const looping = views.filter(({ state }) => state === "crash-looping").length;
      if (views.length - looping !== this.#processes.size) {
        const slots = views.map(({ id, pid, state, reason }) => `${text(id)} ${pid} ${state} (${reason})`);
        return `processes ${[...this.#processes.keys()]}, slots ${slots.join(", ")}`;
      }
    }
    for (const service of SERVICES) {
      const spec = this.#store.get(service);
      const own = views.filter(({ id }) => id.service === service);
      const active = spec === undefined || spec.stopped ? [] : spec.releases;
      if (spec?.releases.some(({ role }) => role === "candidate")) return `${service} has a candidate`;
      if (own.some(({ release }) => !active.some(({ number }) => number === release))) {
        return `${service}: a release left`;
      }
      for (const { number } of active) {
        const mine = own.filter(({ release }) => release === number);
        const target = this.#target(spec!);
        if (target > Math.max(1, spec!.replicas)) return `${service}: ${target} wanted`;
        if (target < Math.min(spec!.minReplicas, spec!.replicas)) return `${service}: only ${target} wanted`;
        const isBroken = this.#broken.has(number);
        const settled = mine.filter(({ state }) => state === (isBroken ? "crash-looping" : "up"));
        if (settled.length !== target || mine.length !== target) {
          return `${service} release ${number}: ${
            mine.map(({ state, reason }) => `${state} (${reason})`)
          } of ${target}`;
        }
      }
    }
    return undefined;
  }

  /** At last everything goes. */
  #end(): void {
    this.#note("drainAll");
    this.#isClosed = true;
    this.#apply(this.#core.drainAll(this.time.now));
    const endsAt = this.time.now + 60 * SECOND;
    while (this.#processes.size > 0) {
      if (this.time.now > endsAt) throw new Error(`${this.#processes.size} processes are left after drainAll`);
      this.#step();
    }
    if (this.#core.nextTickAt() !== Infinity) throw new Error("nothing is left, but a tick is asked for");
  }

  #note(what: string): void {
    this.#trace.push(`${(this.time.now / SECOND).toFixed(3)} ${what}`);
    if (this.#trace.length > 2_000) this.#trace.splice(0, 1_000);
  }
}

function text({ service, number }: InstanceId): string {
  return `${service}@${number}`;
}
