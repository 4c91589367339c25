/** Whether an editor has attached its debugger to this process through BUN_INSPECT. */
export const HAS_DEBUGGER = Boolean(process.env["BUN_INSPECT"]);

/** Hides the debugger's address from child processes, which would try to listen on it too, and fail. */
export function hideDebuggerFromChildren(): void {
  delete process.env["BUN_INSPECT"];
  delete process.env["BUN_INSPECT_NOTIFY"];
}
