import type { Command } from "../command.ts";
import type { Answer, Condition, KeyValue, Operation, RangeOptions, Result, Selection, Transaction } from "../mod.ts";

/** A key as it is in the model: a plain object that a new value replaces. */
type Item = KeyValue;

interface ItemChange {
  readonly key: string;
  readonly entry: Item | undefined;
  readonly previous: Item | undefined;
}

interface ModelSession {
  readonly lease: number;
  readonly answers: Map<number, Answer>;
}

const encoder = new TextEncoder();

/** Compares two texts by their bytes in UTF-8. */
export function compareTexts(a: string, b: string): number {
  return Buffer.compare(encoder.encode(a), encoder.encode(b));
}

/**
 * The store as one would explain it: all keys of every revision in a plain array, each in the order of bytes. It knows no
 * limits and no permissions.
 */
export class ReferenceModel {
  /** By revision. */
  readonly states: (readonly Item[])[] = [[]];
  /** By revision, as far as somebody has asked. */
  readonly #changes: ItemChange[][] = [];
  readonly #leases = new Set<number>();
  readonly #sessions = new Map<number, ModelSession>();

  get revision(): number {
    return this.states.length - 1;
  }

  get leases(): number[] {
    return [...this.#leases];
  }

  /** What the command has to be answered; undefined if it has to be refused. */
  apply(index: number, { request, action }: Command): Answer | undefined {
    const session = request && this.#sessions.get(request.session);
    if (request !== undefined) {
      if (session === undefined || !this.#hasLease(session.lease)) return undefined;
      const known = session.answers.get(request.number);
      if (known !== undefined) return known.kind === "refused" ? undefined : known;
    }
    const answer = this.#act(index, action);
    session?.answers.set(request!.number, answer ?? { kind: "refused", code: "UNKNOWN", message: "" });
    return answer;
  }

  /** The changes of a revision: keys with what they were before. */
  changesOf(revision: number): readonly ItemChange[] {
    return this.#changes[revision] ??= this.#compare(revision);
  }

  #compare(revision: number): ItemChange[] {
    const before = this.states[revision - 1]!;
    const after = this.states[revision]!;
    const keys = [...new Set([...before, ...after].map(({ key }) => key))].sort(compareTexts);
    const find = (items: readonly Item[], key: string) => items.find((item) => item.key === key);
    return keys.map((key) => ({ key, entry: find(after, key), previous: find(before, key) }))
      .filter(({ entry, previous }) => entry !== previous);
  }

  range(revision: number, selection: Selection, options: RangeOptions): Extract<Result, { kind: "range" }> {
    const { limit = Infinity, isReverse, keysOnly, after } = options;
    const selected = this.states[revision]!.filter(({ key }) => isSelected(key, selection));
    const ordered = isReverse ? selected.toReversed() : selected;
    const rest = ordered.filter(({ key }) => {
      return after === undefined || compareTexts(key, after) * (isReverse ? -1 : 1) > 0;
    });
    const items = rest.slice(0, limit).map((item) => keysOnly ? { ...item, value: new Uint8Array(0) } : item);
    return { kind: "range", items, count: selected.length, hasMore: rest.length > items.length };
  }

  #hasLease(lease: number): boolean {
    return lease === 0 || this.#leases.has(lease);
  }

  #act(index: number, action: Command["action"]): Answer | undefined {
    switch (action.kind) {
      case "transaction":
        return this.#transact(action);
      case "grant_lease":
        this.#leases.add(index);
        return { kind: "lease", lease: index, ttlMs: action.ttlMs };
      case "end_leases": {
        const leases = [...new Set(action.leases)].filter((lease) => this.#leases.delete(lease));
        const now = this.states.at(-1)!;
        const rest = now.filter(({ lease }) => !leases.includes(lease));
        if (rest.length < now.length) this.states.push(rest);
        return { kind: "leases_ended", leases, keys: now.length - rest.length, revision: this.revision };
      }
      case "open_session":
        if (!this.#hasLease(action.lease)) return undefined;
        this.#sessions.set(index, { lease: action.lease, answers: new Map() });
        return { kind: "session", session: index };
      default:
        return { kind: "done" };
    }
  }

  #transact({ conditions, success, failure }: Transaction): Answer | undefined {
    const before = this.states.at(-1)!;
    const succeeded = conditions.every((condition) => {
      return holds(condition, before.find(({ key }) => key === condition.key));
    });
    const revision = this.revision + 1;
    const operations = succeeded ? success : failure;
    if (operations.some((operation) => operation.kind === "put" && !this.#hasLease(operation.lease))) return undefined;
    const results: Result[] = [];
    this.states.push(before);
    for (const operation of operations) results.push(this.#run(revision, operation));
    if (this.#compare(revision).length === 0) this.states.pop();
    return { kind: "transaction", succeeded, revision: this.revision, results };
  }

  #run(revision: number, operation: Operation): Result {
    const now = this.states[revision]!;
    switch (operation.kind) {
      case "put": {
        const { key, value, isText, lease } = operation;
        const old = now.find((item) => item.key === key);
        const createRevision = old?.createRevision ?? revision;
        const version = old === undefined ? 1 : old.version + (old.modRevision === revision ? 0 : 1);
        const item = { key, value, isText, lease, createRevision, modRevision: revision, version };
        const others = now.filter((other) => other !== old);
        this.states[revision] = [...others, item].sort((a, b) => compareTexts(a.key, b.key));
        return { kind: "put" };
      }
      case "delete": {
        const rest = now.filter(({ key }) => !isSelected(key, operation.selection));
        this.states[revision] = rest;
        return { kind: "delete", count: now.length - rest.length };
      }
      case "range":
        return this.range(revision, operation.selection, operation.options);
    }
  }
}

function isSelected(key: string, selection: Selection): boolean {
  if ("key" in selection) return key === selection.key;
  if ("prefix" in selection) return key.startsWith(selection.prefix);
  const { from, to } = selection;
  return compareTexts(key, from) >= 0 && (to === undefined || compareTexts(key, to) < 0);
}

function holds(condition: Condition, item: Item | undefined): boolean {
  if (condition.kind === "exists") return (item !== undefined) === condition.expected;
  if (condition.kind === "value") {
    if (item === undefined) return condition.is === "different";
    return isTrue(condition.is, Buffer.compare(item.value, condition.value));
  }
  const numbers = {
    version: item?.version,
    create_revision: item?.createRevision,
    mod_revision: item?.modRevision,
    lease: item?.lease,
  };
  return isTrue(condition.is, (numbers[condition.kind] ?? 0) - condition.number);
}

function isTrue(is: "equal" | "different" | "less" | "greater", difference: number): boolean {
  return { equal: difference === 0, different: difference !== 0, less: difference < 0, greater: difference > 0 }[is];
}
