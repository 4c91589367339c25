import { assert, type GrowableBuffer } from "../../base/mod.ts";
import { type Codec, unknownCodec } from "../../schema/mod.ts";
import type { SharedMemoryHandle } from "../../host/sys/mod.ts";
import { beginFrame, endFrame, HEADER_BYTES, Kind, UPGRADE_BYTES_MAX } from "../../net/wire/mod.ts";
import { Fields } from "./message_fields.ts";
import { NONCE_BYTES, PROOF_BYTES } from "./secret_proof.ts";

/** Longest reason of a refusal, in UTF-16 code units. */
export const REASON_LENGTH_MAX = 200;
/** How the server finds the client's memory: a descriptor of the client's process, or a name. */
export type MemoryHandle = SharedMemoryHandle;

/** The client's request to switch to shared memory. */
export interface UpgradeHello {
  readonly step: "hello";
  readonly version: number;
  readonly nonce: Uint8Array;
}

/**
 * The server's answer to a hello. It proves that the server knows the user's secret, and gives the largest ring buffer
 * size that the server allows.
 */
export interface UpgradeChallenge {
  readonly step: "challenge";
  readonly nonce: Uint8Array;
  readonly proof: Uint8Array;
  readonly ringBytesMax: number;
  /**
   * Set if the server cannot open the client's descriptors: the mailbox to send the descriptor to, relative to the
   * socket's folder.
   */
  readonly mailbox?: string;
}

/**
 * The client's answer to a challenge. It proves that the client knows the user's secret, and tells the server how to
 * open the shared memory.
 */
export interface UpgradeOffer {
  readonly step: "offer";
  readonly proof: Uint8Array;
  readonly memory: MemoryHandle;
  readonly ringBytesMax: number;
}

/** The server's message that it has mapped the shared memory. It sends all further frames through its ring. */
export interface UpgradeAccept {
  readonly step: "accept";
}

/** The client's last upgrade message. It sends all further frames through its ring. */
export interface UpgradeSwitch {
  readonly step: "switch";
}

/** The server declines the upgrade, and the connection stays on the socket. */
export interface UpgradeRefuse {
  readonly step: "refuse";
  readonly reason: string;
}

/** A message in an upgrade frame. */
export type UpgradeMessage =
  | UpgradeHello
  | UpgradeChallenge
  | UpgradeOffer
  | UpgradeAccept
  | UpgradeSwitch
  | UpgradeRefuse;

let sharedCodec: Codec | undefined;

/** Appends a whole upgrade frame. */
export function writeUpgrade(writer: GrowableBuffer, message: UpgradeMessage): void {
  const start = beginFrame(writer, Kind.upgrade, 0, 0, 0, 0, 0);
  codec().encode(message, writer);
  endFrame(writer, start);
  assert(writer.length - start <= HEADER_BYTES + UPGRADE_BYTES_MAX, "an upgrade message fits its frame");
}

/**
 * Parses an upgrade frame's payload, from `start` to `end`, without keeping a reference to it. Unknown fields are
 * skipped. Throws UNIMPLEMENTED for a hello of another version, and INVALID_ARGUMENT for a malformed message.
 */
export function readUpgrade(bytes: Uint8Array, start = 0, end = bytes.length): UpgradeMessage {
  const fields = new Fields(codec().decode(bytes, start, end));
  const step = fields.step;
  switch (step) {
    case "hello":
      return { step, version: fields.version(), nonce: fields.bytes("nonce", NONCE_BYTES) };
    case "challenge":
      return {
        step,
        nonce: fields.bytes("nonce", NONCE_BYTES),
        proof: fields.bytes("proof", PROOF_BYTES),
        ringBytesMax: fields.ringBytes("ringBytesMax"),
        ...(fields.has("mailbox") && { mailbox: fields.mailbox("mailbox") }),
      };
    case "offer":
      return {
        step,
        proof: fields.bytes("proof", PROOF_BYTES),
        memory: fields.memory("memory"),
        ringBytesMax: fields.ringBytes("ringBytesMax"),
      };
    case "accept":
    case "switch":
      return { step };
    case "refuse":
      return { step, reason: shortReason(fields.text("reason")) };
    default:
      throw fields.unexpected("step", "hello, challenge, offer, accept, switch or refuse");
  }
}

/** A refusal with a reason for people. */
export function refusal(reason: string): UpgradeRefuse {
  return { step: "refuse", reason: shortReason(reason) };
}

/** Truncates a reason to one line without control characters. */
function shortReason(reason: string): string {
  return reason.replace(/\p{C}+/gu, " ").slice(0, REASON_LENGTH_MAX).toWellFormed();
}

function codec(): Codec {
  return sharedCodec ??= unknownCodec("upgrade");
}
