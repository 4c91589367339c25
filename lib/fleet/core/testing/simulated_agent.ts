import type { KeepRequest, KeptService } from "../../../service/agent_api/mod.ts";
import { assert, machineLabels, MS, SECOND, SPECIES_CONDITION, tolerating } from "../../../base/mod.ts";
import { type Effect, isLive } from "../../../cluster/gossip/membership/mod.ts";
import type { SimulatedNode } from "../../../cluster/gossip/membership/testing/simulated_cluster.ts";
import { assertParallel } from "../../species_checks.ts";
import { sha256OfText } from "../../sha256_of_text.ts";
import {
  type Change,
  type CopyHint,
  FleetCore,
  type FleetCoreOptions,
  type FleetMember,
  type ListedName,
  type NodeSpec,
  type SecretChange,
  SecretEdits,
  ServiceChanges,
  serviceOf,
  type Signed,
  type Sizing,
  type StoredEntry,
} from "../mod.ts";
import { FakeSupervisor } from "./fake_supervisor.ts";
import type { SimulatedFleet } from "./simulated_fleet.ts";

/** As the agent's file: records from others are durable after this time. */
const WRITE_AFTER_MS = 200 * MS;
/** A node looks for outdated releases this long after a record has come, and again while one is left. */
const MERGE_AFTER_MS = 500 * MS;
const OBSERVE_MS = 2 * SECOND;

/** How a simulated node differs from the usual one. */
export type NodeTraits =
  & Partial<Pick<NodeSpec, "region" | "zone" | "labels" | "capacity" | "managers">>
  & {
    readonly isPublic?: boolean;
    /** Its platform and its programs. Without them it runs a Cell that knows no programs. */
    readonly machine?: { readonly platform: string; readonly programs: string[] };
  };

/** A secret with its value. The service crashes with one that begins with "bad". */
export interface FakeSecret extends ListedName {
  readonly value: string;
}

/** The parts around the fleet's core, for a simulation that brings its own. */
export interface AgentParts extends Pick<FleetCoreOptions, "host" | "leases" | "heldBack" | "onRecord"> {
  /** Called after each tick of the core. */
  onTick(): void;
}

/** One simulated agent: real membership, a real fleet core, a fake supervisor and a disk that loses what is not flushed. */
export class SimulatedAgent {
  readonly host: FakeSupervisor;
  core!: FleetCore;
  changes!: ServiceChanges;
  secrets!: SecretEdits;
  /** Replaces the fake supervisor and leases, from the next start on. */
  parts: AgentParts | undefined;
  /** The node crashes after so many more steps that reach its disk or the network. */
  stepsUntilCrash = Infinity;
  /** It gossips, and its fleet neither hears nor says anything. */
  isMute = false;
  /** The hints of its copies, by service, and whether it verifies them. */
  readonly copies = new Map<string, CopyHint>();
  isPreparing = false;
  isReplacing = false;
  /** When each run began, by the first incarnation of that run. */
  readonly #runs: { readonly incarnation: number; readonly startedAtMs: number }[] = [];
  readonly #disk: StoredEntry[] = [];
  #unflushed: StoredEntry[] = [];
  readonly #reviewed = new Set<string>();
  #timerAtMs = Infinity;
  #areMembersNew = false;

  constructor(
    readonly world: SimulatedFleet,
    readonly gossip: SimulatedNode,
    readonly name: string,
    public traits: NodeTraits,
  ) {
    this.host = new FakeSupervisor({
      after: (delayMs, act) => this.#after(delayMs, act),
      wallMs: () => this.#nowMs,
      isBroken: (code) =>
        world.isBroken(code.package, this) || world.secretsOf(code).some(({ value }) => value.startsWith("bad")),
      isOutdated: (service, release) => this.secrets.missed(service, release.id, world.secretsOf(release)).length > 0,
      beforeChange: () => (this.#flush(), this.#step()),
      onOrder: (order) => world.onOrder(this, order),
      onStart: (instance) => world.starts.push({ node: name, ...instance, atMs: world.nowMs }),
      onEnd: (instance) => world.onEnd(this, instance),
      requestReconcile: (service) => this.core?.requestReconcile(service),
    });
  }

  get id(): string {
    return this.gossip.id;
  }

  get isUp(): boolean {
    return this.gossip.machine.isUp;
  }

  get #nowMs(): number {
    return this.gossip.machine.clock.nowMs;
  }

  /** Turns the machine on, and has it look for the others. */
  start(): void {
    const incarnation = (this.gossip.core?.incarnation ?? 0) + 1;
    this.gossip.hostedCore = undefined;
    this.gossip.start(incarnation);
    this.board(incarnation);
    this.gossip.join(() =>
      this.world.nodes.filter((node) => node !== this).slice(0, 16).map(({ gossip }) => gossip.address)
    );
  }

  /** Starts the fleet on a machine whose gossip runs. */
  board(incarnation: number): void {
    const { world, gossip, traits } = this;
    this.#runs.push({ incarnation, startedAtMs: Math.floor(this.#nowMs) });
    this.#unflushed = [];
    this.#timerAtMs = Infinity;
    this.#areMembersNew = false;
    this.#reviewed.clear();
    this.host.boot();
    const spec = {
      region: "eu",
      zone: "a",
      labels: {},
      capacity: 1,
      managers: ["*"],
      preset: "lan",
      ...traits,
    };
    this.core = new FleetCore({
      keys: world.authority.keysOf(this.id, this.name, (node) => gossip.core.member(node) !== undefined),
      wire: {
        broadcast: (key, record) => {
          if (!this.isMute) gossip.do((core, nowMs) => (core.broadcast(key, record, nowMs, true), []));
          this.#step();
        },
        exchange: (node, request, done) =>
          gossip.askHostedCore(this.isMute ? "" : world.byId(node).gossip.address, request, (answer) => {
            done(answer);
            this.#wake();
          }),
      },
      suspect: (node) => gossip.do((core, nowMs) => core.suspect(node, nowMs)),
      failSuspect: (node) => gossip.do((core, nowMs) => core.failSuspect(node, nowMs)),
      host: this.host,
      leases: world.leasesOf(this),
      sha256: sha256OfText,
      stored: this.#disk,
      spec: { ...spec, sealKey: new Uint8Array() },
      machineLabels: (needed) => {
        const { machine } = traits;
        if (machine === undefined) return {};
        return machineLabels(machine.platform, needed.filter((one) => !machine.programs.includes(one)));
      },
      members: this.#members(),
      hasJoined: true,
      isPublic: () => this.traits.isPublic === true,
      healthScore: () => this.gossip.core.healthScore,
      log: () => {},
      heldBack: [...this.host.heldBack],
      store: (entry) => this.#unflushed.push(entry) === 1 && this.#after(WRITE_AFTER_MS, () => this.#flush()),
      onRecord: (record) => {
        if (record.body.kind === "code" || record.body.kind === "secret") this.#reviewSecrets(serviceOf(record));
      },
      wake: () => this.#wake(),
      wallMs: () => this.#nowMs,
      steadyMs: () => this.#nowMs,
      random: world.gossip.random,
      ...this.parts,
    });
    this.changes = new ServiceChanges(this.core, () => world.newId(), () => this.#nowMs);
    this.secrets = new SecretEdits(this.core, this.changes);
    for (const service of this.core.names()) this.#reviewSecrets(service);
    gossip.hostedCore = {
      onEffect: (effect) => this.#onEffect(effect),
      answer: (request) => (this.isMute ? undefined : this.core.spreader.answer(request)),
    };
  }

  /** The power goes. */
  crash(): void {
    this.gossip.machine.crash();
    this.host.instances = [];
    this.world.crashedAtMs = this.world.nowMs;
  }

  /** `cell deploy`. The package is named by a word; those that begin with "bad" crash. */
  keep(service: string, word: string, sizing: Partial<Sizing> = {}, observeMs = OBSERVE_MS): void {
    const { changes } = this;
    const after = changes.sizing(service, { isStopped: false, ...sizing });
    changes.assertPlaceable(service, after);
    const settings = changes.current(service)?.releases[0]?.settings;
    const releaseSpec = { package: packageOf(word), species: speciesOf("v"), settings };
    this.commit(service, changes.publish(service, after, changes.release(service, releaseSpec, observeMs)));
  }

  /** `cell deploy` of a package of the species `word[0]`, with `--parallel` or `--canary`. Needs nodes with a `machine`. */
  keepSpecies(
    service: string,
    word: string,
    options: Pick<KeepRequest, "parallel" | "canary"> = {},
    observeMs = OBSERVE_MS,
  ): void {
    const { changes } = this;
    const species = speciesOf(word);
    if (options.parallel) assertParallel(service, species, changes.proved(service));
    const { size, releases } = changes.require(service);
    const after = changes.sizing(service, { where: [...new Set([...size.where, SPECIES_CONDITION])] });
    changes.assertPlaceable(service, after);
    const code = changes.release(
      service,
      { package: packageOf(word), species, settings: releases[0]?.settings },
      observeMs,
      0,
      options,
    );
    this.commit(service, changes.publish(service, after, code));
  }

  /** `cell rm --species`, of the species of `keepSpecies`. */
  removeSpecies(service: string, word: string): void {
    const { changes } = this;
    const [first, ...beside] = changes.withoutSpecies(service, speciesOf(word));
    const { size, releases } = changes.require(service);
    this.commit(
      service,
      changes.publish(service, size, changes.rollback(service, first!, releases[0]!.settings, beside)),
    );
  }

  resize(service: string, sizing: Partial<Sizing>): void {
    this.commit(service, this.changes.resize(service, this.changes.adjusted(service, () => sizing)));
  }

  rollback(service: string, to?: number): void {
    const { changes } = this;
    const { size, releases } = changes.require(service);
    const code = changes.rollback(service, changes.earlier(service, to), releases[0]?.settings, undefined, size);
    this.commit(service, changes.publish(service, size, code));
  }

  /** `cell secret set`, or without a value `cell secret rm`. Returns the time that orders the change. */
  setSecret(service: string, name: string, value?: string): number {
    return this.setSecrets(service, { [name]: value });
  }

  /** As `setSecret`, for several secrets in one release. */
  setSecrets(service: string, values: Record<string, string | undefined>): number {
    this.core.reconcileNow(service);
    this.#mergeSecrets(service);
    const listed = this.world.secretsOf(this.changes.require(service).releases[0]!);
    const entries = Object.entries(values);
    const atMs = Math.max(...entries.map(([name]) => this.secrets.nextAtMs(service, name, listed, this.#nowMs)));
    const set = entries.flatMap(([name, value]) => value === undefined ? [] : [{ name, value, setAtMs: atMs }]);
    const settings = this.world.seal([...listed.filter(({ name }) => !(name in values)), ...set]);
    const changes = entries.map(([name, value]) => ({ name, atMs, isRemoved: value === undefined }));
    this.#publish(this.secrets.change(service, changes, settings, OBSERVE_MS));
    return atMs;
  }

  move(service: string, from: SimulatedAgent, to: SimulatedAgent, leavesData = false): void {
    this.commit(service, this.changes.move(service, from.id, to.id, leavesData));
  }

  remove(service: string): void {
    this.commit(service, this.changes.remove(service));
  }

  drain(leavesData = false): void {
    this.commit("", [
      this.changes.drain.begin((service) => this.host.data.has(service) ? "notes.db" : null, leavesData),
    ]);
  }

  undrain(): void {
    this.commit("", [{ ...this.core.self.spec!, isDrained: false }]);
  }

  commit(subject: string, bodies: Change | readonly NodeSpec[]): void {
    for (const body of bodies) this.core.records.write(subject, body);
    this.#flush();
  }

  /** A service as `cell status --all` shows it here. */
  status(service: string): KeptService & { readonly isSettled: boolean } {
    const { service: kept, isSettled } = this.core.report(this.core.plan(service)!);
    return { ...kept, isSettled };
  }

  #publish(drafts: readonly Signed[]): void {
    for (const draft of drafts) this.core.records.publish(draft);
    this.#flush();
  }

  #missedSecrets(service: string): SecretChange[] {
    const release = this.changes.current(service)?.releases[0];
    return release === undefined ? [] : this.secrets.missed(service, release.id, this.world.secretsOf(release));
  }

  /** As `SecretMerger`: the node that merges compares records with the writer of the change first. */
  #reviewSecrets(service: string): void {
    if (this.#reviewed.has(service)) return;
    this.#reviewed.add(service);
    this.#after(MERGE_AFTER_MS, () => {
      this.#reviewed.delete(service);
      const missed = this.#missedSecrets(service);
      if (missed.length === 0) return;
      this.#reviewSecrets(service);
      if (this.core.spreader.isListening || !this.secrets.isMerger(service, missed)) return;
      const merge = () => tolerating(["FAILED_PRECONDITION"], () => this.#mergeSecrets(service));
      this.core.spreader.exchangeWith(missed[0]!.writer, service, merge);
    });
  }

  #mergeSecrets(service: string): void {
    const { world } = this;
    const missed = this.#missedSecrets(service);
    if (missed.length === 0) return;
    const others = world.secretsOf(this.changes.require(service).releases[0]!)
      .filter(({ name }) => !missed.some((change) => change.name === name));
    const merged = missed.flatMap((change) => world.secretsOf(change).filter(({ name }) => name === change.name));
    // As in the agent, a merge fails if no node has the settings.
    if (missed.some(({ settings }) => settings !== undefined && !world.settings.has(settings))) return;
    this.#publish(this.secrets.merge(service, world.seal([...others, ...merged])));
  }

  #members(): FleetMember[] {
    return this.gossip.core.members().map((view) => {
      const node = this.world.byId(view.id);
      const { startedAtMs } = node.#runs.findLast(({ incarnation }) => incarnation <= view.incarnation) ??
        { startedAtMs: 0 };
      const isSuspect = view.state === "suspect";
      return { id: view.id, name: node.name, isLive: isLive(view), isSuspect, goneSinceMs: view.sinceMs, startedAtMs };
    });
  }

  #onEffect(effect: Effect): void {
    if (effect.kind === "broadcast" && !this.isMute) this.core.spreader.onBroadcast(effect.payload);
    if (effect.kind !== "change" || this.#areMembersNew) return;
    this.#areMembersNew = true;
    this.#after(0, () => {
      this.#areMembersNew = false;
      this.core.setMembers(this.#members());
    });
  }

  #wake(atMs = this.#nowMs): void {
    if (atMs >= this.#timerAtMs) return;
    this.#timerAtMs = atMs;
    // No tick is free, so a core that asks for ticks without end shows as a slow one and not as a frozen timeline.
    this.#after(Math.max(this.gossip.machine.clock.untilMs(atMs), 1 * MS), () => {
      if (this.#timerAtMs !== atMs) return;
      this.#timerAtMs = Infinity;
      this.world.ticks++;
      this.core.tick();
      this.parts?.onTick();
      assert(!Number.isNaN(this.core.nextAtMs), "the next tick has a time");
      this.#wake(this.core.nextAtMs);
    });
  }

  #flush(): void {
    this.#disk.push(...this.#unflushed.splice(0));
  }

  #step(): void {
    if (--this.stepsUntilCrash === 0) this.#after(0, () => this.crash());
  }

  #after(delayMs: number, act: () => void): void {
    const { machine } = this.gossip;
    const { run } = machine;
    this.world.gossip.timeline.after(delayMs, () => machine.run === run && machine.handle(act));
  }
}

/** The hash of the package that a word stands for. */
export function packageOf(word: string): string {
  return Buffer.from(word.padEnd(32)).toString("hex");
}

/** The species of a package: words that begin with the same letter have the same one. */
export function speciesOf(word: string): string {
  return Buffer.from(word.replace(/^bad-/, "")[0]!.repeat(8)).toString("hex");
}

/** The word of `packageOf`. */
export function wordOf(sha256: string): string {
  return Buffer.from(sha256, "hex").toString().trim();
}
