/** Round trips between the nodes of a cluster, estimated from their network coordinates. Nodes are given by name or id. */

/** A network coordinate. The distance between two coordinates estimates the round-trip time. */
export interface Coordinate {
  /** 8 numbers, in milliseconds. */
  vector: number[];
  /** The delay of the node's access link, which is part of every round trip. */
  height_ms: number;
  /** The usual relative error of the node's estimates: 0.1 is 10 %. */
  error: number;
}

/** A node with its coordinate. */
export interface Position {
  node: string;
  node_id: string;
  coordinate: Coordinate;
}

/** A query for the nearest instances of a service. */
export interface RoutingQuery {
  /** The name of the service. */
  target_cell: string;
  /** The caller's coordinate. @default the coordinate of `source_node` */
  source_coordinate?: Coordinate;
  /** @default the node of this role */
  source_node?: string;
  /** From 1 to 10,000. @default 3 */
  max_results?: number;
}

/** An instance with its endpoints and its estimated round trip. */
export interface NearInstance {
  instance: string;
  node: string;
  node_id: string;
  /** The endpoints in the order in which callers try them: "quic:HOST:PORT", "tls:HOST:PORT", "relay:HOST:PORT". */
  endpoints: string[];
  /** The estimated round trip; null if the instance's node or the source has no coordinate. */
  estimated_ms: number | null;
  /** The relative error to expect of the estimate. */
  error: number | null;
}

/** The answer to a `RoutingQuery`. */
export interface Route {
  /** Sorted nearest first. Instances without an estimate come last. */
  instances: NearInstance[];
}

/** An estimated round trip. */
export interface Distance {
  estimated_ms: number;
  /** The relative error to expect of the estimate. */
  error: number;
}

/** The metrics of this role's node, since its network was turned on. */
export interface Stats {
  /** The usual relative error of the node's estimates; null without samples. */
  error: number | null;
  /** The number of nodes whose coordinate is known. */
  nodes: number;
  samples: number;
  broadcasts: number;
  resets: number;
  /** Samples and broadcasts that were rejected, by reason. */
  rejected: {
    malformed: number;
    signature: number;
    dimension: number;
    extent: number;
    height: number;
    error: number;
    round_trip: number;
  };
}

/**
 * Returns the coordinate of `node` (default: this role's node). Throws NOT_FOUND for an unknown node, and UNAVAILABLE
 * while the node has no coordinate.
 */
export declare function get(node?: string): Promise<Position>;

/**
 * Returns the nearest instances of a service, except those that are down. The list is empty if no instance runs. Throws
 * INVALID_ARGUMENT for an invalid coordinate.
 */
export declare function route(query: RoutingQuery): Promise<Route>;

/** Estimates the round trip between two nodes. `from` defaults to this role's node. Throws the same errors as `get`. */
export declare function distance(to: string, from?: string): Promise<Distance>;

/** Returns the estimation error and the counters of this role's node. */
export declare function stats(): Promise<Stats>;
