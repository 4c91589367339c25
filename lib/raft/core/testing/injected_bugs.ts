import { replaceMethod } from "../../../base/testing/mod.ts";
import { ApplyQueue } from "../apply_queue.ts";
import { ConfigurationHistory } from "../configuration_history.ts";
import { Leader } from "../leader.ts";
import { Log } from "../log.ts";
import { MemberChanges } from "../member_changes.ts";
import { MemberState } from "../member_state.ts";
import { RaftOutbox } from "../raft_outbox.ts";
import { ReadIndexQueue } from "../read_index_queue.ts";
import { PendingDiskWrites } from "../pending_disk_writes.ts";
import { FaultyDisk } from "./faulty_disk.ts";
import { SimulatedMember } from "./simulated_member.ts";

/** A mistake that others have made, and how to make it here: `inject` gives what takes it back. */
export interface Bug {
  readonly name: string;
  /** It is found within so many seeds: ten times as many as it mostly takes. */
  readonly seeds: number;
  readonly inject: () => () => void;
}

/** As `replaceMethod`, for a getter. */
function replaceGetter<T extends object, Name extends keyof T & string>(
  prototype: T,
  name: Name,
  make: (original: (this: T) => T[Name]) => (this: T) => T[Name],
): () => void {
  const original = Object.getOwnPropertyDescriptor(prototype, name)!;
  Object.defineProperty(prototype, name, { ...original, get: make(original.get!) });
  return () => Object.defineProperty(prototype, name, original);
}

export const BUGS: readonly Bug[] = [
  {
    name: "an entry of an old term is committed by counting",
    seeds: 100,
    inject: () => replaceMethod(Leader.prototype, "isDecidable", () => () => true),
  },
  {
    name: "votes and promises are forgotten in a crash",
    seeds: 2_000,
    inject: () => {
      const writeAll = replaceMethod(FaultyDisk.prototype, "write", (original) =>
        function (this: FaultyDisk, write) {
          const { ballot } = write;
          original.call(this, { ...write, ballot: ballot && { ...ballot, votedFor: undefined } });
        });
      const wait = replaceMethod(SimulatedMember.prototype, "startsAtMs", () => () => -Number.MAX_SAFE_INTEGER);
      return () => {
        writeAll();
        wait();
      };
    },
  },
  {
    name: "two votes are given in a term",
    seeds: 100,
    inject: () => replaceGetter(MemberState.prototype, "votedFor", () => () => undefined),
  },
  {
    name: "a vote is given to a candidate that lacks entries",
    seeds: 50,
    inject: () => replaceMethod(Log.prototype, "isCoveredBy", () => () => true),
  },
  {
    name: "a read is answered without asking if the leader still leads",
    seeds: 2_000,
    inject: () =>
      replaceMethod(ReadIndexQueue.prototype, "takeConfirmed", (original) =>
        function (this: ReadIndexQueue) {
          return original.call(this, Infinity);
        }),
  },
  {
    name: "a new leader answers reads before it knows what is committed",
    seeds: 50,
    inject: () => replaceGetter(MemberState.prototype, "hasCommittedInTerm", () => () => true),
  },
  {
    name: "an old message cuts off entries that were acknowledged",
    seeds: 50,
    inject: () => replaceMethod(Log.prototype, "firstDifference", () => ({ length }) => length === 0 ? -1 : 0),
  },
  {
    name: "a failed sync is taken for a good one",
    seeds: 100,
    inject: () => replaceMethod(SimulatedMember.prototype, "ignoresBadSync", () => () => true),
  },
  {
    name: "a leader counts itself before its disk has the entry",
    seeds: 100,
    inject: () =>
      replaceMethod(PendingDiskWrites.prototype, "take", (original) =>
        function (this: PendingDiskWrites, log, nowMs) {
          const write = original.call(this, log, nowMs);
          this.durableIndex = log.lastIndex;
          return write;
        }),
  },
  {
    name: "a follower acknowledges before its disk has the entry",
    seeds: 100,
    inject: () =>
      replaceMethod(RaftOutbox.prototype, "sendWhenDurable", () =>
        function (this: RaftOutbox, message) {
          this.send(message);
        }),
  },
  {
    name: "a write counts for entries that have replaced its own",
    seeds: 2_000,
    inject: () => replaceMethod(PendingDiskWrites.prototype, "invalidateFrom", () => () => {}),
  },
  {
    name: "entries are applied before they are committed",
    seeds: 50,
    inject: () =>
      replaceMethod(ApplyQueue.prototype, "take", (original) =>
        function (this: ApplyQueue, log) {
          return original.call(this, log, log.lastIndex);
        }),
  },
  {
    name: "only the new half of a joint configuration decides",
    seeds: 100,
    inject: () =>
      replaceGetter(ConfigurationHistory.prototype, "current", (original) =>
        function () {
          return { ...original.call(this), outgoing: [] };
        }),
  },
  {
    name: "a change of members begins before the last one is committed",
    seeds: 100,
    inject: () => replaceGetter(MemberChanges.prototype, "isSettled", () => () => true),
  },
  {
    name: "a snapshot leaves the entries behind it that were there",
    seeds: 100,
    inject: () =>
      replaceMethod(Log.prototype, "reset", (original) =>
        function (this: Log, base) {
          const tail = base.index < this.lastIndex ? this.slice(base.index + 1, this.lastIndex, Infinity) : [];
          original.call(this, base);
          for (const entry of tail) this.append(entry);
        }),
  },
];
