/** The priorities of calls on an overloaded server, lowest first. On the wire, a priority is its index in this list. */
export const PRIORITIES = ["low", "medium", "high", "critical"] as const;

/** One of `PRIORITIES`. */
export type Priority = (typeof PRIORITIES)[number];
