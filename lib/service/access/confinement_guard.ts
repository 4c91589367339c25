/**
 * Keeps confined code, which a limited person has deployed, out of the services of other realms (`realmOf`). The callee
 * checks, because the caller's process is that person's. The kernel names a local caller, and a certificate any other.
 */
import { type CellError, notStartedError, stageSuffix } from "../../base/mod.ts";
import { hasConfined, NUCLEUS, recordedConfinement } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import type { AccessList } from "./access_list.ts";
import { ACCESS_KEY, verifiedCaller } from "./authorize.ts";
import { isSandboxed } from "./local_caller_identity.ts";

/** The realm of a caller that belongs to none here. */
const NO_REALM = "?";
/** These services check confined callers call by call. */
const SELF_GUARDING: readonly string[] = [NUCLEUS, "consensus"];

/** The realm to which a peer is confined; undefined if it is not. Throws like `verifiedCaller`, naming `called`. */
export function confinementOf(peer: Peer | undefined, called: string): string | undefined {
  if (peer?.kind === "instance") return peer.clusterKey === undefined ? peer.confinedTo : peer.confinedTo && NO_REALM;
  if (peer?.kind !== "process" || !hasConfined()) return undefined;
  const service = verifiedCaller(called, peer);
  // A process can spoil the mark that names its service, and must gain nothing by that.
  if (service === undefined) return isSandboxed(peer) ? NO_REALM : undefined;
  // This includes the service's bridges, which have no sandbox.
  return recordedConfinement(service);
}

/**
 * Whether an access list names a confined service, or all stages of it. A wider pattern does not count, because a person
 * chooses the names of new services.
 */
export function sharesWith({ names, prefixes, foreignCallers }: AccessList, service: string): boolean {
  if (names.has(service) || foreignCallers.has(service)) return true;
  const stage = stageSuffix(service);
  return stage !== undefined && prefixes.some((prefix) => prefix + stage === service);
}

/** The error for a confined caller, unless `service` is of its realm, shares itself with it, or is open to anyone. */
export function confinementRefusal(
  service: string,
  realm: string | undefined,
  list: AccessList,
  peer: Peer,
): CellError | undefined {
  if (SELF_GUARDING.includes(service) || list.admitsAnyone) return undefined;
  const confinedTo = confinementOf(peer, service);
  if (confinedTo === undefined || confinedTo === realm) return undefined;
  const caller = verifiedCaller(service, peer);
  if (caller !== undefined && sharesWith(list, caller)) return undefined;
  return notStartedError(
    "PERMISSION_DENIED",
    `calling ${service}: ${
      caller ?? "the caller"
    } is confined to ${confinedTo}. To share ${service} with it, name it ` +
      `in ${ACCESS_KEY} in the cell.toml of ${service}.`,
  );
}
