/** The messages between two agents about events, as MessagePack. A receiver checks them against these types. */
import { GrowableBuffer, KIB, MIB } from "../../base/mod.ts";
import { compileCodec, kindsType, objectType as object, orNull, type Type } from "../../schema/mod.ts";
import {
  type BacklogCounts,
  type ChannelReply,
  type ChannelRequest,
  DEMANDS_MAX,
  ERROR_LENGTH_MAX,
  KEY_LENGTH_MAX,
  PAYLOAD_BYTES_MAX,
  SHARDS,
  type StoredJob,
  type SyncMessage,
  WAITING_EVENTS_MAX,
} from "../core/mod.ts";
import { OPEN_RUNS_MAX, type RunResult, type ScheduleRecord, SPANS_MAX } from "../schedule_core/mod.ts";
import {
  type Acknowledgement,
  COMPARED_MAX,
  type Comparison,
  type DeadPage,
  type DeadRow,
  type DelayedCount,
  type DelayedHead,
  type DelayedRow,
  type NumberedEvent,
  type Superseded,
} from "../storage/mod.ts";
import type { EventTotals } from "../../service/agent_api/mod.ts";

/** Encodes and decodes the messages of one type. Both methods throw INVALID_ARGUMENT. */
export interface MessageCodec<T> {
  encode(value: T): Uint8Array;
  decode(bytes: Uint8Array): T;
}

/** The event counts of one handler on one node. */
export interface NodeCounts extends BacklogCounts {
  readonly dead: number;
}

/** A waiting event that is being handed over to another node. */
export interface MovedEvent {
  readonly id: string;
  readonly publishedAtMs: number;
  readonly payload: Uint8Array;
  readonly jobs: readonly Omit<StoredJob, "dueAtMs">[];
}

/** One version of a schedule's record. */
export interface RecordCopy {
  readonly handler: string;
  /** Increases with each compare-and-swap of the record. */
  readonly version: number;
  /** Whether the Raft store holds the original. If so, nodes may change the record only through the store. */
  readonly isInStore: boolean;
  readonly record: ScheduleRecord;
}

/** An attempt of a scheduled run on this node whose end the agent has not seen. */
export interface StartedAttempt {
  readonly handler: string;
  /** The process id of the instance that runs the attempt. */
  readonly pid: number;
  readonly startedMs: number;
}

/** The requests that one agent sends to another, each with the types of its argument and its reply. */
export interface Questions {
  news: [SyncMessage, SyncMessage];
  readSchedule: [handler: string, { copy: RecordCopy | null; wallMs: number }];
  offerSchedule: [RecordCopy, isTaken: boolean];
  counts: [null, NodeCounts[]];
  delayedCounts: [null, DelayedCount[]];
  delayed: [event: string | null, DelayedHead[]];
  compareDelayed: [Comparison, Superseded[]];
  dead: [id: string | null, DeadRow[]];
  retry: [id: string, handlers: string[]];
  drop: [id: string, handlers: string[]];
  purge: [{ services: string[]; delayed: string[] }, count: number];
  totals: [null, EventTotals];
  /** Reports the sender's totals, and how many of its events wait for a free slot on the receiver. */
  backlog: [{ totals: EventTotals; demand: { handler: string; events: number }[] }, null];
  deadPage: [after: number, DeadPage];
  /**
   * Retries one page of dead letters. Pass null and 0 as `sinceMs` and `fromMs` at first, then the values of the last
   * reply. The reply names the handler of each retried letter.
   */
  retryPage: [
    { handlers: string[]; sinceMs: number | null; fromMs: number },
    { retried: string[]; sinceMs: number; fromMs: number },
  ];
  /**
   * Hands over one page of waiting events. The receiver refuses unless it has capacity for `remaining` events,
   * including this page. A resent page has the same `id`.
   */
  adopt: [{ id: string | null; events: MovedEvent[]; remaining: number }, null];
  adoptDelayed: [DelayedRow[], null];
  adoptDead: [DeadRow[], null];
  /** Sends the unacknowledged events of bundles over a link. */
  numbered: [NumberedEvent[], Acknowledgement[]];
}

const name: Type = { kind: "string", maxLength: 1024 };
const number: Type = { kind: "number", minimum: 0, maximum: Number.MAX_SAFE_INTEGER };
const share: Type = { kind: "number", minimum: 0, maximum: 1 };
const flag: Type = { kind: "boolean" };
const shard: Type = { kind: "integer", format: "u16", maximum: SHARDS - 1 };
const key = orNull({ kind: "string", maxLength: KEY_LENGTH_MAX });
const message: Type = { kind: "string", maxLength: ERROR_LENGTH_MAX };
const payload: Type = { kind: "bytes", maxLength: PAYLOAD_BYTES_MAX };
const ofShard = { ticket: number, handler: name, shard };

/** The codec for a batch of requests on a channel. */
export const REQUESTS: MessageCodec<ChannelRequest[]> = codecOf(listOf(kindsType({
  deliver: {
    ...{ ticket: number, handler: name, instance: name, id: name, key, attempt: number, publishedAtMs: number },
    ...{ urgency: number, isSuspect: flag, payload },
  },
  claim: ofShard,
  wake: { handler: name },
})));

const handlerReport = object({ handler: name, isSlow: flag, moved: listOf(object({ shard, to: name })) });
const results = ["done", "failed", "rejected", "crashed", "returned", "refused"];

/** The codec for a batch of replies on a channel. */
export const REPLIES: MessageCodec<ChannelReply[]> = codecOf(listOf(kindsType({
  report: {
    room: object({ cores: number, memoryBytes: number, freeCores: number, freeBytes: number }),
    instances: listOf(
      object({ name, share: orNull(share), busy: share, waiting: listOf(number), handlers: listOf(handlerReport) }),
    ),
  },
  grant: ofShard,
  outcome: { ticket: number, result: { kind: "union", members: results.map(literal) }, code: name, message },
})));

const party: Type = {
  kind: "object",
  properties: {
    service: { type: name },
    sinceMs: { type: number },
    isCandidate: { type: flag, optional: true },
    package: { type: name, optional: true },
    events: { type: { kind: "string", maxLength: 4 * MIB } },
  },
};

/** The codec for sync requests and replies, and for the file in which a node saves the handler registry. */
export const SYNC_MESSAGE: MessageCodec<SyncMessage> = codecOf(object({
  versions: listOf(object({ node: name, version: number })),
  declarations: listOf(object({ node: name, version: number, parties: listOf(party) })),
}));

const delayedHead = { id: name, event: name, key, dueAtMs: number, publishedAtMs: number };
const keeper: Type = { kind: "union", members: ["asker", "answerer", "both"].map(literal) };
const counts = object({ handler: name, waiting: number, running: number, oldestMs: orNull(number), dead: number });
const deadRow = object({
  ...{ id: name, handler: name, key, publishedAtMs: number, diedAtMs: number, attempts: number },
  ...{ code: name, message, payload: orNull(payload) },
});

const totals = object({ waiting: number, delayed: number, dead: number });
const demand = object({ handler: name, events: { kind: "number", minimum: 0, maximum: WAITING_EVENTS_MAX } });
const movedJob = object({ handler: name, key, keyRule: { kind: "string" }, attempts: number, failures: number });
const movedEvent = object({ id: name, publishedAtMs: number, payload, jobs: listOf(movedJob) });
const NOTHING = codecOf<null>({ kind: "null" });

const eventNumber: Type = { kind: "number", minimum: 0, maximum: 2 ** 52 };
const acknowledgements = listOf(object({
  ...{ handler: name, last: eventNumber, firstHeld: orNull(eventNumber) },
  unfinished: { kind: "array", items: shard, maxItems: SHARDS },
}));
/** The longest `shardBy` with the longest `ranges` is shorter. */
const keyRule: Type = { kind: "string", maxLength: 32 * KIB };

/** The codecs for the events in a bundle, and for their acknowledgements. */
export const NUMBERED_EVENTS: MessageCodec<NumberedEvent[]> = codecOf(listOf(object({
  ...{ handler: name, number: eventNumber, previous: eventNumber },
  ...{ id: name, key, keyRule, publishedAtMs: number, payload },
})));
export const ACKNOWLEDGEMENTS: MessageCodec<Acknowledgement[]> = codecOf(acknowledgements);

/** The latest time in a schedule's record. */
export const SCHEDULE_TIME_MS_MAX: number = Date.UTC(9999, 0);

const time: Type = { kind: "number", minimum: 0, maximum: SCHEDULE_TIME_MS_MAX };
const id: Type = { kind: "string", pattern: "^[A-Za-z0-9_-]+$", maxLength: 64 };
const runResult = object({ id, atMs: time, error: orNull(message) });
const openRun = object({ id, atMs: time, publisher: id, runner: orNull(id), attempts: number, isLost: flag });
const record = object({
  rule: name,
  covered: { kind: "array", items: object({ fromMs: time, toMs: time }), maxItems: SPANS_MAX },
  runs: { kind: "array", items: openRun, maxItems: OPEN_RUNS_MAX },
  last: orNull(runResult),
});
const recordCopy = object({ handler: name, version: number, isInStore: flag, record });

/** The codec for a schedule's record. The Raft store holds the same structure as JSON. */
export const RECORD_COPY: MessageCodec<RecordCopy> = codecOf(recordCopy);
/** The codec for the file in which a node saves its schedule state. */
export const SCHEDULE_FILE: MessageCodec<
  { copies: RecordCopy[]; confirmed: string[]; results: readonly RunResult[]; attempts: readonly StartedAttempt[] }
> = codecOf(
  object({
    copies: listOf(recordCopy),
    confirmed: listOf(name),
    results: listOf(runResult),
    attempts: listOf(object({ handler: name, pid: number, startedMs: number })),
  }),
);

/** The codecs of `Questions`. */
export const QUESTIONS: {
  readonly [Name in keyof Questions]: [MessageCodec<Questions[Name][0]>, MessageCodec<Questions[Name][1]>];
} = {
  news: [SYNC_MESSAGE, SYNC_MESSAGE],
  readSchedule: [codecOf(name), codecOf(object({ copy: orNull(recordCopy), wallMs: number }))],
  offerSchedule: [RECORD_COPY, codecOf(flag)],
  delayedCounts: [codecOf({ kind: "null" }), codecOf(listOf(object({ event: name, count: number, nextAtMs: number })))],
  delayed: [codecOf(orNull(name)), codecOf(listOf(object(delayedHead)))],
  compareDelayed: [
    codecOf(object({ heads: { kind: "array", items: object(delayedHead), maxItems: COMPARED_MAX }, keeper })),
    codecOf(listOf(object({ id: name, replacedAtMs: orNull(number) }))),
  ],
  counts: [NOTHING, codecOf(listOf(counts))],
  dead: [codecOf(orNull(name)), codecOf(listOf(deadRow))],
  retry: [codecOf(name), codecOf(listOf(name))],
  drop: [codecOf(name), codecOf(listOf(name))],
  purge: [codecOf(object({ services: listOf(name), delayed: listOf(name) })), codecOf(number)],
  totals: [NOTHING, codecOf(totals)],
  backlog: [codecOf(object({ totals, demand: { kind: "array", items: demand, maxItems: DEMANDS_MAX } })), NOTHING],
  deadPage: [codecOf(number), codecOf(object({ letters: listOf(deadRow), next: orNull(number) }))],
  retryPage: [
    codecOf(object({ handlers: listOf(name), sinceMs: orNull(number), fromMs: number })),
    codecOf(object({ retried: listOf(name), sinceMs: number, fromMs: number })),
  ],
  adopt: [codecOf(object({ id: orNull(name), events: listOf(movedEvent), remaining: number })), NOTHING],
  adoptDelayed: [
    codecOf(
      listOf(object({ ...delayedHead, publisher: name, handlers: { kind: "string" }, hasCopies: flag, payload })),
    ),
    NOTHING,
  ],
  adoptDead: [codecOf(listOf(deadRow)), NOTHING],
  numbered: [NUMBERED_EVENTS, ACKNOWLEDGEMENTS],
};

/** Compiles the codec of a whole message. Its errors call the message `what`. */
export function codecOf<T>(type: Type, what = "message"): MessageCodec<T> {
  const codec = compileCodec(type, {}, what);
  return {
    encode(value) {
      const writer = new GrowableBuffer();
      codec.encode(value, writer);
      return writer.written();
    },
    decode: (bytes) => codec.decode(bytes, 0, bytes.length) as T,
  };
}

function listOf(items: Type): Type {
  return { kind: "array", items };
}

function literal(value: string): Type {
  return { kind: "literal", value };
}
