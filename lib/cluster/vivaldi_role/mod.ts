/**
 * Network coordinates for their users: estimates between any two nodes, and instances by nearness
 * (`CoordinateSnapshot`). Commands use them directly, other programs through the role `vivaldi`.
 *
 * The agent keeps the coordinates, whether or not the role runs (`lib/cluster/coordinates`). The role has no state: it asks
 * its node's agent at each call.
 */
export { CoordinateSnapshot, type Estimate, type Placed } from "./coordinate_snapshot.ts";
export { vivaldiRole } from "./vivaldi_service.ts";
