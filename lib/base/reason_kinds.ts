/** The kinds of reasons. Their names are on the wire. A receiver ignores a kind that it does not know. */
export const REASON_KINDS = [
  /** No instance of the service took the call, or the instance was lost before it answered. */
  "unserved",
  /** A sandboxed instance cannot tell who calls until its agent answers again. */
  "unidentified",
  /** The service lacks the method, as an older version of it may. */
  "no-method",
  /** A member of the store reaches too few of the others. */
  "no-majority",
  /** The cluster has no store. */
  "no-store",
  /** The call's time ran out at an instance, or would have. */
  "late",
  /** A method has returned a value that its type does not allow. */
  "wrong-result",
  /** An instance failed because of its machine, so the same release may run on another node. */
  "machine",
  /** sudo needs a password, and there is no terminal to ask at. */
  "no-terminal",
  /** A name is unknown, and close to a known one. */
  "misspelt",
  /** The environment names a transport that does not exist. */
  "transport-variable",
  /** An option of a role, or its variable, has a wrong value. */
  "role-option",
  /** The disk of a follower has no room for the owner's changes. */
  "disk-full",
  /** A deploy needs secrets that are not set. */
  "missing-secrets",
  /** The new types of a service would break its callers. */
  "breaking-changes",
] as const;

/** Why an error occurred. */
export interface Reason {
  readonly kind: (typeof REASON_KINDS)[number];
  /** The service that the error is about, if that is known. */
  readonly service?: string;
}
