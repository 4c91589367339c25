import type { KeyValueStore } from "../mod.ts";
import type { RetryingClient } from "./retrying_client.ts";

/** Writes one key after the other, each in a numbered request that is sent again and again: each has to happen once. */
export class ExactlyOnceClient {
  /** Requests that were answered. */
  done = 0;

  constructor(private readonly client: RetryingClient, private readonly name: string) {
    client.command({ caller: name, action: { kind: "open_session", lease: 0 } }, (answer) => {
      if (answer.kind !== "session") throw new Error(`${name} gets no session: ${JSON.stringify(answer)}`);
      this.#write(answer.session, 1);
    });
  }

  /** A key that was put twice has another version. */
  check(store: KeyValueStore): void {
    const { items } = store.range(this.name, { prefix: `${this.name}/` });
    const twice = items.find(({ version }) => version !== 1);
    if (twice !== undefined) throw new Error(`exactly once: ${twice.key} was put ${twice.version} times`);
    if (items.length < this.done) {
      throw new Error(`exactly once: ${this.name} had ${this.done} answers, and ${items.length} keys are there`);
    }
  }

  #write(session: number, number: number): void {
    const key = `${this.name}/${number}`;
    const put = { kind: "put", key, value: new Uint8Array(1), isText: false, lease: 0 } as const;
    const action = { kind: "transaction", conditions: [], success: [put], failure: [] } as const;
    const request = { session, number, firstOpen: number };
    this.client.command({ caller: this.name, request, action }, (answer) => {
      if (answer.kind !== "transaction") throw new Error(`${key} was refused: ${JSON.stringify(answer)}`);
      this.done++;
      this.#write(session, number + 1);
    });
  }
}
