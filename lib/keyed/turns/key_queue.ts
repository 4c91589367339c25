import { CellError, notStartedError, shortened } from "../../base/mod.ts";

/** The maximum number of calls that wait for one key. It leaves half of a connection's calls to the other keys. */
export const WAITING_CALLS_MAX = 512;
/** The number of turns that a nested call names. Their ids fit into one text of the metadata. */
const NAMED_TURNS_MAX = 16;

/** Tells this process's turns from those of other services. */
const ID_PREFIX = Math.random().toString(36).slice(2, 8);

/** A call that asks for a key. */
export interface Claimant {
  readonly key: string;
  readonly method: string;
  /** The service through which the call has come, for the name of a cycle. */
  readonly via: string | undefined;
  /** The ids of the turns that wait for this call; see `Metadata.turns`. */
  readonly turns: string | undefined;
  /** Called in a microtask when a call that had to wait gets the key. */
  onTurn(): void;
}

/** A call's place in the queue of its key. */
export class Turn {
  /** The waiting turns that this one's code has called, directly or through others. */
  callees: Set<Turn> | undefined;
  hasLeft = false;

  constructor(
    private readonly queues: KeyQueues,
    readonly id: string,
    readonly claimant: Claimant,
    readonly callers: readonly Turn[],
  ) {}

  /** The value of `Metadata.turns` for the calls that this turn makes. */
  get nestedTurns(): string {
    const { turns } = this.claimant;
    return turns === undefined ? this.id : [...turns.split(" "), this.id].slice(-NAMED_TURNS_MAX).join(" ").slice(-255);
  }

  get isRunning(): boolean {
    return this.queues.holderOf(this.claimant.key) === this;
  }

  /** Frees the key, or gives up waiting. Idempotent. */
  leave(): void {
    if (this.hasLeft) return;
    this.hasLeft = true;
    this.queues.remove(this);
  }
}

/** The queues of all keys. A key without a running call takes no memory. */
export class KeyQueues {
  /** The turns of each key in order. The first one runs. */
  readonly #queues = new Map<string, Turn[]>();
  readonly #running = new Map<string, Turn>();
  #count = 0;

  holderOf(key: string): Turn | undefined {
    return this.#queues.get(key)?.[0];
  }

  /** Returns the call's turn, which runs at once if the key is free. Throws if the call would wait for itself or too many wait. */
  enter(claimant: Claimant): Turn {
    const { key, method, turns } = claimant;
    const callers = turns?.split(" ").flatMap((id) => this.#running.get(id) ?? []) ?? [];
    const turn = new Turn(this, ID_PREFIX + (this.#count++).toString(36), claimant, callers);
    const queue = this.#queues.get(key);
    if (queue === undefined) {
      this.#queues.set(key, [turn]);
      this.#running.set(turn.id, turn);
      return turn;
    }
    const cycle = callers.length === 0 ? undefined : this.#pathToCaller(queue[0]!, callers, new Set());
    if (cycle !== undefined) throw cycleError([...cycle, turn]);
    if (queue.length > WAITING_CALLS_MAX) {
      const message = `calling ${method}: ${WAITING_CALLS_MAX} calls wait for the key ${keyText(key)} already`;
      throw notStartedError("RESOURCE_EXHAUSTED", message, { retryable: true, data: { limit: "WAITING_CALLS_MAX" } });
    }
    queue.push(turn);
    for (const caller of callers) (caller.callees ??= new Set()).add(turn);
    return turn;
  }

  /** See `Turn.leave`. */
  remove(turn: Turn): void {
    const queue = this.#queues.get(turn.claimant.key)!;
    const place = queue.indexOf(turn);
    queue.splice(place, 1);
    if (place > 0) return stopWaiting(turn);
    this.#running.delete(turn.id);
    const [next] = queue;
    if (next === undefined) return void this.#queues.delete(turn.claimant.key);
    stopWaiting(next);
    this.#running.set(next.id, next);
    // A long queue of synchronous calls would otherwise run on one stack, and before the answer of the first.
    queueMicrotask(() => next.hasLeft || next.claimant.onTurn());
  }

  /** Returns the turns by which `holder` waits for one of `callers`, down to the last caller. Undefined if it does not. */
  #pathToCaller(holder: Turn, callers: readonly Turn[], seen: Set<Turn>): Turn[] | undefined {
    if (callers.includes(holder)) return callers.slice(callers.indexOf(holder));
    if (seen.has(holder)) return undefined;
    seen.add(holder);
    for (const callee of holder.callees ?? []) {
      const rest = this.#pathToCaller(this.holderOf(callee.claimant.key)!, callers, seen);
      if (rest !== undefined) return [holder, callee, ...rest];
    }
    return undefined;
  }
}

/** Quotes a key for a message. */
export function keyText(key: string): string {
  return JSON.stringify(shortened(key, 60));
}

function stopWaiting(turn: Turn): void {
  for (const caller of turn.callers) caller.callees?.delete(turn);
}

function cycleError(path: readonly Turn[]): CellError {
  const steps = path.map(({ claimant: { method, key, via }, isRunning }, at) => {
    const call = `${method}(${keyText(key)})`;
    const isCalled = at > 0 && path[at]!.callers.includes(path[at - 1]!);
    if (at === 0 || (isRunning && !isCalled)) return at === 0 ? call : `, which waits for ${call}`;
    return via === undefined ? ` -> ${call}` : ` -> ${via} -> ${call}`;
  });
  return new CellError(
    "FAILED_PRECONDITION",
    `a cycle of calls would wait for its own key: ${steps.join("")}. ` +
      "Move the shared work into a plain function, or make the call with detached() and do not await it",
  );
}
