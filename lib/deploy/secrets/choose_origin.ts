import { nameList } from "../../base/mod.ts";
import type { HeldSecret, SecretsBackup } from "../../service/agent_api/mod.ts";
import { folderText } from "../app/mod.ts";

/** The facts about one service of the application. */
export interface ServiceFacts {
  readonly service: string;
  /** The generated secrets that it lists. */
  readonly names: readonly string[];
  /** The cluster's names of the services in its `uses`. */
  readonly uses: readonly string[];
  /** Whether it has `[cell.tcp]`, as a database has. @default false */
  readonly isTcp?: boolean;
  /** A service `elsewhere` is another node's own. A `shared` one belongs to production. */
  readonly state: "new" | "deployed" | "removed" | "elsewhere" | "shared";
  /** The nodes that have files of it. */
  readonly filesOn: readonly string[];
  /** `node` is set if only another node than the deploying one has the backup's folder. */
  readonly backup?: SecretsBackup & { readonly node?: string } | undefined;
}

/** The source of a generated secret's value, or the reason why there is none. */
export type Origin =
  | { readonly kind: "new" }
  | { readonly kind: "retained" }
  | { readonly kind: "service" | "backup"; readonly service: string }
  | { readonly kind: "refused"; readonly why: string };

/** A secret of a removed service. `node` is set if only another node than the deploying one has it. */
export interface Retained {
  readonly node?: string;
}

/** Says why the value that services have cannot be passed on; undefined if it can. */
export function heldProblem({ services, value }: HeldSecret): string | undefined {
  const names = nameList(services);
  return {
    same: undefined,
    different: `${names} have different values`,
    empty: `it is empty for ${services.join(" or ")}`,
    unreadable: `this node cannot read the value of ${names}. Deploy through a node that cell secret ls names`,
  }[value];
}

/** Decides where the services that lack the secret `name` get it from. */
export function chooseOrigin(
  name: string,
  held: HeldSecret | undefined,
  all: readonly ServiceFacts[],
  retained?: Retained,
): Origin {
  const listing = all.filter(({ names, state }) => names.includes(name) && state !== "shared");
  const hidden = listing.find(({ state }) => state === "elsewhere");
  if (hidden !== undefined) {
    return refused(`${hidden.service} is deployed on another node alone, and may have it. Deploy through that node`);
  }
  if (held !== undefined) {
    const why = heldProblem(held);
    return why === undefined ? { kind: "service", service: held.services[0]! } : refused(why);
  }
  const saved = all.find(({ backup }) => backup?.names.includes(name) && backup.node === undefined);
  if (saved !== undefined) return { kind: "backup", service: saved.service };
  // If all its services are deployed and lack the secret, the user has deleted it since.
  if (retained && listing.some(({ state }) => state !== "deployed") && all.some(({ filesOn }) => filesOn.length > 0)) {
    return retained.node === undefined
      ? { kind: "retained" }
      : refused(`${retained.node} has the value of a removed service. Deploy through that node`);
  }
  const used = all.filter(({ service }) => listing.some(({ uses }) => uses.includes(service)));
  for (const one of new Set([...listing, ...used])) {
    // A running database does not depend on a secret that only its callers list, unless a caller has had it before.
    const mayDepend = one.names.includes(name) || one.state === "new" || one.state === "removed" ||
      (one.state !== "shared" && listing.some(({ state }) => state === "removed"));
    const why = backupDoubt(name, one) ?? (mayDepend && !getsNewDatabase(one, listing) ? existingData(one) : undefined);
    if (why !== undefined) return refused(why);
  }
  return { kind: "new" };
}

/** Whether a running service lists the secret as the password of a new database, on which its own files cannot depend. */
function getsNewDatabase({ state, uses }: ServiceFacts, listing: readonly ServiceFacts[]): boolean {
  return state === "deployed" &&
    listing.some((other) => other.isTcp && other.state === "new" && uses.includes(other.service));
}

/** Says why a backup may have the secret although this node did not find it there. */
function backupDoubt(name: string, { service, backup }: ServiceFacts): string | undefined {
  if (backup === undefined || (backup.problem === "" && !backup.names.includes(name))) return undefined;
  return backup.node === undefined
    ? `the backup of ${service} may have it, and cannot be read: ${backup.problem}`
    : `the backup of ${service} may have it, and lies on ${backup.node}. Set its key and deploy through that node`;
}

function existingData({ service, state, filesOn, backup }: ServiceFacts): string | undefined {
  if (state === "shared") return `${service} is shared with production, and has production's value`;
  const rest = "which may depend on an earlier value";
  if (filesOn.length > 0) {
    return `${service} has files in ${folderText(service, filesOn)}, ${rest}. To start it empty, move them away`;
  }
  return backup?.state === "read" ? `${service} has a backup without it, ${rest}` : undefined;
}

function refused(why: string): Origin {
  return { kind: "refused", why };
}
