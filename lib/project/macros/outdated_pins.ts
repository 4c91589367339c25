import { CellError } from "../../base/mod.ts";
import type { MacroInput } from "../../schema/mod.ts";
import type { Pin } from "./lock_file.ts";
import { digestOf } from "./text_digest.ts";
import type { Answered } from "./macro_caller.ts";

/** A macro's answer as the lock file records it, with digests instead of the files' texts. */
export type PinnedAnswer = Pick<Pin, "properties" | "files">;

/** The answer with a digest in place of each file's text. */
export function pinnedAnswer({ properties, files }: Answered): PinnedAnswer {
  return { properties, files: Object.fromEntries(Object.entries(files).map(([path, text]) => [path, digestOf(text)])) };
}

/** Whether two answers have the same properties and files. */
export function isSameAnswer(a: PinnedAnswer, b: PinnedAnswer): boolean {
  return JSON.stringify([a.properties, a.files]) === JSON.stringify([b.properties, b.files]);
}

/**
 * Detects that a macro has changed: returns a recorded answer (pin) that the macro no longer gives for the same input.
 * It tests the pins that the new pin `fresh` would replace, or else one other pin of the macro. Throws as `ask` does,
 * unless the macro rejects the input.
 */
export async function outdatedPin(
  fresh: Pin,
  pins: readonly Pin[],
  ask: (input: MacroInput) => Promise<Answered>,
): Promise<Pin | undefined> {
  const ofMacro = pins.filter(({ macro }) => macro === fresh.macro);
  const replaced = ofMacro.filter(({ file, type, input, files }) =>
    file === fresh.file && type === fresh.type || input === fresh.input ||
    Object.keys(files).some((path) => Object.hasOwn(fresh.files, path))
  );
  for (const pin of replaced.length > 0 ? replaced : ofMacro.slice(0, 1)) {
    const answer = pin.input === fresh.input ? fresh : await ask(pin.question).then(pinnedAnswer, unlessRefused);
    if (answer === undefined || !isSameAnswer(answer, pin)) return pin;
  }
  return undefined;
}

function unlessRefused(error: unknown): undefined {
  if (error instanceof CellError && error.code === "INVALID_ARGUMENT") return undefined;
  throw error;
}
