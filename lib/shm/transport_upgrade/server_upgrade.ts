import { assert, toCellError } from "../../base/mod.ts";
import { NO_ACTIONS, outOfOrder, unreadable, type UpgradeAction, violation } from "./state_machine_action.ts";
import { isRingBytes } from "./message_fields.ts";
import { readUpgrade, refusal, type UpgradeHello, type UpgradeMessage, type UpgradeOffer } from "./upgrade_message.ts";
import { freshNonce, isProof, type Nonces, prove } from "./secret_proof.ts";

/** The options of a `ServerUpgrade`. */
export interface ServerUpgradeOptions {
  /**
   * Whether the kernel reports the client as this process's own user. No other user's memory is mapped, not even
   * root's.
   */
  readonly isSameUser: boolean;
  /** Returns the user's secret when a hello arrives. If it throws, the client is refused. */
  secret(): Uint8Array;
  /**
   * Reserves memory when a hello arrives, and returns the maximum ring size; undefined if none is left. The reservation
   * lasts until the upgrade fails or the connection ends. `openMemory` can still run out of memory.
   */
  grant(): number | undefined;
  /**
   * Creates a mailbox for the client's descriptor, if needed, when a hello arrives, and returns its name. If it throws,
   * the client is refused. @default none is needed
   */
  openMailbox?(): string | undefined;
  /** Generates the server's nonce. @default random bytes */
  nonce?(): Uint8Array;
}

type State =
  | { readonly name: "waiting" }
  | {
    readonly name: "challenged";
    readonly nonces: Nonces;
    readonly secret: Uint8Array;
    readonly ringBytesMax: number;
    readonly mailbox: string | undefined;
  }
  | { readonly name: "opening" | "accepted" | "moved" | "onSocket" | "broken" };

/** The client's messages that are valid in each state, for errors. */
const EXPECTED: { readonly [name in State["name"]]: string } = {
  waiting: "hello",
  challenged: "offer",
  opening: "nothing before the answer to its offer",
  accepted: "switch",
  moved: "nothing any more",
  onSocket: "nothing any more",
  broken: "nothing any more",
};

/**
 * The server's state machine for switching a connection to shared memory. It does no I/O: it takes messages and returns
 * actions.
 *
 * | state      | event                                          | next       | actions                         |
 * | ---------- | ---------------------------------------------- | ---------- | ------------------------------- |
 * | waiting    | hello                                          | challenged | send challenge                  |
 * | waiting    | hello of another version, from another user,   | onSocket   | send refuse, giveUp             |
 * |            | without secret or memory for it here           |            |                                 |
 * | challenged | offer, proof right, rings within the grant     | opening    | openMemory                      |
 * | challenged | offer, proof wrong                             | broken     | send refuse, violation          |
 * | challenged | offer of larger rings                          | broken     | violation                       |
 * | opening    | `onMemoryReady`                                | accepted   | send accept, startSendingInRing |
 * | opening    | `onMemoryFailed`                               | onSocket   | send refuse, giveUp             |
 * | accepted   | switch                                         | moved      | startReceivingInRing            |
 * | broken     | anything                                       | broken     |                                 |
 * | any else   | any other message                              | broken     | violation                       |
 *
 * A correct client offers memory only after it has verified the server's proof, so a wrong proof of its own is a
 * violation. A client that stops after the challenge ties up this object's state and, briefly, the memory that the
 * driver has reserved.
 */
export class ServerUpgrade {
  private state: State = { name: "waiting" };

  constructor(private readonly options: ServerUpgradeOptions) {}

  /** Handles the payload of an upgrade frame, from `start` to `end`. It keeps no reference to `bytes`. */
  onPayload(bytes: Uint8Array, start = 0, end = bytes.length): readonly UpgradeAction[] {
    if (this.state.name === "broken") return NO_ACTIONS;
    let message: UpgradeMessage;
    try {
      message = readUpgrade(bytes, start, end);
    } catch (error) {
      const { code, message } = toCellError(error);
      return code === "UNIMPLEMENTED" && this.state.name === "waiting"
        ? this.refuse(message)
        : this.broken(unreadable(error));
    }
    return this.onMessage(message);
  }

  /** Reports that the shared memory that the last `openMemory` action requested has been mapped. */
  onMemoryReady(): readonly UpgradeAction[] {
    assert(this.state.name === "opening", "memory was asked for");
    this.state = { name: "accepted" };
    return [{ kind: "send", message: { step: "accept" } }, { kind: "startSendingInRing" }];
  }

  /** Reports that `openMemory` has failed: the memory is missing, invalid or too large. */
  onMemoryFailed(error: unknown): readonly UpgradeAction[] {
    assert(this.state.name === "opening", "memory was asked for");
    return this.refuse(toCellError(error).message);
  }

  private onMessage(message: UpgradeMessage): readonly UpgradeAction[] {
    const { state } = this;
    const { step } = message;
    if (state.name === "waiting" && step === "hello") return this.onHello(message);
    if (state.name === "challenged" && step === "offer") return this.onOffer(message, state);
    if (state.name === "accepted" && step === "switch") return this.onSwitch();
    return this.broken(outOfOrder(message, EXPECTED[state.name]));
  }

  private onHello(hello: UpgradeHello): readonly UpgradeAction[] {
    const { isSameUser, nonce = freshNonce } = this.options;
    if (!isSameUser) return this.refuse("shared memory is for processes of one user");
    const ringBytesMax = this.options.grant();
    if (ringBytesMax === undefined) return this.refuse("this server has given out all the memory that it may");
    assert(isRingBytes(ringBytesMax), "a ring has a power of two of bytes within the layout's bounds");
    const nonces = { client: hello.nonce, server: nonce() };
    let proof: Uint8Array;
    let secret: Uint8Array;
    let mailbox: string | undefined;
    try {
      secret = this.options.secret();
      proof = prove("server", secret, nonces);
      mailbox = this.options.openMailbox?.();
    } catch (error) {
      return this.refuse(toCellError(error).message);
    }
    this.state = { name: "challenged", nonces, secret, ringBytesMax, mailbox };
    const challenge = { step: "challenge", nonce: nonces.server, proof, ringBytesMax } as const;
    return [{ kind: "send", message: mailbox === undefined ? challenge : { ...challenge, mailbox } }];
  }

  private onOffer(offer: UpgradeOffer, challenged: State & { name: "challenged" }): readonly UpgradeAction[] {
    const { memory, ringBytesMax, proof } = offer;
    if (!isProof(proof, "client", challenged.secret, challenged.nonces)) {
      const reason = "moving a connection into shared memory: the client's proof is wrong, it does not have the secret";
      return [{ kind: "send", message: refusal(reason) }, ...this.broken(violation("PERMISSION_DENIED", reason))];
    }
    if (ringBytesMax > challenged.ringBytesMax) {
      return this.broken(violation(
        "INVALID_ARGUMENT",
        `moving a connection into shared memory: expected rings of at most ${challenged.ringBytesMax} bytes, ` +
          `found an offer of ${ringBytesMax}`,
      ));
    }
    this.state = { name: "opening" };
    const { mailbox } = challenged;
    return [{ kind: "openMemory", memory, ringBytesMax, ...(mailbox !== undefined && { mailed: { mailbox, proof } }) }];
  }

  private onSwitch(): readonly UpgradeAction[] {
    this.state = { name: "moved" };
    return [{ kind: "startReceivingInRing" }];
  }

  private refuse(reason: string): readonly UpgradeAction[] {
    this.state = { name: "onSocket" };
    const message = refusal(reason);
    return [{ kind: "send", message }, { kind: "giveUp", reason: message.reason }];
  }

  private broken(violation: UpgradeAction): readonly UpgradeAction[] {
    this.state = { name: "broken" };
    return [violation];
  }
}
