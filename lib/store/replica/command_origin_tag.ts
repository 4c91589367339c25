import { ByteReader, ByteWriter } from "../../base/mod.ts";

/** A command's unique id in the log and in transit, which distinguishes otherwise identical commands. */
export interface Tag {
  /** A random id for one run of the member that received the command from its client. */
  readonly origin: number;
  /** The command's sequence number within that run. */
  readonly number: number;
}

/** The tag of the store's internal commands, whose answers no client waits for. */
export const STORE_TAG: Tag = { origin: 0, number: 0 };

const TAG_BYTES = 16;

/** Returns a log entry's data: the tag's origin and number (u64 each), then the command. */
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
