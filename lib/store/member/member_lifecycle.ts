import { mkdirSync } from "node:fs";
import { alignedDelayMs, CellError, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import type { Position } from "../../raft/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { assertStillMember } from "./assert_still_member.ts";
import {
  forgetStore,
  hasHeardCluster,
  isRecoveryOf,
  machineName,
  MemberFolder,
  newMemberName,
  nodeId,
  nodeOfMember,
  noteFounded,
  noteRevision,
  readStoreRecord,
  restoredFolders,
  type StoreRecord,
  switchStore,
} from "../identity/mod.ts";
import type { MemberLink, MemberLinks } from "./member_links.ts";
import { type Founding, Replica, type ReplicaObserver } from "../replica/mod.ts";
import { forgetRestored } from "./restored_backup.ts";
import type { ConflictingStores } from "./conflicting_stores.ts";
import { StoreDiscovery } from "./store_discovery.ts";
import { type Successor, writeSuccessor } from "./write_successor.ts";

/** How often a member that has yet to find its store polls again. */
const POLL_MS = 250 * MS;
/** How often a member checks that it still belongs to its store. */
const CHECK_MS = 1 * SECOND;
/** A group with a majority has a leader again sooner. */
const LEADERLESS_MS = 5 * SECOND;
/** How often a member whose disk refuses something tries to go on. */
const DISK_MS = 2 * SECOND;
/** How errors of the disk are told. */
const DISK_CODES: ReadonlySet<string> = new Set(["RESOURCE_EXHAUSTED", "UNAVAILABLE"]);
/** What keeps a member waiting is said again after so long. */
const LOG_AGAIN_MS = 10 * MINUTE;

/** Of a member with damaged files. */
const WAITS_FOR_REPAIR = "This member gets the store from the other members as soon as they have a leader. " +
  "If no other member has the store, make a new one of a snapshot: cell consensus recover FILE";

/** What a member is started with. */
export interface MemberOptions {
  /** What the role answers, under the name of its service. */
  readonly schema: Schema;
  /** The instance that this process plays. */
  readonly instance: string;
  /** The folder of the service. */
  readonly folder: string;
  log(line: string): void;
  /** The member cannot go on in this process. */
  end(): void;
}

/** How a member ends: it stays one; it has left the group; or it was the last of a store that ends with it. */
export type ExitKind = "stays" | "left" | "ended";

/** The dependencies of `MemberLifecycle`. */
export interface LifecycleDependencies {
  readonly links: MemberLinks;
  readonly conflicts: ConflictingStores;
  readonly observer: Omit<ReplicaObserver, "onFailure">;
  /** A replica has been opened. */
  onOpen(): void;
  /** The replica is gone: nobody knows what has become of the commands that are under way. */
  interrupt(error: CellError): void;
}

/**
 * What a member goes through: it finds its store, or founds it, takes part in it, and begins anew under another name when its log
 * cannot be used any more.
 */
export class MemberLifecycle {
  /** Its name in the group; undefined until it has a folder of its own. */
  id: string | undefined;
  replica: Replica | undefined;
  /** Why it cannot go on. */
  failure: CellError | undefined;
  /** Whether it sends no messages yet: a successor of its store may run on a node that it has not heard of since its start. */
  isMuted = true;
  readonly #discovery: StoreDiscovery;
  /** Undefined until its disk has given it one. */
  #claimed: MemberFolder | undefined;
  #record: StoreRecord | undefined;
  /** The store that is to take the place of this one. */
  #restoring: { readonly successor: Successor; readonly done: PromiseWithResolvers<void> } | undefined;
  #saidAtMs = -Infinity;
  #isClosed = false;
  #end: Promise<void> = Promise.resolve();
  readonly #begun = Promise.withResolvers<void>();
  /** Notified when something may have changed for the member. */
  readonly #changes = new Notifier();

  constructor(private readonly options: MemberOptions, private readonly dependencies: LifecycleDependencies) {
    const { schema, folder } = options;
    this.#discovery = new StoreDiscovery(schema.name, folder, dependencies.links, (founder) => this.#ownId(founder));
  }

  get #folder(): MemberFolder {
    return this.#claimed!;
  }

  /** The store that it belongs to. */
  get group(): string | undefined {
    return this.#record?.group;
  }

  /** Why it has no store. */
  get discoveryDiagnosis(): string {
    return this.#discovery.diagnosis;
  }

  /** The end of the log that a backup has brought back; undefined if there is none. */
  get backupEnd(): Position | undefined {
    return this.#discovery.backupEnd;
  }

  /** Begins. Resolves when the log is open, or when the member has to wait for others: they find it only when it serves. */
  async begin(): Promise<void> {
    this.#end = this.#live();
    await this.#begun.promise;
  }

  /** Something may have changed for it. */
  notify(): void {
    this.#changes.notify();
  }

  /** Founds the store, if there is none. */
  found(): void {
    this.#discovery.allowFounding();
    this.#changes.notify();
  }

  /** Begins another store in the place of this one. Resolves when that is on the disk. */
  async restore(successor: Successor): Promise<void> {
    if (this.#restoring !== undefined) throw new CellError("ABORTED", "restoring a store: another restore is running");
    const done = Promise.withResolvers<void>();
    this.#restoring = { successor, done };
    this.#changes.notify();
    await done.promise;
  }

  /** Ends. The links have to be closed. */
  async close(exitKind: ExitKind): Promise<void> {
    this.#isClosed = true;
    this.#changes.notify();
    await this.#end;
    await this.replica?.close();
    await this.#claimed?.disk.close();
    if (exitKind === "left") this.#folder.remove();
    if (exitKind !== "ended") return;
    // This machine can take part in another store then.
    forgetStore(this.options.folder);
    this.options.log(`the store has ended here: what it had is in ${this.#folder.putAside("ended")}`);
  }

  async #live(): Promise<void> {
    try {
      let refusal: CellError | undefined;
      while (!this.#isClosed) {
        try {
          if (refusal !== undefined) await this.#waitForDisk(refusal);
          refusal = undefined;
          this.#claimed ??= MemberFolder.claim(this.options.folder);
          this.#record ??= await this.#findStore();
          if (this.#record !== undefined) await this.#takePart(this.#record);
          if (!this.#isClosed && this.#hasToSwitch()) await this.#switch();
        } catch (error) {
          refusal = toCellError(error);
          if (!DISK_CODES.has(refusal.code)) throw error;
        }
      }
    } catch (error) {
      this.options.log(`error: ${toCellError(error).message}`);
      this.options.end();
    } finally {
      this.#restoring?.done.reject(new CellError("UNAVAILABLE", "this member ends, and has restored nothing"));
      this.#begun.resolve();
    }
  }

  /** Whether this member, or another one of this machine, gives the store up for another one. */
  #hasToSwitch(): boolean {
    if (this.#restoring !== undefined) return true;
    const group = readStoreRecord(this.options.folder)?.group;
    return this.#record !== undefined && group !== undefined && group !== this.#record.group;
  }

  /** Closes the replica, and writes the successor if this member has one. The record on disk says where it goes on. */
  async #switch(): Promise<void> {
    const { replica } = this;
    this.replica = this.failure = this.#record = undefined;
    this.dependencies.interrupt(new CellError("UNAVAILABLE", "the store is being restored"));
    await replica?.close();
    await this.#folder.disk.close();
    const restoring = this.#restoring;
    if (restoring !== undefined) {
      await writeSuccessor(restoring.successor).then(restoring.done.resolve, restoring.done.reject);
      this.#restoring = undefined;
    }
    this.dependencies.conflicts.reset();
    this.#claimed = undefined;
  }

  /** The record of the store that this member belongs to; undefined if it is closed or restored before that is known. */
  async #findStore(): Promise<StoreRecord | undefined> {
    while (!this.#isClosed && this.#restoring === undefined) {
      const seen = this.#changes.count;
      const found = await this.#discovery.poll();
      if (found !== undefined) {
        await this.#chooseFolder(found);
        return found;
      }
      this.#logWaiting(`waiting: ${this.#discovery.diagnosis}`);
      await this.#changes.after(seen, undefined, POLL_MS);
    }
    return undefined;
  }

  /**
   * Sees to it that this member has a folder for the store of the record. What a backup has brought back is not needed any more,
   * and the log of a store that was replaced is put aside.
   */
  async #chooseFolder({ group, founder }: StoreRecord): Promise<void> {
    const { folder, log } = this.options;
    if (founder !== undefined && await this.#ownId(founder) === founder) return;
    const restored = restoredFolders(folder);
    forgetRestored(folder);
    // This member takes the place of the one in the backup, or a folder with a log that has come while it waited.
    if (!this.#folder.hasLog) {
      await this.#changeFolder(() => {
        if (restored.length > 0) this.#folder.remove();
        // The store knows a member's place by the number of its folder, and after a recovery that is not 1.
        for (const path of restored) mkdirSync(path, { recursive: true, mode: 0o700 });
      });
    }
    while (this.#folder.isOfAnother(group)) {
      await this.#changeFolder(() => {
        log(`the store was replaced: what this member had is in ${this.#folder.putAside("replaced")} now`);
      });
    }
  }

  async #changeFolder(clearAway: () => void): Promise<void> {
    // Another process may take what is not locked.
    clearAway();
    await this.#folder.disk.close();
    this.#claimed = MemberFolder.claim(this.options.folder);
  }

  /** Is a member until it is closed, or has to become another one. Throws if it cannot go on. */
  async #takePart({ group, founder }: StoreRecord): Promise<void> {
    const id = this.id = await this.#ownId(founder);
    try {
      this.replica = id === founder ? await this.#found(id, group) : await this.#open(id);
      this.dependencies.onOpen();
      this.#begun.resolve();
      await this.#belong(id, group);
    } catch (error) {
      const failure = toCellError(error);
      if (this.#isClosed) return;
      if (failure.code === "DATA_LOSS") await this.#becomeAnother(failure, group);
      else throw error;
    }
  }

  /** Begins a new store, with what a backup has. One that was begun and not finished goes. */
  async #found(member: string, group: string): Promise<Replica> {
    const { folder, log } = this.options;
    this.#folder.clear();
    const restored = await this.#discovery.takeContents();
    const replica = await this.#open(member, { restored });
    noteFounded(folder, group);
    this.#record = { group };
    log(`founded a store: ${group}`);
    return replica;
  }

  #open(member: string, founding?: Founding): Promise<Replica> {
    const { observer } = this.dependencies;
    const onFailure = (error: CellError): void => {
      this.failure = error;
      this.#changes.notify();
    };
    const { log } = this.options;
    return Replica.open({ member, disk: this.#folder.disk, founding, log, observer: { ...observer, onFailure } });
  }

  /** Sees to it that this member is one of the group. Returns when it is closed or has to switch; throws if it is one no more. */
  async #belong(id: string, group: string): Promise<void> {
    const { links, conflicts } = this.dependencies;
    let leaderSeenAtMs = performance.now();
    let isLetIn = false;
    while (!this.#isClosed) {
      if (this.failure !== undefined) throw this.failure;
      if (this.#hasToSwitch()) return;
      const seen = this.#changes.count;
      const { configuration: { voters }, leaderId } = this.replica!.status();
      const others = links.led(group);
      const chosen = await conflicts.check(group);
      // A member that was never let in has nothing to lose.
      if (chosen !== undefined && (isRecoveryOf(chosen, group) || voters.length === 0)) {
        return switchStore(this.options.folder, chosen);
      }
      if (this.isMuted) this.isMuted = others.length === 0 && this.#missesNode(id, voters) && !await hasHeardCluster();
      if (conflicts.warning !== undefined) this.#logWaiting(`warn: ${conflicts.warning}`);
      const now = performance.now();
      if (leaderId !== undefined) leaderSeenAtMs = now;
      // A founder has made the store of it.
      if (voters.length > 0 && !isLetIn) forgetRestored(this.options.folder);
      isLetIn = voters.length > 0;
      if (isLetIn) this.#noteRevision();
      if (!isLetIn) await this.#askToJoin(id, others);
      else if (now - leaderSeenAtMs > LEADERLESS_MS) await assertStillMember(id, others);
      await this.#changes.after(seen, undefined, leaderId === undefined ? POLL_MS : alignedDelayMs(CHECK_MS));
    }
  }

  /** Whether a voter of another node does not answer. */
  #missesNode(id: string, voters: readonly string[]): boolean {
    const { links } = this.dependencies;
    return voters.some((voter) => nodeOfMember(voter) !== nodeOfMember(id) && !links.isAnswering(voter));
  }

  /** The home may be on another disk than the log: the member goes on while that one is full. */
  #noteRevision(): void {
    try {
      noteRevision(this.options.schema.name, this.replica!.store.revision);
    } catch (error) {
      this.#logWaiting(`warn: noting the revision of the store: ${toCellError(error).message}`);
    }
  }

  async #askToJoin(member: string, others: readonly MemberLink[]): Promise<void> {
    for (const { client } of others) {
      try {
        return void await client.call("join", [{ member }], { timeoutMs: LEADERLESS_MS });
      } catch (error) {
        this.#logWaiting(`waiting to be let into the store: ${toCellError(error).message}`);
      }
    }
  }

  /**
   * This member's log cannot be used any more. Nothing is guessed: while others have the store, everything is put aside, and
   * the folder begins again as a new member.
   */
  async #becomeAnother(why: CellError, group: string): Promise<void> {
    const { options: { log, folder }, dependencies: { links } } = this;
    log(`error: ${why.message}`);
    this.failure = new CellError("DATA_LOSS", `${why.message} ${WAITS_FOR_REPAIR}`, { cause: why });
    const closing = this.replica?.close();
    this.dependencies.interrupt(why);
    this.replica = undefined;
    while (!this.#isClosed && !links.led(group).some(({ introduction }) => introduction.leader !== this.id)) {
      const chosen = await this.dependencies.conflicts.check(group);
      if (chosen !== undefined && isRecoveryOf(chosen, group)) switchStore(folder, chosen);
      if (this.#hasToSwitch()) return await closing;
      this.#logWaiting(`waiting: ${WAITS_FOR_REPAIR}`);
      await this.#changes.after(this.#changes.count, undefined, POLL_MS);
    }
    if (this.#isClosed) return;
    const place = this.#folder.putAside("damaged");
    await closing;
    log(`the store is repaired from the other members: what was here is in ${place} now`);
    this.failure = undefined;
    this.#claimed = this.#record = undefined;
  }

  /**
   * The disk is full, or fails. A process that ends for that fails again when it starts, and the node agent gives it up for minutes:
   * this one goes on, and opens its log anew until that works. Throws if the disk refuses even the folder.
   */
  async #waitForDisk(why: CellError): Promise<void> {
    this.#logWaiting(`error: ${why.message}`);
    this.failure = why;
    const { replica } = this;
    this.replica = undefined;
    this.dependencies.interrupt(why);
    await replica?.close();
    await this.#claimed?.disk.close();
    const untilMs = performance.now() + DISK_MS;
    while (!this.#isClosed && performance.now() < untilMs) {
      await this.#changes.after(this.#changes.count, undefined, POLL_MS);
    }
    this.#claimed = MemberFolder.claim(this.options.folder);
    this.failure = this.#record = undefined;
  }

  /** The member that this folder is. A new name begins with its location, so that its successor can be told. */
  async #ownId(founder: string | undefined): Promise<string> {
    const node = await nodeId() ?? machineName();
    return this.#folder.memberId(founder, () => newMemberName(node, this.#folder.number));
  }

  /** Says what keeps the member waiting, now and then. */
  #logWaiting(text: string): void {
    this.#begun.resolve();
    const now = performance.now();
    if (now - this.#saidAtMs < LOG_AGAIN_MS) return;
    this.#saidAtMs = now;
    this.options.log(text);
  }
}
