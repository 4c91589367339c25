import { CellError, isInstanceOf, PORT_MAX, SERVICE_NAME, SPECIES_PATTERN } from "../../../base/mod.ts";

/** A node's id, derived from its key: 32 lower-case hex digits. */
export type NodeId = string;

/** The health states of an instance, in the order of their wire encoding. */
export const HEALTHS = ["up", "degraded", "down"] as const;
/** The health of an instance. */
export type Health = (typeof HEALTHS)[number];

/** The data that a node publishes about one of its instances. */
export interface OwnEntry {
  readonly service: string;
  /** The instance's name: "hello@2", or "hello" if it is the only instance. */
  readonly instance: string;
  /** The fingerprint of its schema: 16 lower-case hex digits. */
  readonly species: string;
  /** The number of the release that the instance runs; undefined if it was started by hand. */
  readonly release: number | undefined;
  /** The instance's UDP port for QUIC; 0 for none. */
  readonly quicPort: number;
  /** The instance's TCP port for TLS; 0 for none. */
  readonly tlsPort: number;
  /** How busy it is, from 0 to `LOAD_MAX`. */
  readonly load: number;
  readonly health: Health;
  /**
   * Whether the instance has an access list. This flag is only informational, because the instance enforces the list
   * itself.
   */
  readonly access: boolean;
}

/** One instance in the catalog. */
export interface CatalogEntry extends OwnEntry {
  /** The node that owns the entry. Only that node may change it. */
  readonly node: NodeId;
  /** The entry's version. A later record from the same owner has a greater version. */
  readonly version: number;
}

/** The maximum length of a service's name, in ASCII characters. */
export const SERVICE_LENGTH_MAX = 63;
/** The maximum length of an instance's name: the service's name, "@" and four digits. */
export const INSTANCE_LENGTH_MAX = 68;
/** The load value of a saturated instance. */
export const LOAD_MAX = 255;

/** Returns an instance's key among its node's records. It is unique, since neither name can contain "/". */
export function keyOf(service: string, instance: string): string {
  return `${service}/${instance}`;
}

/**
 * Reports whether the service and instance names are valid in a certificate. An instance with other names would be
 * unreachable.
 */
export function areNames(service: string, instance: string): boolean {
  return SERVICE_NAME.test(service) && isInstanceOf(service, instance);
}

/** Reports whether `value` is an integer from 0 to `max`. */
export function isWhole(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= max;
}

/** Validates an entry that this node wants to publish. Throws INVALID_ARGUMENT with the problem. */
export function assertOwnEntry(entry: OwnEntry): void {
  const { service, instance, species, release, quicPort, tlsPort, load, health } = entry;
  const expect = (holds: boolean, expected: string, found: unknown): void => {
    if (holds) return;
    throw new CellError(
      "INVALID_ARGUMENT",
      `publishing ${service} ${instance} in the catalog: expected ${expected}, found ${JSON.stringify(found)}`,
    );
  };
  expect(areNames(service, instance), "a service's name and an instance's id such as hello@2", [service, instance]);
  expect(SPECIES_PATTERN.test(species), "a species of 16 hex digits", species);
  expect(release === undefined || isWhole(release, Number.MAX_SAFE_INTEGER), "a whole number as release", release);
  expect(isWhole(quicPort, PORT_MAX), "a QUIC port from 0 to 65535", quicPort);
  expect(isWhole(tlsPort, PORT_MAX), "a TLS port from 0 to 65535", tlsPort);
  expect(isWhole(load, LOAD_MAX), `a load from 0 to ${LOAD_MAX}`, load);
  expect(HEALTHS.includes(health), `a health of ${HEALTHS.join(", ")}`, health);
}

/** Reports whether two entries of one instance are equal, ignoring their load. */
export function sayTheSame(one: OwnEntry, other: OwnEntry): boolean {
  return one.species === other.species && one.release === other.release && one.quicPort === other.quicPort &&
    one.tlsPort === other.tlsPort && one.health === other.health && one.access === other.access;
}
