/**
 * Turns what user code throws into text for a log. `errorText` prints an error with its causes, and `userFrames` keeps the
 * stack frames of the user's own files. `listenFailureOf` recognises a server that could not listen, and `portOwner` names
 * the process that has the port.
 */
export { errorDetails, errorText, thrownText } from "./error_text.ts";
export { listenFailureOf } from "./listen_failure.ts";
export { ownerOfPortIn, portOwner } from "./port_owner.ts";
export { userFrames, withoutPackagePath } from "./user_stack_frames.ts";
