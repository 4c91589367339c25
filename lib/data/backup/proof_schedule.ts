import { DAY } from "../../base/mod.ts";

/** Each object of the newest state is read once in this much run time. */
export const PROOF_MS: number = 7 * DAY;

/** An object, and the run time at which it is to be read. */
export interface ProofTurn {
  readonly name: string;
  readonly dueMs: number;
}

/**
 * Returns the objects whose turn comes after the run time `fromMs` and up to `toMs`, each once and in order. The hash of
 * its name gives an object its moment in the week, so other objects may come and go without it being skipped.
 */
export function proofTurns(names: readonly string[], fromMs: number, toMs: number): ProofTurn[] {
  return names.flatMap((name) => {
    const offsetMs = Bun.hash.xxHash32(name) / 2 ** 32 * PROOF_MS;
    const dueMs = offsetMs + Math.floor((toMs - offsetMs) / PROOF_MS) * PROOF_MS;
    return dueMs > fromMs ? [{ name, dueMs }] : [];
  }).sort((one, other) => one.dueMs - other.dueMs);
}
