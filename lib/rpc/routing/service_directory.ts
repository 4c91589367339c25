import type { Link } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Distance, Health } from "./core/mod.ts";
import type { TransportChoice } from "./transport_choice.ts";

/** One place where an instance of a service can be reached. */
export interface Endpoint {
  /**
   * The instance id, such as "hello@2", or the service's name if it was not deployed. On another node it is prefixed
   * with that node's id: "NODE/hello@2".
   */
  readonly id: string;
  /** The display name, if it differs from the id: "board/hello@2". */
  readonly name?: string;
  /** The id that callers on all nodes use for the instance, if it differs from `id`. */
  readonly globalId?: string;
  /** The fingerprint of the instance's schema; undefined if only the instance can report it. */
  readonly species: string | undefined;
  /** The instance's release number; undefined if it was not deployed. */
  readonly release: number | undefined;
  /** How far away the instance is. Nearer instances are preferred. */
  readonly distance: Distance;
  /** The estimated round trip, where there is one. It ranks instances of the same distance until they are measured. */
  readonly rttMs?: number | undefined;
  /** The transport that `dial` tries first, for an instance of another node. */
  readonly fasterTransport?: "quic" | "tls";
  /** The instance's health and load, if its node reports them. `load` is from 0 (idle) to 1. */
  readonly health?: Health;
  readonly load?: number;
  /**
   * The address at which the instance listens; a new address means a new process. Undefined if the connection itself
   * detects the instance's end.
   */
  readonly place?: string;
  /** Whether the instance's machine is suspected to be down. The instance may be dead or perfectly healthy. */
  readonly isSilent?: boolean;
  /**
   * Connects. Throws UNAVAILABLE while the instance starts or stops, NOT_FOUND when it is gone, PERMISSION_DENIED when
   * it is another user's, FAILED_PRECONDITION when a transport was asked for that does not work between it and us.
   */
  dial(transport: TransportChoice): Promise<Link>;
  /**
   * Fetches the schema without calling the instance, if possible. A remote instance may accept only certain callers.
   */
  schema?(): Promise<Schema>;
  /** The types that the service's author has signed. A client without types of its own uses them, and not the instance's. */
  readonly signedSchema?: Schema;
}

/**
 * The scope of a search: "near" uses the instances that this node already knows of, and "everywhere" also asks other
 * nodes.
 */
export type SearchScope = "near" | "everywhere";

/** The schema versions (species) and the canary of a service that the cluster runs in more than one release. */
export interface KeptSpecies {
  /**
   * The fingerprints of the schemas that are deployed side by side, whether running or scaled to zero; empty if there
   * is only one.
   */
  readonly species: readonly string[];
  /**
   * The schema fingerprints for callers that were not compiled against a schema: the newest release's and, during a
   * rollout, the previous release's. Release numbers cannot identify them, because each node has its own numbering.
   */
  readonly newest?: readonly string[] | undefined;
  /** The current canary, until it has passed or failed. */
  readonly canary?: KeptCanary | undefined;
}

/** A canary release of a service that the cluster places on nodes. */
export interface KeptCanary {
  readonly share: number;
  readonly species: string;
  /** The schema fingerprint of the release that the canary replaces. */
  readonly replaces: string;
  /**
   * The cluster-wide release numbers of the canary and of the release that it replaces. A node's own numbers for them
   * are equal or higher.
   */
  readonly release: number;
  readonly replacedRelease: number;
  /** The id of the canary's node, once that node has started it. */
  readonly node?: string | undefined;
}

/** Service discovery: maps a service's name to the endpoints of its instances. */
export interface Directory {
  /** Returns the instances that accept connections now, without waiting for any to start. */
  list(service: string): Promise<readonly Endpoint[]>;
  /**
   * Returns at least one instance, starting one if none is running and that is possible. Throws NOT_FOUND with similar
   * names, UNAVAILABLE while all instances are starting or stopping, and the error of a failed start.
   */
  find(service: string, reach?: SearchScope): Promise<Endpoint[]>;
  /**
   * Returns a service's deployed schema versions and its canary, from local data; undefined if it has one version and
   * no canary.
   */
  keptSpecies?(service: string): KeptSpecies | undefined;
  /**
   * Makes the directory list this machine's instances directly from now on, instead of the agent's socket that forwards
   * calls during a canary. Call it when the caller uses options, such as a routing key, that forwarding would lose.
   */
  avoidProxies?(): void;
  /**
   * Returns the instances of one schema version from `keptSpecies`, starting one if none runs. Empty if no agent can be
   * asked. Throws like `find`.
   */
  wake?(service: string, species: string): Promise<Endpoint[]>;
  /** Registers a listener for changes of the result of `list`. Absent if the directory gets no change notifications. */
  onChange?(listener: () => void): void;
  /** Stops the directory's background work. */
  close?(): void;
}
