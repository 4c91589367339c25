import { CellError } from "../../base/mod.ts";

/** The error that an observer sees for a hedged call when another attempt has answered first. */
export const OVERTAKEN: CellError = new CellError("CANCELLED", "another instance has answered first");

/**
 * The `cause` of a cancellation that the caller sent because its deadline passed. The handler sees CANCELLED, but the
 * call, and the calls that its handler made, are counted as DEADLINE_EXCEEDED.
 */
export const LATE: CellError = new CellError("DEADLINE_EXCEEDED", "the caller's deadline has passed");
