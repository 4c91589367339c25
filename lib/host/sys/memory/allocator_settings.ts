/**
 * Variables for a process that wakes several times a second at rest. The runtime's allocator reads them at the start. By default
 * it searches the heap for free pages after a wake-up, up to ten times a second, which takes a fifth of such a process's CPU time.
 */
export const QUIET_ALLOCATOR: Readonly<Record<string, string>> = { MIMALLOC_PURGE_HOLES_MIN_INTERVAL: "2000" };
