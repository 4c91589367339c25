import type { Link } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Distance, Health } from "./core/mod.ts";
import type { TransportChoice } from "./transport_choice.ts";

/** One place where an instance of a service can be reached. */
export interface Endpoint {
  /**
   * The instance's, such as "hello@2"; the service's name of one that was not deployed. Of one on another node that node's
   * id stands in front, as in "NODE/hello@2".
   */
  readonly id: string;
  /** What people call it, where that is not its id: "board/hello@2". */
  readonly name?: string;
  /** Its id as callers on all nodes know it, where that is another one. */
  readonly globalId?: string;
  /** The fingerprint of its schema; undefined when it has to be asked. */
  readonly species: string | undefined;
  /** Which of the service's releases it runs; undefined of one that was not deployed. */
  readonly release: number | undefined;
  /** Near ones are preferred. */
  readonly distance: Distance;
  /** The estimated round trip, where there is one. It ranks instances of the same distance until they are measured. */
  readonly rttMs?: number | undefined;
  /** The transport that `dial` tries first, for an instance of another node. */
  readonly fasterTransport?: "quic" | "tls";
  /** What its node says of it, if anything. `load` is from 0 (idle) to 1. */
  readonly health?: Health;
  readonly load?: number;
  /** Where it listens: with another place it is another process than before. Undefined where its end shows by itself. */
  readonly place?: string;
  /** Whether its machine answers nobody at the moment: the instance may be dead, or as well as ever. */
  readonly isSilent?: boolean;
  /**
   * Connects. Throws UNAVAILABLE while the instance starts or stops, NOT_FOUND when it is gone, PERMISSION_DENIED when
   * it is another user's, FAILED_PRECONDITION when a transport was asked for that does not work between it and us.
   */
  dial(transport: TransportChoice): Promise<Link>;
  /** Its schema without asking itself, where that can be had: an instance of another node may answer only to some. */
  schema?(): Promise<Schema>;
}

/** How far is looked: among what is known here to run, or also where somebody has to be asked. */
export type SearchScope = "near" | "everywhere";

/** The species and the canary of a kept service that has more than one release running. */
export interface KeptSpecies {
  /** The species that run or sleep side by side; empty if there is only one. */
  readonly species: readonly string[];
  /**
   * The species that serve callers without types of their own: the newest release's, and during a roll-out also that
   * of the release before. The nodes' release numbers cannot tell, because each node has its own.
   */
  readonly newest?: readonly string[] | undefined;
  /** Set until a canary has passed or failed. */
  readonly canary?: KeptCanary | undefined;
}

/** The canary of a kept service. */
export interface KeptCanary {
  readonly share: number;
  readonly species: string;
  /** The species that it replaces. */
  readonly replaces: string;
  /** The cluster's numbers of the canary and of the release before. A node's own numbers are no lower. */
  readonly release: number;
  readonly replacedRelease: number;
  /** The id of its node, once that has begun. */
  readonly node?: string | undefined;
}

/** From a service's name to the places where it can be reached. */
export interface Directory {
  /** The instances that accept connections now; nobody is waited for. */
  list(service: string): Promise<readonly Endpoint[]>;
  /**
   * At least one instance: when none accepts connections, one is started if somebody can do that. Throws NOT_FOUND with
   * near names, UNAVAILABLE while all that there are start or stop, and whatever kept an instance from starting.
   */
  find(service: string, reach?: SearchScope): Promise<Endpoint[]>;
  /** Undefined for a service without old species and without a canary. Nobody is asked. */
  keptSpecies?(service: string): KeptSpecies | undefined;
  /** The instances of one of `keptSpecies`, which is started if it sleeps. None if nobody can be asked. Throws as `find`. */
  wake?(service: string, species: string): Promise<Endpoint[]>;
  /** Calls back when what `list` gives has changed and nobody has asked; a directory that hears of nothing has no such method. */
  onChange?(listener: () => void): void;
  /** Ends what it does beside the calls of its client. */
  close?(): void;
}
