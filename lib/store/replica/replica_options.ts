import type { CellError } from "../../base/mod.ts";
import type { Answer, KeyValueStore } from "../kv/mod.ts";
import type { Message } from "../../raft/mod.ts";
import type { FolderDisk } from "../storage/mod.ts";
import type { Tag } from "./command_origin_tag.ts";

/** What a replica is made of. */
export interface ReplicaOptions {
  readonly member: string;
  readonly disk: FolderDisk;
  /** The member begins a new group. @default it has one, or waits for its leader */
  readonly founding?: Founding | undefined;
  readonly observer: ReplicaObserver;
  log(line: string): void;
}

/** How a group begins. */
export interface Founding {
  /** Another store, which the new one continues. @default it begins empty */
  readonly restored?: KeyValueStore | undefined;
}

/** Hears what the replica does. */
export interface ReplicaObserver {
  /** The messages are to be sent now; they may get lost. */
  send(messages: readonly Message[]): void;
  /** A command was applied. */
  onCommand(tag: Tag, answer: Answer): void;
  /** An entry of a later term than before was applied. */
  onTerm(term: number): void;
  /** A snapshot of this term has replaced entries that were not applied here. */
  onSnapshot(term: number): void;
  /** The work of a turn is done. */
  onTurn(nowMs: number): void;
  /** The replica cannot go on, and does nothing any more. */
  onFailure(error: CellError): void;
}
