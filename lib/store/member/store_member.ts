import { CellError, holdsWithin, Notifier, SECOND, withReason } from "../../base/mod.ts";
import { type KeyValueStore, OWNER_SHARE } from "../kv/mod.ts";
import type { Position } from "../../raft/mod.ts";
import { clusterId, restoredFolders, successorGroupName, successorRevision } from "../identity/mod.ts";
import { readRestored } from "./restored_backup.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { answerByMs } from "./caller_checks.ts";
import { type ExitKind, MemberLifecycle, type MemberOptions } from "./member_lifecycle.ts";
import { type Introduction, MemberLinks } from "./member_links.ts";
import { diagnoseOutage, lacksMajority } from "./diagnose_outage.ts";
import { CommandSubmitter, type Replica, type WholeStore } from "../replica/mod.ts";
import type * as Api from "../role_api.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { ConflictingStores } from "./conflicting_stores.ts";

/**
 * How long `cell consensus recover` must see no majority before it creates a new store. By then, `exactly-one` services
 * and locks with the default TTL have given up their old leases, since an owner relies on only four fifths of the TTL.
 */
export const RECOVERY_WAIT_MS = 12 * SECOND;
/** The TTL above which a lease may outlast `RECOVERY_WAIT_MS`. */
const LASTING_MS = RECOVERY_WAIT_MS / OWNER_SHARE;

/** A member of the cluster's store, as the services of the role see it. */
export class StoreMember {
  readonly links: MemberLinks;
  readonly commands: CommandSubmitter;
  readonly conflicts: ConflictingStores;
  /** Notified when the store has changed. */
  readonly changes = new Notifier();
  readonly #lifecycle: MemberLifecycle;
  /** The current replica, once it has applied everything that was committed before it was opened. */
  #caughtUp: Replica | undefined;
  #backupRead: Promise<WholeStore | undefined> | undefined;
  #toldRevision = 0;

  constructor(private readonly options: MemberOptions) {
    const { schema, instance, folder } = options;
    this.links = new MemberLinks({
      schema,
      instance,
      own: () => ({ member: this.id, leader: this.#lifecycle.replica?.leaderId }),
      onLink: () => this.#lifecycle.notify(),
    });
    this.conflicts = new ConflictingStores(folder, this.links);
    this.commands = new CommandSubmitter(() => this.replica, {
      submit: (leader, submission) => this.links.call(leader, "submit", submission) as Promise<(Uint8Array | null)[]>,
      keepAlive: (leader, leases) => this.links.call(leader, "keep_leases", leases) as Promise<number[]>,
      outage: (outcome) => this.outage(`${this.diagnosis()}; ${outcome}`),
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

  /** The member's name in the Raft group; undefined until it has a folder. */
  get id(): string | undefined {
    return this.#lifecycle.id;
  }

  get service(): string {
    return this.options.schema.name;
  }

  /** The name of this process's instance. */
  get instance(): string {
    return this.options.instance;
  }

  /** This member's answer to `identify`. */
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

  /** The member's replica. Throws UNAVAILABLE until the member has found its store. */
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
   * Returns the store once it satisfies `consistency`. Throws UNAVAILABLE if the member cannot learn what is committed.
   * Even a stale read needs one contact with a majority after a start, or the store could look empty.
   */
  async storeFor(consistency: Api.Consistency = "linearizable"): Promise<KeyValueStore> {
    if (consistency === "linearizable" || this.#caughtUp !== this.replica) {
      await this.commands.catchUp(answerByMs());
      this.#caughtUp = this.replica;
    }
    return this.replica.store;
  }

  /**
   * The index and term of the last entry in this member's Raft log, or in a restored backup if no log is open.
   * Undefined if the member has no copy of the store.
   */
  get logEnd(): Position | undefined {
    const { replica, discovery } = this.#lifecycle;
    if (replica === undefined) return discovery.backupEnd;
    const { configuration, lastIndex, lastTerm } = replica.status();
    return configuration.voters.length === 0 ? undefined : { index: lastIndex, term: lastTerm };
  }

  /** Whether this machine has a store that was restored from a backup. */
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

  /**
   * Returns the store contents to write into a snapshot. Without a leader, "stale" returns everything on this member's
   * disk, committed or not.
   */
  async storeToSave(consistency: Api.Consistency | undefined): Promise<KeyValueStore> {
    const { replica } = this.#lifecycle;
    const isFromDisk = consistency === "stale" && replica?.leaderId === undefined && this.logEnd !== undefined;
    const whole = isFromDisk ? await replica?.wholeStore() ?? (await this.#readBackup())?.store : undefined;
    return whole ?? await this.storeFor(consistency);
  }

  /**
   * Starts the member. Resolves when the log is open, or when the member must wait for other members, who can find it
   * only once it serves.
   */
  async start(): Promise<void> {
    await this.links.refresh();
    await this.#lifecycle.begin();
  }

  /**
   * Replaces an unused store with a new store that has these contents. A recovery may also replace a store without a
   * leader. Throws FAILED_PRECONDITION for any other store.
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
    await holdsWithin(
      Infinity,
      () => this.hasReplica || this.#lifecycle.isEnding || this.#lifecycle.failure !== undefined,
    );
  }

  /** Reads the restored backup. Concurrent calls share one read, because reading locks the folders. */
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

  /** Marks this member as stopping. That ends its watch streams, so that clients resume them on other members. */
  beginStop(): void {
    this.#lifecycle.isEnding = true;
    this.changes.notify();
  }

  /** Rejects calls that would have to wait for the group, so that clients retry them on another member. */
  stopAsking(): void {
    this.commands.close();
    this.#lifecycle.replica?.endReads();
  }

  /** Throws UNAVAILABLE if streams that began on `replica` must be resumed on another member. */
  assertStreaming(replica: Replica): void {
    const end = (why: string) => this.outage(`${why}; watch on another member, from the next revision on`);
    if (this.#lifecycle.isEnding) throw end("this member ends");
    if (this.#lifecycle.replica !== replica) throw end("this member has restarted");
    if (this.commands.isLeaderless(performance.now())) throw end(this.diagnosis());
  }

  /** How many members this machine runs. */
  countHere(): number {
    return 1 + this.links.all().filter(({ place }) => place === undefined).length;
  }

  /**
   * Stops the member. Deletes its folder if it has left the group, and moves the folder aside if the store has ended.
   */
  async close(exitKind: ExitKind): Promise<void> {
    this.changes.notify();
    this.commands.end(new CellError("UNAVAILABLE", "this member ends: call another one"));
    await this.links.close();
    await this.#lifecycle.close(exitKind);
  }

  /** Returns the reason why the store is not answering. */
  diagnosis(): string {
    const { id, group, failure, replica, discovery } = this.#lifecycle;
    if (failure !== undefined) return failure.message;
    if (replica === undefined) return group === undefined ? discovery.diagnosis : "this member is opening its log";
    return diagnoseOutage(id!, replica.status(), (member) => this.links.isAnswering(member));
  }

  /** Returns the error for a call that the store cannot answer. It has the reason "no-majority" if that is the cause. */
  outage(message: string): CellError {
    const error = new CellError("UNAVAILABLE", message);
    return this.#lacksMajority() ? withReason(error, { kind: "no-majority" }) : error;
  }

  /** See `findings` in `role_api.ts`. */
  findings(): KnownFinding[] {
    if (this.conflicts.isReplaced) return [{ code: "store-replaced", text: this.conflicts.warning! }];
    const isCutOff = this.#lacksMajority() && this.replica.leaderId === undefined;
    return isCutOff ? [{ code: "store-no-majority", text: this.diagnosis() }] : [];
  }

  #lacksMajority(): boolean {
    const { id, failure, replica } = this.#lifecycle;
    if (failure !== undefined || replica === undefined) return false;
    return lacksMajority(id!, replica.status().configuration, (member) => this.links.isAnswering(member));
  }

  #onTurn(nowMs: number): void {
    // The first callback can arrive before the replica has been assigned.
    if (!this.hasReplica) return;
    if (this.#lifecycle.isMuted) this.commands.restartLeaderWait(nowMs);
    this.commands.onTurn(nowMs);
    const { revision } = this.replica.store;
    // Also wake the watches when there is no leader, or they would wait forever on a partitioned member.
    if (revision === this.#toldRevision && !this.commands.isLeaderless(nowMs)) return;
    this.#toldRevision = revision;
    this.changes.notify();
  }
}
