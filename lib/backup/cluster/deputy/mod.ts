/**
 * The deputy: the one further node that has the place's credentials, and goes on while gossip says that the writer is away.
 *
 * The writer hands it its settings (`briefing.ts`). The deputy always collects the cluster's code, settings and store keys,
 * since some may be on the writer alone. While it acts, the owners of data reach the place through it, in the same
 * generation and so without a new snapshot, and it uploads states of its own.
 *
 * **Both may write at once**, in a partition or when the writer returns. So the deputy's states and pieces lie in
 * `cluster/deputy/`, where it alone prunes the recent ones, and no state names a piece of the other node. A restore takes
 * the writer's state, and merges the deputy's into it by content (`place/deputy_states.ts`): records by their clocks, and
 * the store by when each node last read it. A restore's new generation ends the deputy's writes like the old writer's.
 *
 * Turned down: one series of states for both nodes. The last one would win, and a writer that is cut off keeps writing.
 */
export { Briefing } from "./briefing.ts";
export { Deputy } from "./deputy.ts";
export { deputyNamed } from "./deputy_checks.ts";
export { statusFromAfar } from "./status_from_afar.ts";
