import type { Entry } from "../../../raft/core/log_entry.ts";
import type { MachineKind, StateMachine } from "../../../raft/core/testing/digest_state_machine.ts";
import { checksumOf } from "../checkpoint/checkpoint_block.ts";
import { type Answer, encodeCommand, KeyValueStore, type Operation } from "../mod.ts";
import { checkpointBytes, loadStore } from "./checkpoint_bytes.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A store as the state machine of a simulated member. */
export class StoreStateMachine implements StateMachine {
  /** To the last command. */
  answer: Answer | undefined;

  constructor(readonly store = new KeyValueStore()) {}

  get index(): number {
    return this.store.index;
  }

  get digest(): number {
    return checksumOf(this.save());
  }

  apply({ index, kind, data }: Entry): void {
    if (index <= this.index) return;
    if (kind !== "command") return this.store.skip(index);
    const answer = this.store.apply(index, data);
    if (answer.kind === "too_new") throw new Error(`entry ${index} has version ${answer.version}`);
    this.answer = answer;
  }

  save(): Uint8Array {
    return checkpointBytes(this.store);
  }
}

/** A command that puts a text. */
export function putCommand(key: string, text: string): Uint8Array {
  const put: Operation = { kind: "put", key, value: encoder.encode(text), isText: true, lease: 0 };
  return encodeCommand({
    caller: "client",
    action: { kind: "transaction", conditions: [], success: [put], failure: [] },
  });
}

export const STORE: MachineKind<StoreStateMachine> = {
  create: () => new StoreStateMachine(),
  load: (bytes) => new StoreStateMachine(loadStore(bytes)),
  encode: ({ key, value }) => putCommand(key, `${value}`),
  valueOf: ({ store }, key) => {
    const [item] = store.range("client", { key }).items;
    return item && Number(decoder.decode(item.value));
  },
};
