import { CellError } from "../../base/mod.ts";

/** The error that an observer sees for a hedged call when another attempt has answered first. */
export const OVERTAKEN: CellError = new CellError("CANCELLED", "another instance has answered first");

/** The cause of a cancel at the caller's deadline. The handler sees CANCELLED; the call and its nested ones count as late. */
export const LATE: CellError = new CellError("DEADLINE_EXCEEDED", "the caller's deadline has passed");
