/** How much a call matters to an overloaded server, the least first. On the wire a priority is its place in this list. */
export const PRIORITIES = ["low", "medium", "high", "critical"] as const;

/** One of `PRIORITIES`. */
export type Priority = (typeof PRIORITIES)[number];
