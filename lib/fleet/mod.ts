/**
 * One desired state for the whole cluster: signed records that every node has, and from which every node computes the same
 * placement.
 */
export type * from "./core/fleet_records.ts";
export type { CargoSeam, LeaseSeam, Shipment } from "./seams.ts";
