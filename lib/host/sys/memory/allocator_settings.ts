/**
 * Environment variables that reduce the allocator's CPU use in a process that wakes several times a second while idle.
 * By default, the runtime's allocator scans the heap for free pages after a wake-up, up to ten times a second, which
 * takes a fifth of such a process's CPU time. A longer interval costs memory under load: with 2 s, the store's leader
 * held about a fifth more than with 500 ms in the benchmark `consensus-memory`.
 */
export const QUIET_ALLOCATOR: Readonly<Record<string, string>> = { MIMALLOC_PURGE_HOLES_MIN_INTERVAL: "500" };
