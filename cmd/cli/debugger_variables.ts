/** Whether an editor has attached its debugger to this process by the runtime's variable. */
export const HAS_DEBUGGER = Boolean(process.env["BUN_INSPECT"]);

/** Keeps the debugger's address from child processes. A child would listen there too, and fail. */
export function hideDebuggerFromChildren(): void {
  delete process.env["BUN_INSPECT"];
  delete process.env["BUN_INSPECT_NOTIFY"];
}
