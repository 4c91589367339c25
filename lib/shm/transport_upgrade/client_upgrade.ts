import { assert, toCellError } from "../../base/mod.ts";
import { RING_BYTES_MAX } from "../memory/mod.ts";
import { NO_ACTIONS, outOfOrder, unreadable, type UpgradeAction } from "./state_machine_action.ts";
import { isRingBytes, UPGRADE_VERSION } from "./message_fields.ts";
import { type MemoryHandle, readUpgrade, type UpgradeChallenge, type UpgradeMessage } from "./upgrade_message.ts";
import { freshNonce, isProof, prove } from "./secret_proof.ts";

/** The options of a `ClientUpgrade`. */
export interface ClientUpgradeOptions {
  /** Returns the user's secret when the challenge arrives. If it throws, the connection stays on the socket. */
  secret(): Uint8Array;
  /**
   * The maximum ring size in bytes: a power of two. The server may lower it.
   * @default RING_BYTES_MAX
   */
  ringBytesMax?: number;
  /** Generates the client's nonce. @default random bytes */
  nonce?(): Uint8Array;
}

type State =
  | { readonly name: "idle" }
  | { readonly name: "greeted"; readonly nonce: Uint8Array }
  | { readonly name: "creating"; readonly proof: Uint8Array; readonly ringBytesMax: number }
  | { readonly name: "offered" | "moved" | "onSocket" | "broken" };

/**
 * The error message for a server that fails to prove the shared secret. The two sides may have read it from different
 * homes, or before and after it was replaced.
 */
const WRONG_PROOF =
  "the server's proof is wrong: it has another secret than keys/local.key in this process's home of " +
  "Cell. Use one CELL_HOME for both, or restart the service.";

/** The server's messages that are valid in each state, for errors. */
const EXPECTED: { readonly [name in State["name"]]: string } = {
  idle: "nothing before a hello",
  greeted: "challenge or refuse",
  creating: "nothing before an offer",
  offered: "accept or refuse",
  moved: "nothing any more",
  onSocket: "nothing any more",
  broken: "nothing any more",
};

/**
 * The client's state machine for switching a connection to shared memory. It does no I/O: it takes messages and returns
 * actions.
 *
 * | state    | event                         | next     | actions                                               |
 * | -------- | ----------------------------- | -------- | ----------------------------------------------------- |
 * | idle     | `start`                       | greeted  | send hello                                            |
 * | greeted  | challenge, proof right        | creating | createMemory                                          |
 * | greeted  | challenge, wrong or no secret | onSocket | giveUp                                                |
 * | greeted  | refuse                        | onSocket | giveUp                                                |
 * | creating | `onMemoryReady`               | offered  | send offer                                            |
 * | creating | `onMemoryFailed`              | onSocket | giveUp                                                |
 * | offered  | accept                        | moved    | startReceivingInRing, send switch, startSendingInRing |
 * | offered  | refuse                        | onSocket | giveUp                                                |
 * | broken   | anything                      | broken   |                                                       |
 * | any else | any other message             | broken   | violation                                             |
 *
 * A server with a wrong proof learns nothing and gets no memory, but keeps its connection. The kernel has confirmed
 * that it is the same user, and it may simply have read the secret before that was replaced.
 */
export class ClientUpgrade {
  private state: State = { name: "idle" };
  private readonly ringBytesMax: number;

  constructor(private readonly options: ClientUpgradeOptions) {
    this.ringBytesMax = options.ringBytesMax ?? RING_BYTES_MAX;
    assert(isRingBytes(this.ringBytesMax), "a ring has a power of two of bytes within the layout's bounds");
  }

  /** Starts the upgrade with a hello. Call it only once. */
  start(): readonly UpgradeAction[] {
    assert(this.state.name === "idle", "a connection is moved once");
    const nonce = (this.options.nonce ?? freshNonce)();
    this.state = { name: "greeted", nonce };
    return [{ kind: "send", message: { step: "hello", version: UPGRADE_VERSION, nonce } }];
  }

  /** Handles the payload of an upgrade frame, from `start` to `end`. It keeps no reference to `bytes`. */
  onPayload(bytes: Uint8Array, start = 0, end = bytes.length): readonly UpgradeAction[] {
    if (this.state.name === "broken") return NO_ACTIONS;
    let message: UpgradeMessage;
    try {
      message = readUpgrade(bytes, start, end);
    } catch (error) {
      return this.broken(unreadable(error));
    }
    return this.onMessage(message);
  }

  /** Reports that `createMemory` has succeeded. The server opens the memory with `handle`. */
  onMemoryReady(handle: MemoryHandle): readonly UpgradeAction[] {
    const { state } = this;
    assert(state.name === "creating", "memory was asked for");
    const { proof, ringBytesMax } = state;
    this.state = { name: "offered" };
    return [{ kind: "send", message: { step: "offer", proof, memory: handle, ringBytesMax } }];
  }

  /** Reports that `createMemory` has failed. */
  onMemoryFailed(error: unknown): readonly UpgradeAction[] {
    assert(this.state.name === "creating", "memory was asked for");
    return this.giveUp(toCellError(error).message);
  }

  private onMessage(message: UpgradeMessage): readonly UpgradeAction[] {
    const { state } = this;
    const { step } = message;
    if (state.name === "greeted" && step === "challenge") return this.onChallenge(message, state.nonce);
    if (state.name === "offered" && step === "accept") return this.onAccept();
    if ((state.name === "greeted" || state.name === "offered") && step === "refuse") {
      return this.giveUp(`the server refuses: ${message.reason}`);
    }
    return this.broken(outOfOrder(message, EXPECTED[state.name]));
  }

  private onChallenge(challenge: UpgradeChallenge, nonce: Uint8Array): readonly UpgradeAction[] {
    const nonces = { client: nonce, server: challenge.nonce };
    let proof: Uint8Array;
    try {
      const secret = this.options.secret();
      if (!isProof(challenge.proof, "server", secret, nonces)) {
        return this.giveUp(WRONG_PROOF);
      }
      proof = prove("client", secret, nonces);
    } catch (error) {
      return this.giveUp(toCellError(error).message);
    }
    const ringBytesMax = Math.min(challenge.ringBytesMax, this.ringBytesMax);
    this.state = { name: "creating", proof, ringBytesMax };
    const { mailbox } = challenge;
    return [{ kind: "createMemory", ringBytesMax, ...(mailbox !== undefined && { mailed: { mailbox, proof } }) }];
  }

  private onAccept(): readonly UpgradeAction[] {
    this.state = { name: "moved" };
    return [
      { kind: "startReceivingInRing" },
      { kind: "send", message: { step: "switch" } },
      { kind: "startSendingInRing" },
    ];
  }

  private giveUp(reason: string): readonly UpgradeAction[] {
    this.state = { name: "onSocket" };
    return [{ kind: "giveUp", reason }];
  }

  private broken(violation: UpgradeAction): readonly UpgradeAction[] {
    this.state = { name: "broken" };
    return [violation];
  }
}
