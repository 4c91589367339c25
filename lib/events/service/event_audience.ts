/**
 * Keeps the events of confined code in its realm, and those of other realms away from it. The publisher's node decides
 * when it makes the jobs. An event crosses only if the access list of the other service names the confined one.
 */
import { COMMAND_SERVICE, orElse } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { confinementOf, parseAccessList, sharesWith } from "../../service/mod.ts";
import type { HandlerRegistry, KnownHandler, NewEvent, Party } from "../core/mod.ts";

/** The facts about a release that the JSON of its events has under `audience`. */
export interface Audience {
  readonly realm?: string | undefined;
  readonly isConfined?: boolean | undefined;
  readonly allow?: readonly string[] | undefined;
}

/** Separates the service from the realm in the name of a confined publisher. */
const IN = " in ";
/** The publishers that are no service. Only an admin can act as one. */
const ADMINS: readonly string[] = ["", COMMAND_SERVICE, NUCLEUS];

const audiences = new WeakMap<Party, Audience>();
/** The registry makes its handlers anew with each change. */
const known = new WeakMap<KnownHandler, Map<string, boolean>>();

/** The publisher of the current call. It has the realm of confined code, since a delayed event outlives its service. */
export function callingPublisher(): { name: string; realm: string | undefined } {
  const call = currentCall();
  const service = call?.caller.service ?? "";
  const realm = confinementOf(call?.peer, NUCLEUS);
  return { name: realm === undefined ? service : service + IN + realm, realm };
}

/** Returns the jobs whose handlers may hear from a `callingPublisher`. */
export function permittedJobs(registry: HandlerRegistry, publisher: string, jobs: NewEvent["jobs"]): NewEvent["jobs"] {
  return jobs.filter(({ handler: id }) => {
    const handler = registry.handler(id)!;
    return known.getOrInsertComputed(handler, () => new Map())
      .getOrInsertComputed(publisher, () => mayHear(registry, publisher, handler.service));
  });
}

/** Any release of the handling service may get the event, so each has to be entitled to it. */
function mayHear(registry: HandlerRegistry, publisher: string, handling: string): boolean {
  if (ADMINS.includes(publisher)) return true;
  const [service = "", confinedTo] = publisher.split(IN);
  const senders = audiencesOf(registry, service);
  return audiencesOf(registry, handling).every((receiver) => {
    if (confinedTo !== undefined && receiver.realm === confinedTo) return true;
    if (confinedTo !== undefined && !names(receiver, service)) return false;
    return !receiver.isConfined || senders.some((sender) => sender.realm === receiver.realm || names(sender, handling));
  });
}

function names({ allow = [] }: Audience, service: string): boolean {
  return orElse(() => sharesWith(parseAccessList(allow), service), false);
}

function audiencesOf(registry: HandlerRegistry, service: string): Audience[] {
  return registry.stored.flatMap(({ parties }) => parties).filter((party) => party.service === service).map((party) =>
    audiences.getOrInsertComputed(party, () => Object(orElse(() => JSON.parse(party.events).audience, undefined)))
  );
}
