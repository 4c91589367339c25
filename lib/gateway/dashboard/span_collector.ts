import { type Code, SECOND, toCellError } from "../../base/mod.ts";
import { latestOfEachGroup, type RecordedSpan } from "../../rpc/recording/mod.ts";
import type { ProcessSpans, SpanCursors } from "../../service/agent_api/mod.ts";
import type { SpanSource } from "../poller/mod.ts";

/** The maximum number of spans kept. The oldest are dropped, but failed and slow ones last. */
export const SPANS_MAX = 10_000;
/** The minimum interval between reads of one node, however many pages are open. */
const READING_MS_MIN = SECOND / 2;

/** A span, and the process that has recorded it. */
export interface CollectedSpan extends RecordedSpan {
  readonly node: string;
  readonly instance: string;
  /** The service of that instance. */
  readonly recorder: string;
}

interface NodeState {
  cursors: SpanCursors;
  /** When the node may be read next; Infinity while a read is in flight. */
  dueAtMs: number;
  /** The error code of the last attempt to fetch the node's spans, if it failed. */
  failure?: Code | undefined;
}

/** Fetches the spans of all nodes on request, and keeps the latest ones in memory. */
export class SpanCollector {
  /** The collected spans, by id. */
  readonly spans = new Map<string, CollectedSpan>();
  #nodes = new Map<string, NodeState>();

  constructor(private readonly sources: () => readonly SpanSource[]) {}

  /** The names of the nodes whose last reading has failed, each with the error's code. */
  get missing(): string[] {
    return this.sources().flatMap(({ id, name }) => {
      const failure = this.#nodes.get(id)?.failure;
      return failure === undefined ? [] : `${name} (${failure})`;
    });
  }

  /** Reads each node that is due. Never rejects. `nowMs` is monotonic. */
  async collect(nowMs: number): Promise<void> {
    const sources = this.sources();
    this.#nodes = new Map(
      sources.map(({ id }) => [id, this.#nodes.get(id) ?? { cursors: {}, dueAtMs: nowMs }]),
    );
    await Promise.all(sources.map(async ({ id, name, read }) => {
      const state = this.#nodes.get(id)!;
      if (nowMs < state.dueAtMs) return;
      state.dueAtMs = Infinity;
      const processes = await read(state.cursors).catch((error: unknown) =>
        void (state.failure = toCellError(error).code)
      );
      state.dueAtMs = nowMs + READING_MS_MIN;
      if (processes === undefined) return;
      state.failure = undefined;
      const before = new Map(Object.entries(state.cursors));
      state.cursors = Object.fromEntries(
        processes.map(({ instance, spans }) => [instance, spans.at(-1)?.id ?? before.get(instance) ?? ""]),
      );
      this.#add(name, processes);
    }));
  }

  #add(node: string, processes: readonly ProcessSpans[]): void {
    const all = this.spans;
    for (const { service: recorder, instance, spans } of processes) {
      for (const span of spans) {
        const known = all.get(span.id);
        if (known === undefined || replaces(span, known)) all.set(span.id, { ...span, node, instance, recorder });
      }
    }
    if (all.size <= SPANS_MAX) return;
    // Drop a tenth at once, so that most reads need no sorting.
    const byEnd = [...all.values()].sort((a, b) => a.startMs + a.durationMs - b.startMs - b.durationMs);
    const ids = new Set<string | null>(latestOfEachGroup(byEnd, SPANS_MAX / 4).map(({ id }) => id));
    const steps = byEnd.filter(({ parent }) => ids.has(parent)).slice(-SPANS_MAX / 4);
    for (const { id } of steps) ids.add(id);
    for (const { id } of byEnd.filter(({ id }) => !ids.has(id)).slice(0, all.size - 0.9 * SPANS_MAX)) all.delete(id);
  }
}

/** A request can have several spans under its id, as with a password check. A failed one wins, or else the longest. */
function replaces(span: RecordedSpan, known: RecordedSpan): boolean {
  if (span.kind !== "request" || known.kind !== "request") return false;
  return (Number(span.code !== "OK") - Number(known.code !== "OK") || span.durationMs - known.durationMs) > 0;
}
