import type { Address, Family } from "./compact_address.ts";
import type { LookupHost, LookupRequest } from "./iterative_lookup.ts";
import type { Contact } from "./krpc.ts";
import type { ServerHost } from "./query_server.ts";
import type { RoutingTable } from "./routing_table.ts";

/** This machine's node, as its searches, its writes and the upkeep of its table use it. `DhtNode` implements it. */
export interface OwnNode extends LookupHost, ServerHost {
  readonly family: Family;
  readonly isReadOnly: boolean;
  readonly table: RoutingTable;
  readonly address: Address | undefined;
  readonly port: number;
  readonly nowMs: number;
  readonly sibling: OwnNode | undefined;
  advanceTo(nowMs: number): void;
  join(addresses: readonly Address[], nowMs: number): void;
  lookup(request: LookupRequest, nowMs: number): void;
  search(request: LookupRequest, told?: readonly Contact[]): void;
}
