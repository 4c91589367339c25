import { ByteReader, ByteWriter } from "../../base/mod.ts";

/** Tells commands apart that are the same, in the log and on the way to it. */
export interface Tag {
  /** An incarnation of the member that took the command from its client. */
  readonly origin: number;
  /** Counts the commands of that incarnation. */
  readonly number: number;
}

/** Of commands that nobody waits for. */
export const STORE_TAG: Tag = { origin: 0, number: 0 };

const TAG_BYTES = 16;

/** An entry of the log: the tag (u64 each), and the command. */
export function tagCommand({ origin, number }: Tag, command: Uint8Array): Uint8Array {
  return new ByteWriter(TAG_BYTES + command.length).uint53(origin).uint53(number).raw(command).finish();
}

export function tagOf(data: Uint8Array): Tag {
  const reader = new ByteReader(data);
  return { origin: reader.uint53("the origin of a command"), number: reader.uint53("the number of a command") };
}

/** The command without its tag, as a view. */
export function commandOf(data: Uint8Array): Uint8Array {
  return data.subarray(TAG_BYTES);
}
