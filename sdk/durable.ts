import { outputHold } from "../lib/rpc/mod.ts";

/** Resolves when all writes so far are on the copies of `[cell.data]`; at once where there are none. Throws UNAVAILABLE. */
export async function durable(): Promise<void> {
  await outputHold()?.durable();
}
