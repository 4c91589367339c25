import { mkdirSync } from "node:fs";
import { alignedDelayMs, CellError, logFailure, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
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
  noteRevision,
  readStoreRecord,
  replaceStore,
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
/**
 * The time without a leader after which a member checks whether it was removed. A group with a majority elects a leader
 * sooner.
 */
const LEADERLESS_MS = 5 * SECOND;
/** The retry interval after a disk error. */
const DISK_MS = 2 * SECOND;
/** The error codes that indicate a disk problem. */
const DISK_CODES: ReadonlySet<string> = new Set(["RESOURCE_EXHAUSTED", "UNAVAILABLE"]);
/** The minimum interval between log lines about why the member is waiting. */
const LOG_AGAIN_MS = 10 * MINUTE;

/** The advice for a member with damaged files. */
const WAITS_FOR_REPAIR = "This member gets the store from the other members as soon as they have a leader. " +
  "If no other member has the store, make a new one of a snapshot: cell consensus recover FILE";

/** The options of a store member. */
export interface MemberOptions {
  /** The role's schema, with the name of its service. */
  readonly schema: Schema;
  /** The name of this process's instance. */
  readonly instance: string;
  /** The folder of the service. */
  readonly folder: string;
  log(line: string): void;
  /** Called when the member cannot continue in this process. */
  end(): void;
}

/**
 * How a member exits. "stays": it remains in the group. "left": it has left the group. "ended": it was the last member,
 * and the store ends with it.
 */
export type ExitKind = "stays" | "left" | "ended";

/** The dependencies of `MemberLifecycle`. */
export interface LifecycleDependencies {
  readonly links: MemberLinks;
  readonly conflicts: ConflictingStores;
  readonly observer: Omit<ReplicaObserver, "onFailure">;
  /** Called when a replica has been opened. */
  onOpen(): void;
  /** Called when the replica closes. The outcome of the commands in flight is then unknown. */
  interrupt(error: CellError): void;
}

/**
 * Runs a store member's life cycle: it finds or founds its store, takes part in it, and starts again under a new name
 * if its log becomes unusable.
 */
export class MemberLifecycle {
  /** The member's name in the Raft group; undefined until it has a folder. */
  id: string | undefined;
  replica: Replica | undefined;
  /** The error that keeps the member from working, if any. */
  failure: CellError | undefined;
  /**
   * Whether the member withholds its Raft messages after a start, because a replacement for its store may run on a node
   * that it has not heard from yet.
   */
  isMuted = true;
  /** Whether the process is stopping. It then does not join the group, where it would stay as a silent member. */
  isEnding = false;
  readonly discovery: StoreDiscovery;
  /** The member's folder; undefined until it could claim one. */
  #claimed: MemberFolder | undefined;
  #record: StoreRecord | undefined;
  /** The pending restore, with the store that will replace this one. */
  #restoring: { readonly successor: Successor; readonly done: PromiseWithResolvers<void> } | undefined;
  #saidAtMs = -Infinity;
  #isClosed = false;
  #end: Promise<void> = Promise.resolve();
  readonly #begun = Promise.withResolvers<void>();
  /** Notified when something may have changed for the member. */
  readonly #changes = new Notifier();

  constructor(private readonly options: MemberOptions, private readonly dependencies: LifecycleDependencies) {
    const { schema, folder } = options;
    this.discovery = new StoreDiscovery(schema.name, folder, dependencies.links, (founder) => this.#ownId(founder));
  }

  get #folder(): MemberFolder {
    return this.#claimed!;
  }

  /** The id of the store that this member belongs to. */
  get group(): string | undefined {
    return this.#record?.group;
  }

  /**
   * Starts the member. Resolves when the log is open, or when the member must wait for other members, who can find it
   * only once it serves.
   */
  async begin(): Promise<void> {
    this.#end = this.#live();
    await this.#begun.promise;
  }

  /** Wakes the life cycle's loop, so that it checks the member's situation again. */
  notify(): void {
    this.#changes.notify();
  }

  /** Founds the store, if there is none. */
  found(): void {
    this.discovery.allowFounding();
    this.#changes.notify();
  }

  /** Replaces this store with `successor`. Resolves when the new store is on disk. */
  async restore(successor: Successor): Promise<void> {
    if (this.#restoring !== undefined) throw new CellError("ABORTED", "restoring a store: another restore is running");
    const done = Promise.withResolvers<void>();
    this.#restoring = { successor, done };
    this.#changes.notify();
    await done.promise;
  }

  /** Stops the member. The caller must close the links first. */
  async close(exitKind: ExitKind): Promise<void> {
    this.#isClosed = true;
    this.#changes.notify();
    await this.#end;
    await this.replica?.close();
    await this.#claimed?.disk.close();
    if (exitKind === "left") this.#folder.remove();
    if (exitKind !== "ended") return;
    // Delete the record, so that this machine can join another store.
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

  /** Reports whether this member, or another member on this machine, is switching to a different store. */
  #hasToSwitch(): boolean {
    if (this.#restoring !== undefined) return true;
    const group = readStoreRecord(this.options.folder)?.group;
    return this.#record !== undefined && group !== undefined && group !== this.#record.group;
  }

  /**
   * Closes the replica, and writes the successor if a restore is pending. The record on disk then decides which store
   * the member joins.
   */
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
      const found = await this.discovery.poll();
      if (found !== undefined) {
        await this.#chooseFolder(found);
        return found;
      }
      this.#logWaiting(`waiting: ${this.discovery.diagnosis}`);
      await this.#changes.after(seen, undefined, POLL_MS);
    }
    return undefined;
  }

  /**
   * Ensures that this member has a folder for the record's store. Deletes restored backups, which are no longer needed,
   * and moves the log of a replaced store aside.
   */
  async #chooseFolder({ group, founder }: StoreRecord): Promise<void> {
    const { folder, log } = this.options;
    if (founder !== undefined && await this.#ownId(founder) === founder) return;
    const restored = restoredFolders(folder);
    forgetRestored(folder);
    // If this member's folder has no log, claim a folder anew: that of the restored backup, or one with a log that has
    // appeared meanwhile.
    if (!this.#folder.hasLog) {
      await this.#changeFolder(() => {
        if (restored.length > 0) this.#folder.remove();
        // Recreate the folders: the store identifies a member's location by its folder number, which is not 1 after a
        // recovery.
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
    // Do this while the folder is still locked, or another process could claim it.
    clearAway();
    await this.#folder.disk.close();
    this.#claimed = MemberFolder.claim(this.options.folder);
  }

  /** Runs as a member until it is closed or has to take a new identity. Throws if it cannot continue. */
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

  /** Founds a new store, with the data of a restored backup if there is one. Deletes any unfinished earlier attempt. */
  async #found(member: string, group: string): Promise<Replica> {
    const { folder, log } = this.options;
    this.#folder.clear();
    const restored = await this.discovery.takeContents();
    const replica = await this.#open(member, { restored });
    // Remove `founder` from the record, now that this member has written its log.
    replaceStore(folder, { group });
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

  /**
   * Joins the group if needed, and keeps checking the membership. Returns when closed or when it has to switch stores;
   * throws if this member was removed.
   */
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
      // Switch to the chosen store if it is a recovery of this one, or if this member never joined and so has no data
      // to lose.
      if (chosen !== undefined && (isRecoveryOf(chosen, group) || voters.length === 0)) {
        return switchStore(this.options.folder, chosen);
      }
      if (this.isMuted) this.isMuted = others.length === 0 && this.#missesNode(id, voters) && !await hasHeardCluster();
      if (conflicts.warning !== undefined) this.#logWaiting(`warn: ${conflicts.warning}`);
      const now = performance.now();
      if (leaderId !== undefined) leaderSeenAtMs = now;
      // Once this member is in the group, a restored backup is obsolete: a founder has built the store from it.
      if (voters.length > 0 && !isLetIn) forgetRestored(this.options.folder);
      isLetIn = voters.length > 0;
      if (isLetIn) this.#noteRevision();
      if (!this.isEnding) {
        if (!isLetIn) await this.#askToJoin(id, others);
        else if (now - leaderSeenAtMs > LEADERLESS_MS) await assertStillMember(id, others);
      }
      await this.#changes.after(seen, undefined, leaderId === undefined ? POLL_MS : alignedDelayMs(CHECK_MS));
    }
  }

  /** Whether a voter of another node does not answer. */
  #missesNode(id: string, voters: readonly string[]): boolean {
    const { links } = this.dependencies;
    return voters.some((voter) => nodeOfMember(voter) !== nodeOfMember(id) && !links.isAnswering(voter));
  }

  /**
   * Saves the store's revision, and only logs a failure: the home may be on a different, full disk while the log still
   * works.
   */
  #noteRevision(): void {
    const note = () => noteRevision(this.options.schema.name, this.replica!.store.revision);
    logFailure((line) => this.#logWaiting(line), "warn: noting the revision of the store", note);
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
   * Handles an unusable log. Once other members are known to have the store, moves the folder aside and starts again as
   * a new member.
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
   * Waits out a full or failing disk, reopening the log until that works. Exiting would cause a crash loop, after which
   * the agent would not restart the process for minutes. Throws if even the folder cannot be opened.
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

  /**
   * Returns the member id of this folder. A new id starts with the folder's location, so the group can tell which
   * member it replaces.
   */
  async #ownId(founder: string | undefined): Promise<string> {
    const node = await nodeId() ?? machineName();
    return this.#folder.memberId(founder, () => newMemberName(node, this.#folder.number));
  }

  /** Logs why the member is waiting, at most once per `LOG_AGAIN_MS`. */
  #logWaiting(text: string): void {
    this.#begun.resolve();
    const now = performance.now();
    if (now - this.#saidAtMs < LOG_AGAIN_MS) return;
    this.#saidAtMs = now;
    this.options.log(text);
  }
}
