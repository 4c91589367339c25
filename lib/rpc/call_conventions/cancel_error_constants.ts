import { CellError } from "../../base/mod.ts";

/** How a call ends, for its observer, when another attempt was faster. */
export const OVERTAKEN: CellError = new CellError("CANCELLED", "another instance has answered first");

/** The cause of a cancel at the caller's deadline. The handler sees CANCELLED; the call and its nested ones count as late. */
export const LATE: CellError = new CellError("DEADLINE_EXCEEDED", "the caller's deadline has passed");
