/**
 * The key of a record is "KIND HOST SCOPE". The scope is mostly the URL of the authority. So a change of `acme_url` causes new
 * orders, and two nodes with different authorities do not replace each other's certificates.
 */
import { createPrivateKey } from "node:crypto";
import { DAY, MalformedError } from "../../base/mod.ts";
import { readPem } from "../../net/identity/mod.ts";
import type { PendingOrder } from "../acme/mod.ts";
import { type Certificate, readCertificate } from "./certificate.ts";

/** The ACME account that all public nodes share at one certificate authority. */
export interface Account {
  readonly key: string;
  /** The nodes that were removed from the cluster before the key was made, and so cannot have it. */
  readonly removedNodes: readonly string[];
}

/** A certificate order that was placed with the certificate authority and is not finished yet. */
export interface OpenOrder extends PendingOrder {
  readonly createdAtMs: number;
  /** The key of the ACME account that placed the order. */
  readonly accountKey: string;
  /** The id of the node that last worked on the order. */
  readonly node: string;
}

/** The progress towards a host's next certificate. All times are by the certificate authority's clock. */
export interface Attempt {
  /** The serial number of the certificate to replace; empty for the first. The attempt is over when the host has another one. */
  readonly replaces: string;
  /** Whether a user has asked for the renewal. */
  readonly isForced: boolean;
  readonly failures: number;
  /** The end of the backoff, which a user may skip. */
  readonly retryAtMs: number;
  /** The end of the authority's `Retry-After`, which nobody may skip. */
  readonly blockedUntilMs: number;
  /** The times of the last failures, including those of earlier attempts. */
  readonly failedAtMs: readonly number[];
  /** The message of the last failure; empty if there was none. */
  readonly error: string;
  readonly order: OpenOrder | null;
}

/** The value of each kind of record. */
export interface RecordValues {
  /** The ACME account. Its record key has no host. */
  account: Account;
  issued: Certificate;
  attempt: Attempt;
  /**
   * The answer to a node's latest challenge: the key authorization for HTTP-01, or the TXT value for DNS-01. The latter
   * is emptied after its order. The record's key includes the node's id, so two nodes can each have an open order.
   */
  challenge: string;
  /** The certificate that the user supplied; null after its removal. The SCOPE part of its record key is empty. */
  own: Certificate | null;
}

/** The kinds of records. */
export type RecordKind = keyof RecordValues;

/** A record as it is stored and sent. Later versions sort later. */
export interface RecordText {
  readonly key: string;
  readonly version: string;
  readonly json: string;
}

/** A certificate record that `checkRecord` has parsed and validated. */
export interface CheckedRecord<Kind extends RecordKind = RecordKind> extends RecordText {
  readonly kind: Kind;
  readonly host: string;
  readonly value: RecordValues[Kind];
}

const TIME_DIGITS = 15;
const KEY = /^(account|issued|attempt|challenge|own) ([a-z0-9_*.-]{0,253}) \S{0,512}$/;
const VERSION = /^0\d{14}-[0-9a-f]{8}$/;
/** How far the times of an attempt may lie after its version. The longest wait is a `Retry-After` of a week. */
const WAIT_MS_MAX = 8 * DAY;

/** Returns a version that sorts after `before`: a timestamp, and random digits that break ties. */
export function nextVersion(before: string | undefined, nowMs: number): string {
  const time = Math.max(Math.floor(nowMs), parseInt(before ?? "0") + 1);
  return `${String(time).padStart(TIME_DIGITS, "0")}-${crypto.randomUUID().slice(0, 8)}`;
}

/** Parses and validates a record. Throws if it is unusable. */
export function checkRecord({ key, version, json }: RecordText): CheckedRecord {
  const [, kind, host = ""] = KEY.exec(key) as [string, RecordKind, string] | null ?? [];
  if (kind === undefined || !VERSION.test(version)) throw new MalformedError("its key or version is unknown");
  return { key, version, json, kind, host, value: checkValue(kind, host, JSON.parse(json), parseInt(version)) };
}

function checkValue(kind: RecordKind, host: string, value: unknown, writtenAtMs: number): RecordValues[RecordKind] {
  if (kind === "own" && value === null) return null;
  if (kind === "challenge" && typeof value === "string") return value;
  if (kind === "own" || kind === "issued") return readCertificate(host, value as Certificate);
  if (kind === "account" && isAccount(value as Account)) return value as Account;
  if (kind === "attempt" && isAttempt(value as Attempt, writtenAtMs)) return value as Attempt;
  throw new MalformedError("a field has the wrong type or is out of range");
}

function isAccount({ key, removedNodes }: Account): boolean {
  // `importKey` reads only a P-256 key in PKCS #8.
  const privateKey = createPrivateKey({
    key: Buffer.from(readPem(key, "PRIVATE KEY")[0] ?? []),
    format: "der",
    type: "pkcs8",
  });
  return privateKey.asymmetricKeyDetails?.namedCurve === "prime256v1" && Array.isArray(removedNodes);
}

function isAttempt(
  { replaces, error, failures, retryAtMs, blockedUntilMs, failedAtMs, order }: Attempt,
  writtenAtMs: number,
): boolean {
  const texts = [
    replaces,
    error,
    ...order === null ? [] : [order.url, order.key, order.accountKey, order.node],
  ];
  const numbers = [failures, retryAtMs, blockedUntilMs, ...failedAtMs, order === null ? 0 : order.createdAtMs];
  return Array.isArray(failedAtMs) && texts.every((text) => typeof text === "string") &&
    numbers.every((number) => typeof number === "number" && number >= 0 && number <= writtenAtMs + WAIT_MS_MAX);
}
