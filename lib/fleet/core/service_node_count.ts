import { isMachineTerm } from "../../base/mod.ts";
import type { RecordTable } from "./record_table.ts";

/** From this number of nodes on, a cluster or a service counts as large: a roll-out changes records all the time. */
export const MANY_NODES = 10;

/** Estimates the number of nodes that have a service or are about to get it, without the cost of a plan. */
export function nodeCountOf(service: string, table: RecordTable): number {
  const size = table.get("size", service)?.body;
  const isEverywhere = size?.keep === "every-node" && size.where.every(isMachineTerm);
  if (isEverywhere) return table.group("node", "").length;
  return table.group("holding", service).filter(({ body }) => body.isHeld).length;
}
