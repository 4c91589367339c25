/** The rules by which a state of the deputy adds to one of the writer. Both may have been written in a partition. */
import { DAY } from "../../../base/mod.ts";
import type { ClusterFacts, ListedState, SavedService, State } from "./state.ts";

/** A deputy's state adds nothing to a state that is so much later. It could bring back records of removed things. */
const OUTDATED_MS = 14 * DAY;

/** A state with its time. */
export interface DatedState extends State {
  readonly timeMs: number;
}

/** Whether a deputy's state is of no use to a state of that generation and time. */
export function isOutdated(
  deputy: ListedState,
  { generation, timeMs }: Pick<ListedState, "generation" | "timeMs">,
): boolean {
  return deputy.generation !== generation || timeMs - deputy.timeMs > OUTDATED_MS;
}

/** Chooses among the deputy's states the one that adds to `writer` in a restore to `atMs`. */
export function deputyStateFor(
  writer: ListedState,
  all: readonly ListedState[],
  atMs: number,
): ListedState | undefined {
  return all.findLast((state) => state.timeMs <= atMs && !isOutdated(state, writer));
}

/** Whether the deputy has the later keys of the store. A writer that is cut off goes on storing its outdated ones. */
export function hasLaterStore(deputy: State, writer: DatedState): boolean {
  return (deputy.storeAtMs ?? 0) > (writer.storeAtMs ?? writer.timeMs);
}

/** The facts of both states. Each service comes from the state with its later record, as when the records are merged. */
export function mergedFacts(writer: DatedState, deputy: DatedState): ClusterFacts {
  const [earlier, later] = deputy.timeMs > writer.timeMs ? [writer, deputy] : [deputy, writer];
  const serviceOf = (name: string): SavedService | undefined => {
    // The files of a removed service are those of the writer's node.
    const [old, recent] = [earlier, later].map((state) =>
      state.services.find((one) => one.name === name && (state === writer || !one.isRemoved))
    );
    const lead = (later.clocks?.[name] ?? 0) - (earlier.clocks?.[name] ?? 0);
    if (lead !== 0) return lead > 0 ? recent : old;
    // A node that lacks the package does not know that the service has data.
    return recent === undefined || recent.backup === "none" ? old ?? recent : recent;
  };
  const names = new Set([...writer.services, ...deputy.services].map(({ name }) => name));
  return {
    ...later,
    node: writer.node,
    members: [later.node, ...later.members].filter((name) => name !== writer.node).sort(),
    services: [...names].flatMap((name) => serviceOf(name) ?? []),
  };
}
