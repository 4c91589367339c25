import type { Peer } from "../../net/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { Grant } from "../agent_api/mod.ts";

/** A person on whose behalf the agent answers a call. */
export interface Person {
  readonly grant: Grant;
  /** Whether a service that the cluster knows belongs to the grant. False for a name that nobody has yet. */
  owns(service: string): boolean;
}

const people = new WeakMap<Peer, () => Person>();

/** Makes every call that arrives from `peer` a call of this person. */
export function bindPerson(peer: Peer, person: () => Person): void {
  people.set(peer, person);
}

/**
 * The person who has made the current call; undefined for the owner, an admin and a deploy-only key. Ask at the start of
 * a handler and pass the answer on: work outside the call has no person, and a timer keeps that of the call that set it.
 */
export function actingPerson(): Person | undefined {
  const person = caller();
  return person?.grant.level === "admin" ? undefined : person;
}

/** The name in the grant with which the current call was made, also for an admin. */
export function actingName(): string | undefined {
  return caller()?.grant.name;
}

function caller(): Person | undefined {
  const peer = currentCall()?.peer;
  return peer && people.get(peer)?.();
}
