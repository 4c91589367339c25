import type { Inventory } from "../inventory_types.ts";
import type { Overview } from "../overview_types.ts";
import type { Graphs } from "./history_points.ts";

/** Why the page receives no updates. */
export interface Outage {
  /** The status of the gateway's refusal; undefined when it does not answer. */
  readonly status: number | undefined;
  readonly message: string;
}

/** Everything that the views show. */
export interface PageState {
  overview: Overview | undefined;
  inventory: Inventory | undefined;
  /** The time of the overview on the gateway's clock, in epoch milliseconds. */
  time: number;
  /** When the overview came, in epoch milliseconds. */
  receivedAt: number;
  outage: Outage | undefined;
  hasToken: boolean;
  graphs: Graphs;
  /** Where the pointer is on the graphs, from 0 (oldest) to 1 (now). */
  pointer: number | undefined;
  /** The selected service, from the fragment of the page's URL. */
  selected: string | undefined;
  /** The part of a name by which the list of services is searched. */
  search: string;
  showsAllTroubles: boolean;
  /** The available width for the call graph, in pixels. */
  pictureWidth: number;
}
