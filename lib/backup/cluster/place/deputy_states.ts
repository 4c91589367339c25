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
    // A restore brings back the writer's node, and so only its removed services and installed packages.
    const [old, recent] = [earlier, later].map((state) =>
      state.services.find((one) =>
        one.name === name && (state === writer || (!one.isRemoved && !isNodesOwn(state, name)))
      )
    );
    const lead = (later.clocks?.[name] ?? 0) - (earlier.clocks?.[name] ?? 0);
    if (lead !== 0) return lead > 0 ? recent : old;
    // A node that lacks the package does not know that the service has data.
    return recent === undefined || recent.backup === "none" ? old ?? recent : recent;
  };
  const names = new Set([...writer.services, ...deputy.services].map(({ name }) => name));
  const lacksOwn = (state: State): string[] => state.services.map(({ name }) => ownServiceOmission(name, state.node));
  // Each node says that the backup lacks the other's installed packages.
  const uncovered = [
    ...later.uncovered.filter((what) => !lacksOwn(writer).includes(what)),
    ...writer.uncovered.filter((what) => lacksOwn(deputy).includes(what)),
  ];
  return {
    ...later,
    uncovered: [...new Set(uncovered)],
    node: writer.node,
    members: [later.node, ...later.members].filter((name) => name !== writer.node).sort(),
    services: [...names].flatMap((name) => serviceOf(name) ?? []),
    grants: [writer, deputy].flatMap(({ grants = [] }) => grants),
  };
}

/** Says that the backup lacks a package that is installed on another node than the writer's. */
export function ownServiceOmission(service: string, node: string): string {
  return `${service}, which is ${node}'s own. Save that node in a file, and run cell backup --exclude ${service}`;
}

/** Whether the state's node has a service by itself. The cluster has no record of it, and so no clock. */
function isNodesOwn({ clocks }: State, service: string): boolean {
  return clocks !== undefined && !Object.hasOwn(clocks, service);
}
