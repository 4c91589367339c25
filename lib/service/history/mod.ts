/**
 * The history of a cluster: each node's journal, and the timeline that a reader merges from them.
 *
 * Nothing is replicated. A node records its own actions, and also the events that it sees on other nodes
 * (`lib/agent/history`). So the timeline still has the releases, failovers and outages of a node that is gone, or too
 * old to keep a journal. Entries about one event share a key, and become one line.
 *
 * The history is an aid, and no audit log: the times are those of each node's clock, and a command states its own user
 * unless it has come with the key of a grant.
 */
export { askHistory, type Timeline } from "./ask_history.ts";
export { describeEntry, formatLength, type KnownEntry, selectEntries } from "./entry.ts";
export { Journal } from "./journal.ts";
export { mergeHistories, moveKey, type TimelineEntry } from "./merge.ts";
