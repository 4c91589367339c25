import {
  type Action,
  type Answer,
  encodeCommand,
  KeyValueStore,
  type NumberedRequest,
  type Operation,
  OPERATIONS_MAX,
} from "../mod.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The only user of a store, who writes its log too. */
export class DirectClient {
  constructor(public store = new KeyValueStore(), readonly name = "user") {}

  /** Sends a command as somebody. */
  send(action: Action, caller = this.name, request?: NumberedRequest): Answer {
    const answer = this.store.apply(this.store.index + 1, encodeCommand({ caller, request, action }));
    if (answer.kind === "too_new") throw new Error("the command is too new");
    return answer;
  }

  /** Operations that happen together. */
  transact(...success: Operation[]): Answer {
    return this.send({ kind: "transaction", conditions: [], success, failure: [] });
  }

  put(key: string, text = "", lease = 0): Answer {
    return this.transact(put(key, text, lease));
  }

  /** Puts so many keys that begin with a prefix and go on with their number. */
  fill(prefix: string, count: number, lease = 0): void {
    const all = Array.from({ length: count }, (_, number) => put(`${prefix}${number}`, "", lease));
    for (let at = 0; at < count; at += OPERATIONS_MAX) this.transact(...all.slice(at, at + OPERATIONS_MAX));
  }

  delete(key: string): Answer {
    return this.transact({ kind: "delete", selection: { key } });
  }

  grant(ttlMs = 10_000): number {
    const answer = this.send({ kind: "grant_lease", ttlMs });
    if (answer.kind !== "lease") throw new Error(JSON.stringify(answer));
    return answer.lease;
  }

  /** All keys with their values. */
  get contents(): Record<string, string> {
    const { items } = this.store.range("", { prefix: "" });
    return Object.fromEntries(items.map(({ key, value }) => [key, decoder.decode(value)]));
  }
}

export function put(key: string, text = "", lease = 0): Operation {
  return { kind: "put", key, value: encoder.encode(text), isText: true, lease };
}
