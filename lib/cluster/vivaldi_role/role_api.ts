/** Round trips between the nodes of a cluster, estimated from their network coordinates. Nodes are given by name or id. */

/** A place in a space whose distances are round trips. */
export interface Coordinate {
  /** 8 numbers, in milliseconds. */
  vector: number[];
  /** The node's access link, which is part of every round trip. */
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

/** Which instances are wanted. */
export interface RoutingQuery {
  /** The service. */
  target_cell: string;
  /** Where the caller is. @default `source_node` */
  source_coordinate?: Coordinate;
  /** @default the node of this role */
  source_node?: string;
  /** From 1 to 10,000. @default 3 */
  max_results?: number;
}

/** An instance and the way to it. */
export interface NearInstance {
  instance: string;
  node: string;
  node_id: string;
  /** In the order in which they are tried: "quic:HOST:PORT", "tls:HOST:PORT", "relay:HOST:PORT". */
  endpoints: string[];
  /** Null if its node or the source has no coordinate. */
  estimated_ms: number | null;
  /** The relative error to expect of the estimate. */
  error: number | null;
}

/** The answer to a `RoutingQuery`. */
export interface Route {
  /** The nearest first; those without an estimate last. */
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
  /** Nodes whose coordinate is known. */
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

/** A node's coordinate; without `node`, that of this role's node. Throws NOT_FOUND, and UNAVAILABLE while it has none. */
export declare function get(node?: string): Promise<Position>;

/** The nearest instances of a service, without those that are down; none if none runs. Throws INVALID_ARGUMENT for an invalid coordinate. */
export declare function route(query: RoutingQuery): Promise<Route>;

/** The round trip between two nodes; without `from`, from this role's node. Throws like `get`. */
export declare function distance(to: string, from?: string): Promise<Distance>;

/** The error of this role's node, and its counters. */
export declare function stats(): Promise<Stats>;
