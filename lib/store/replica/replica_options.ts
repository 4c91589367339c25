import type { CellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { Message } from "../../raft/mod.ts";
import type { FolderDisk } from "../storage/mod.ts";
import type { Tag } from "./command_origin_tag.ts";

/** The options of `Replica.open`. */
export interface ReplicaOptions {
  readonly member: string;
  readonly disk: FolderDisk;
  /** Set if the member founds a new group. @default it already has a group, or waits for a leader */
  readonly founding?: Founding | undefined;
  readonly observer: ReplicaObserver;
  log(line: string): void;
}

/** The initial contents of a new group. */
export interface Founding {
  /** The contents with which the new store starts, copied from an earlier store. @default an empty store */
  readonly restored?: KeyValueStore | undefined;
}

/** Callbacks for the output and events of a `Replica`. */
export interface ReplicaObserver {
  /** Sends Raft messages now. Delivery need not be reliable. */
  send(messages: readonly Message[]): void;
  /** A command was applied. */
  onCommand(tag: Tag, answer: Answer): void;
  /** Called when the replica has applied its first log entry of a later Raft term. */
  onTerm(term: number): void;
  /** Called when a snapshot from the Raft term `term` has replaced log entries that this member had not applied. */
  onSnapshot(term: number): void;
  /** Called after each batch of inputs has been processed. */
  onTurn(nowMs: number): void;
  /** Called when the replica has failed and stopped. */
  onFailure(error: CellError): void;
}
