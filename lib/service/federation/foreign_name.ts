import { formatPublicKey, parsePublicKey, succeeds } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import { parseOpenName } from "./open_name.ts";

/** A service of another cluster. */
export interface ForeignName {
  readonly service: string;
  /** The key of that cluster's authority, as `formatPublicKey` writes it. */
  readonly cluster: string;
}

/** Reads `NAME@ed25519:KEY`. Undefined for a name without a key; throws INVALID_ARGUMENT if either half is malformed. */
export function parseForeignName(text: string): ForeignName | undefined {
  const [, service, key] = /^([^@]*)@(ed25519:.*|[0-9a-f]{64})$/is.exec(text) ?? [];
  if (service === undefined || key === undefined) return undefined;
  assertServiceName(service);
  return { service, cluster: formatPublicKey(parsePublicKey(key)) };
}

/** Returns a service name without its cluster key or its author. Throws like `parseForeignName`. */
export function ownNameOf(called: string): string {
  return (parseForeignName(called) ?? parseOpenName(called))?.service ?? called;
}

/** Throws INVALID_ARGUMENT unless `text` is a valid service name, with or without a cluster key or an author. */
export function assertCalledName(text: string): void {
  assertServiceName(ownNameOf(text));
}

/** Whether `text` passes `assertCalledName`. */
export function isCalledName(text: string): boolean {
  return succeeds(() => assertCalledName(text));
}
