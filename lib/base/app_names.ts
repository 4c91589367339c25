/**
 * With `[app] prefix = true`, an application's services are ordinary ones named APP-NAME, and their code uses the short
 * names. A stage's suffix is added after the prefix.
 */
import { plainName, serviceInStage, type Stage } from "./stage_names.ts";

/** The maximum number of services in a shared network. Each has an address in one half of a container's subnet. */
export const PEERS_MAX = 126;

/** An application, as recorded in the manifests of its services. */
export interface AppNames {
  readonly name: string;
  /** The sorted short names of its services if they have the prefix; otherwise empty. */
  readonly prefixed: readonly string[];
  /** The names in `[app] generated_secrets`, if any. A manifest has them in a field of its own. */
  readonly generatedSecrets?: readonly string[];
  /** The members of its network, if that is shared. A manifest has only its own peers, among its settings. */
  readonly network?: readonly NetworkMember[] | undefined;
}

/** A service of an application with `network = "shared"`, by its short name. */
export interface NetworkMember {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly networks: readonly string[];
}

/** The application and the stage that give names their meaning in some code. */
export interface NameScope {
  readonly app?: AppNames | undefined;
  readonly stage?: Stage | undefined;
}

/** Adds the application's prefix to the short name of one of its services. Any other name stays. */
export function prefixedName(name: string, app: AppNames | undefined): string {
  return app?.prefixed.includes(name) ? `${app.name}-${name}` : name;
}

/** Returns the cluster's name of the service that code means by `name`. A full name stays as it is. */
export function fullName(name: string, { app, stage }: NameScope): string {
  return serviceInStage(prefixedName(name, app), stage);
}

/** The reverse of `fullName`: the name that the code uses. */
export function shortName(service: string, { app, stage }: NameScope): string {
  const plain = plainName(service, stage?.name);
  return app?.prefixed.find((name) => prefixedName(name, app) === plain) ?? plain;
}

/**
 * Returns the realm of a service: APP, or APP/STAGE in a stage. A service outside of an application stands for one.
 * Confined code reaches only its own realm.
 */
export function realmOf({ service, app, stage }: NameScope & { readonly service: string }): string {
  const name = app?.name ?? plainName(service, stage?.name);
  return stage === undefined ? name : `${name}/${stage.name}`;
}

/** The reverse of `realmOf`. */
export function realmParts(realm: string): { app: string; stage: string | undefined } {
  const [app = "", stage] = realm.split("/");
  return { app, stage };
}
