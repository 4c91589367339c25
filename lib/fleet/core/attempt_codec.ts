/**
 * The encoding of an `Attempt`. The wire has no field for `Attempt.hook`: every release writes and compares the
 * sentences and the release id below, so none of them may change.
 */
import type { ByteReader, ByteWriter } from "../../base/mod.ts";
import { type Attempt, HOOK_OWED } from "./record_types.ts";
import { readChoice, readText, writeText } from "./field_codec.ts";

/** An item's index is its number on the wire. */
const STATES = ["none", "starting", "standby", "skipped", "failed"] as const;
/** Lets the longest status fit into a broadcast. */
const REASON_BYTES_MAX = 560;
const HOOK_REASONS = {
  due: "before_release runs",
  awaited: "it waits for before_release on another node",
  done: "before_release has succeeded",
  owed: "before_release has not run",
} as const;
const STARTING_HOOKS = ["due", "awaited", "done"] as const;
const FAILED_HOOK_PREFIX = "before_release";
const OWED_RELEASE = "ffffffffffffffff";

/** Returns an attempt's reason as it travels and as users read it, which includes the progress of its hook. */
export function attemptText({ hook, reason }: Attempt): string {
  return hook === undefined || hook === "failed" ? reason : HOOK_REASONS[hook];
}

/** Writes an attempt, or that there is none. A reason that is too long is cut. */
export function writeAttempt(writer: ByteWriter, attempt: Attempt | undefined): void {
  writer.uint8(STATES.indexOf(attempt?.state ?? "none"));
  if (attempt === undefined) return;
  writer.hex(attempt.hook === "owed" ? OWED_RELEASE : attempt.release);
  writeText(writer, attemptText(attempt), REASON_BYTES_MAX);
}

/** Reads what `writeAttempt` wrote. Throws `MalformedError`. */
export function readAttempt(reader: ByteReader): Attempt | undefined {
  const state = readChoice(reader, STATES, "the attempt");
  if (state === "none") return undefined;
  const release = reader.hex(8, "a release");
  const reason = readText(reader);
  if (state === "standby" && release === OWED_RELEASE) return HOOK_OWED;
  if (state === "failed" && reason.startsWith(FAILED_HOOK_PREFIX)) return { state, release, reason, hook: "failed" };
  const hook = STARTING_HOOKS.find((one) => state === "starting" && reason === HOOK_REASONS[one]);
  return hook === undefined ? { state, release, reason } : { state, release, reason: "", hook };
}
