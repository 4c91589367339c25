import { CellError, type Code, toCellError } from "../../base/mod.ts";
import type { MemoryHandle, UpgradeMessage } from "./upgrade_message.ts";

/** The details for sending a memory descriptor to a server that cannot open it through /proc. */
export interface MailedMemory {
  /** The mailbox's name, from the server's challenge. */
  readonly mailbox: string;
  /** The client's proof, which is sent with the descriptor. */
  readonly proof: Uint8Array;
}

/**
 * An action for the driver, which performs a list of them in order. A memory action is always last in its list; the
 * driver reports its outcome with `onMemoryReady` or `onMemoryFailed`, which return the next actions.
 */
export type UpgradeAction =
  /** Commit this frame to the socket. */
  | { readonly kind: "send"; readonly message: UpgradeMessage }
  /**
   * Client only: create memory whose rings may grow to `ringBytesMax`, and send it to the mailbox if `mailed` is set.
   */
  | { readonly kind: "createMemory"; readonly ringBytesMax: number; readonly mailed?: MailedMemory }
  /** The server only: map the client's memory, after checking everything about it. */
  | {
    readonly kind: "openMemory";
    readonly memory: MemoryHandle;
    readonly ringBytesMax: number;
    readonly mailed?: MailedMemory;
  }
  /**
   * From now on, send frames through this side's ring. Frames committed earlier still go through the socket, and arrive
   * first.
   */
  | { readonly kind: "startSendingInRing" }
  /** From now on, read frames from the peer's ring. Both sides have mapped the memory, so its name can be removed. */
  | { readonly kind: "startReceivingInRing" }
  /** The connection stays on the socket permanently. Release the memory, if there is any. */
  | { readonly kind: "giveUp"; readonly reason: string }
  /** The peer broke a rule: end the connection with this error. */
  | { readonly kind: "violation"; readonly error: CellError };

/** Nothing to do. */
export const NO_ACTIONS: readonly UpgradeAction[] = [];

/** Returns the action that ends the connection with an error. */
export function violation(code: Code, message: string): UpgradeAction {
  return { kind: "violation", error: new CellError(code, message) };
}

/** Returns the violation for a message that is not valid in the current state. */
export function outOfOrder({ step }: UpgradeMessage, expected: string): UpgradeAction {
  return violation(
    "INVALID_ARGUMENT",
    `moving a connection into shared memory: expected ${expected}, found step ${step}`,
  );
}

/** Returns the violation for a malformed message. */
export function unreadable(thrown: unknown): UpgradeAction {
  return violation("INVALID_ARGUMENT", toCellError(thrown).message);
}
