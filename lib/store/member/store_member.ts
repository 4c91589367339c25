import { CellError, MS, Notifier, SECOND } from "../../base/mod.ts";
import { type KeyValueStore, OWNER_SHARE } from "../kv/mod.ts";
import type { Position } from "../../raft/mod.ts";
import { clusterId, restoredFolders, successorGroupName, successorRevision } from "../identity/mod.ts";
import { readRestored } from "./restored_backup.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { answerByMs } from "./caller_checks.ts";
import { type ExitKind, MemberLifecycle, type MemberOptions } from "./member_lifecycle.ts";
import { type Introduction, MemberLinks } from "./member_links.ts";
import { diagnoseOutage } from "./diagnose_outage.ts";
import { CommandSubmitter, type Replica, type WholeStore } from "../replica/mod.ts";
import type * as Api from "../role_api.ts";
import { ConflictingStores } from "./conflicting_stores.ts";

/**
 * `cell consensus recover` sees no majority for so long before it makes a new store. An owner relies on four fifths of its lease,
 * so the leases of `exactly-one` and the default locks are over then.
 */
export const RECOVERY_WAIT_MS = 12 * SECOND;
/** A lease with a longer TTL may outlast that wait. */
const LASTING_MS = RECOVERY_WAIT_MS / OWNER_SHARE;
/** How often a restore checks whether the new store is open. */
const POLL_MS = 20 * MS;

/** A member of the cluster's store, as the services of the role see it. */
export class StoreMember {
  readonly links: MemberLinks;
  readonly commands: CommandSubmitter;
  readonly conflicts: ConflictingStores;
  /** Notified when the store has changed. */
  readonly changes = new Notifier();
  readonly #lifecycle: MemberLifecycle;
  /** It has had everything that was decided before it was opened. */
  #caughtUp: Replica | undefined;
  #backupRead: Promise<WholeStore | undefined> | undefined;
  #toldRevision = 0;
  #isEnding = false;

  constructor(private readonly options: MemberOptions) {
    const { schema, instance, folder } = options;
    this.links = new MemberLinks({ schema, instance, onLink: () => this.#lifecycle.notify() });
    this.conflicts = new ConflictingStores(folder, this.links);
    this.commands = new CommandSubmitter(() => this.replica, {
      submit: (leader, submission) => this.links.submit(leader, submission),
      keepAlive: (leader, leases) => this.links.call(leader, "keep_leases", leases) as Promise<number[]>,
      diagnosis: () => this.diagnosis(),
      isLedElsewhere: () => this.#isLedElsewhere,
    });
    const { commands, links, conflicts } = this;
    this.#lifecycle = new MemberLifecycle(options, {
      links,
      conflicts,
      observer: {
        send: (messages) => links.send(this.#lifecycle.isMuted ? [] : messages),
        onCommand: (tag, answer) => commands.onCommand(tag, answer),
        onTerm: (term) => commands.onTerm(term),
        onSnapshot: (term) => commands.onSnapshot(term),
        onTurn: (nowMs) => this.#onTurn(nowMs),
      },
      onOpen: () => commands.restartLeaderWait(performance.now()),
      interrupt: (error) => {
        commands.interrupt(error);
        this.changes.notify();
      },
    });
  }

  /** Its name in the group; undefined until it has a folder of its own. */
  get id(): string | undefined {
    return this.#lifecycle.id;
  }

  get service(): string {
    return this.options.schema.name;
  }

  /** The instance that this process plays. */
  get instance(): string {
    return this.options.instance;
  }

  /** What it tells other members. */
  get introduction(): Introduction {
    const { id: member, group, replica } = this.#lifecycle;
    if (replica === undefined) return {};
    const { leaderId: leader } = replica;
    return {
      ...(member === undefined ? {} : { member }),
      ...(group === undefined ? {} : { group }),
      ...(leader === undefined ? {} : { leader }),
      ...(replica.hasHeadroom ? {} : { is_full: true }),
    };
  }

  /** Throws UNAVAILABLE while it has not found its store. */
  get replica(): Replica {
    const { replica } = this.#lifecycle;
    if (replica !== undefined) return replica;
    const error = new CellError("UNAVAILABLE", `${this.diagnosis()}; nothing was done`);
    throw this.#isLedElsewhere ? ownRefusal(error) : error;
  }

  get hasReplica(): boolean {
    return this.#lifecycle.replica !== undefined;
  }

  /**
   * The store, with all that this consistency promises. Throws UNAVAILABLE if the member does not know what was decided: that is
   * so from its start until it has heard from a majority once, and "stale" is not "empty".
   */
  async storeFor(consistency: Api.Consistency = "linearizable"): Promise<KeyValueStore> {
    if (consistency === "linearizable" || this.#caughtUp !== this.replica) {
      await this.commands.catchUp(answerByMs());
      this.#caughtUp = this.replica;
    }
    return this.replica.store;
  }

  /** The end of this member's log, or of that of a backup; undefined if it has no copy of the store. */
  get logEnd(): Position | undefined {
    const { replica, backupEnd } = this.#lifecycle;
    if (replica === undefined) return backupEnd;
    const { configuration, lastIndex, lastTerm } = replica.status();
    return configuration.voters.length === 0 ? undefined : { index: lastIndex, term: lastTerm };
  }

  /** Whether a backup has brought a store back to this machine. */
  get hasBackup(): boolean {
    return restoredFolders(this.options.folder).length > 0;
  }

  /** Whether neither this member nor another one that answers it knows a leader. */
  get isStranded(): boolean {
    const { replica } = this.#lifecycle;
    return !this.#isLedElsewhere && (replica === undefined || this.commands.isLeaderless(performance.now()));
  }

  get #isLedElsewhere(): boolean {
    const { group } = this.#lifecycle;
    if (group !== undefined) return this.links.led(group).length > 0;
    return this.links.answering().some(({ introduction }) => introduction.leader !== undefined);
  }

  /** The store for a snapshot. Without a leader, "stale" gives all that this member has on its disk. */
  async storeToSave(consistency: Api.Consistency | undefined): Promise<KeyValueStore> {
    const { replica } = this.#lifecycle;
    const isFromDisk = consistency === "stale" && replica?.leaderId === undefined && this.logEnd !== undefined;
    const whole = isFromDisk ? await replica?.wholeStore() ?? (await this.#readBackup())?.store : undefined;
    return whole ?? await this.storeFor(consistency);
  }

  /** Begins. Resolves when its log is open, or when it has to wait for others: they find it only when it serves. */
  async start(): Promise<void> {
    await this.links.refresh();
    await this.#lifecycle.begin();
  }

  /**
   * Begins a new store with these contents, in the place of one that nobody has used. A recovery may also replace one that is
   * stranded. Throws FAILED_PRECONDITION for any other store.
   */
  async restore(store: KeyValueStore, isRecovery: boolean): Promise<void> {
    const { service, options: { folder: parent } } = this;
    const cluster = await clusterId();
    const isStranded = isRecovery && this.isStranded;
    if (!isStranded) this.#assertUnused();
    const succession = store.revision === 0 && this.logEnd === undefined ? "deployed" : "recovered";
    const copied = Math.max(store.revision, this.#lifecycle.replica?.store.revision ?? 0);
    store.beginAnew(successorRevision(service, copied), isStranded && this.hasReplica ? LASTING_MS : Infinity);
    const group = successorGroupName(cluster, store.revision, succession);
    await this.#lifecycle.restore({ service, parent, group, store });
    while (!this.hasReplica && !this.#isEnding && this.#lifecycle.failure === undefined) await Bun.sleep(POLL_MS);
  }

  /** Reading locks the folders, so calls that come together share one read. */
  #readBackup(): Promise<WholeStore | undefined> {
    return this.#backupRead ??= readRestored(this.options.folder).finally(() => this.#backupRead = undefined);
  }

  #assertUnused(): void {
    const { bytes, rules } = this.replica.store;
    const { voters } = this.replica.status().configuration;
    const isUsed = bytes > 0 || rules.length > 0;
    if (isUsed || voters.length !== 1 || voters[0] !== this.id) {
      const found = isUsed
        ? "this one has been written to. End it, move its folder away, and restore before cell deploy consensus"
        : `this one has ${voters.length} members`;
      throw new CellError(
        "FAILED_PRECONDITION",
        `restoring a snapshot: expected a new store with one member, and ${found}`,
      );
    }
  }

  /** Founds the store, if there is none. */
  found(): void {
    this.#lifecycle.found();
  }

  /** Ends the watches of this member: others go on with them. */
  endStreams(): void {
    this.#isEnding = true;
    this.changes.notify();
  }

  /** Calls that would wait for what the others decide are to be made on another member. */
  stopAsking(): void {
    this.commands.close();
    this.#lifecycle.replica?.endReads();
  }

  /** Throws UNAVAILABLE when the streams that a replica has begun have to go on elsewhere. */
  assertStreaming(replica: Replica): void {
    const diagnosis = this.#isEnding
      ? "this member ends"
      : this.#lifecycle.replica !== replica
      ? "this member has begun anew"
      : this.commands.isLeaderless(performance.now())
      ? this.diagnosis()
      : undefined;
    if (diagnosis === undefined) return;
    throw new CellError("UNAVAILABLE", `${diagnosis}; watch on another member, from the next revision on`);
  }

  /** How many members this machine runs. */
  countHere(): number {
    return 1 + this.links.all().filter(({ place }) => place === undefined).length;
  }

  /** Ends. What a member that has left leaves behind is of no use to anybody; a store that has ended is put aside. */
  async close(exitKind: ExitKind): Promise<void> {
    this.changes.notify();
    this.commands.end(new CellError("UNAVAILABLE", "this member ends: call another one"));
    await this.links.close();
    await this.#lifecycle.close(exitKind);
  }

  /** What keeps the store from answering. */
  diagnosis(): string {
    const { id, group, failure, replica, discoveryDiagnosis } = this.#lifecycle;
    if (failure !== undefined) return failure.message;
    if (replica === undefined) return group === undefined ? discoveryDiagnosis : "this member is opening its log";
    return diagnoseOutage(id!, replica.status(), (member) => this.links.isAnswering(member));
  }

  #onTurn(nowMs: number): void {
    // The first turn may come before the replica is here.
    if (!this.hasReplica) return;
    if (this.#lifecycle.isMuted) this.commands.restartLeaderWait(nowMs);
    this.commands.onTurn(nowMs);
    const { revision } = this.replica.store;
    // Watches would wait for ever on a member that is cut off.
    if (revision === this.#toldRevision && !this.commands.isLeaderless(nowMs)) return;
    this.#toldRevision = revision;
    this.changes.notify();
  }
}
