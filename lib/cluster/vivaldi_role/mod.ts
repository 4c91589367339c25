/**
 * Uses network coordinates to estimate the round trip between any two nodes, and to sort instances by distance
 * (`CoordinateSnapshot`). Commands use this directly, and other programs through the role `vivaldi`.
 *
 * The agent maintains the coordinates, whether or not the role runs (`lib/cluster/coordinates`). The role is stateless:
 * it asks its node's agent on every call.
 */
export { CoordinateSnapshot, type Estimate, type Placed } from "./coordinate_snapshot.ts";
export { vivaldiRole } from "./vivaldi_service.ts";
