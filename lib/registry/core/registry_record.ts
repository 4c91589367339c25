/** An Ed25519 public key as records have it: "ed25519:" and 64 hexadecimal digits in lower case. */
export type PublicKey = string;

/**
 * A history record that names the keys that may sign the following lines. Only the author's root key (the authority)
 * signs such a record, and every history begins with one.
 */
export interface KeysBody {
  readonly kind: "keys";
  readonly authority: PublicKey;
  /** The release keys. Empty for an author who no longer publishes. */
  readonly keys: readonly PublicKey[];
  /** The number of keys that must sign a `release` or `withdraw` record. */
  readonly threshold: number;
}

/** A service that a release calls. */
export interface ReleaseDependency {
  /** The name that the release imports it by. */
  readonly name: string;
  /** The service's name in its author's history. */
  readonly service: string;
  readonly authority: PublicKey;
  /**
   * The schema fingerprint (species) of the dependency that the release was compiled against. Without it, the
   * dependency's newest release is chosen.
   */
  readonly species?: string;
  /** Mirrors that may have the dependency. They are only hints; trust comes from the authority's key. */
  readonly mirrors: readonly string[];
}

/** The hash and size of a release's source, encoded as the single file that peers send. */
export interface SourceSeal {
  /** The SHA-256 of the encoded source. */
  readonly hash: string;
  readonly bytes: number;
}

/** Publishes one package of a service. */
export interface ReleaseBody {
  readonly kind: "release";
  readonly service: string;
  /** 1 for the service's first release, then one more each time. */
  readonly release: number;
  /** The SHA-256 of the package's manifest. */
  readonly package: string;
  /** Identifies the source files of the package. Without it, the release cannot be verified. */
  readonly source?: SourceSeal;
  readonly species: string;
  readonly dependencies: readonly ReleaseDependency[];
  /** The version of Cell that built the package. */
  readonly cell: string;
  /** The service's description, for `search`. It is the author's text, and may contain any character. */
  readonly description?: string;
  /** The names of its methods, for `search`. */
  readonly methods?: readonly string[];
  /** Present if anyone may have the release, and offer it. */
  readonly open?: Openness;
  /** A vouch for this service that the signatures of the line cover. `publish --open` names its own machine here. */
  readonly vouch?: Vouch;
}

/** The author's terms for an open release. Released versions ignore this field, and keep the line. */
export interface Openness {
  /** Whether any host may answer the pure methods, for callers that choose that too. */
  readonly anyHost: boolean;
}

/** The author's statement that callers may use a host for one service. The latest one for a host counts. */
export interface Vouch {
  readonly service: string;
  /** The host's key. */
  readonly host: PublicKey;
  /** The end of the vouch, in the format of `RecordPlace.time`. */
  readonly until: string;
}

/** Withdraws a release. Afterwards it is installed only if a lock file names it. */
export interface WithdrawBody {
  readonly kind: "withdraw";
  readonly service: string;
  readonly release: number;
  readonly reason?: string;
}

/**
 * A history record by which the author attests that the history was complete at this time. One key's signature is
 * enough, whatever the threshold.
 */
export interface AliveBody {
  readonly kind: "alive";
  /** Present only if it has as many valid signatures as a release needs. */
  readonly vouch?: Vouch | undefined;
}

/** The part of a record that its writer chooses. */
export type RecordBody = KeysBody | ReleaseBody | WithdrawBody | AliveBody;

/** A record's place in its history. */
export interface RecordPlace {
  /** The line number, starting at 1. */
  readonly number: number;
  /** The SHA-256 of the previous line, or null for the first line. */
  readonly previous: string | null;
  /** The signing time by the signer's clock, in the format of `Date.toISOString`. */
  readonly time: string;
}

/** A record of an author's history: the JSON part of one line. */
export type RegistryRecord = RecordPlace & RecordBody;
export type KeysRecord = RecordPlace & KeysBody;
export type ReleaseRecord = RecordPlace & ReleaseBody;
export type WithdrawRecord = RecordPlace & WithdrawBody;

/** Abbreviates a key for messages: "ed25519:7a8f3c21...". */
export function shortKey(key: PublicKey): string {
  return `${key.slice(0, "ed25519:".length + 8)}...`;
}

/** Returns the relative path of an author's history file, both in a git mirror and below `registry/` of the home. */
export function authorPath(authority: PublicKey): string {
  const digits = authority.slice("ed25519:".length);
  return `authors/${digits.slice(0, 2)}/${digits}`;
}

/** A record in a few words, such as "release exchange 3". */
export function recordText(record: RecordBody): string {
  return record.kind === "release" || record.kind === "withdraw"
    ? `${record.kind} ${record.service} ${record.release}`
    : record.kind;
}
