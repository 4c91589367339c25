import { CellError, fullName, orElse, plainName, realmOf } from "../../../base/mod.ts";
import type { ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { assertUserServiceName } from "../../../host/home/mod.ts";
import { databaseOf, nextSecretOf, passwordSecretOf, placesOfPassword } from "../../../package/databases/mod.ts";
import { type PackageManifest, packageManifest, programSettings, roleOf } from "../../../package/mod.ts";
import type {
  DatabasesApi,
  DatabaseUsers,
  SecretSetting,
  SecretStatus,
  ServiceDatabase,
} from "../../../service/agent_api/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { FleetArtifacts } from "../orders/fleet_artifacts.ts";
import { deployedByHand } from "../orders/takeover.ts";
import { unlessLost } from "./unless_lost.ts";

/** The parts of the agent that know the releases of databases. */
export interface DatabaseParts {
  readonly fleet: Fleet;
  readonly artifacts: FleetArtifacts;
}

/** A service's current release. A secret's value is undefined, and `env` is empty, if this node cannot read them. */
interface ReadRelease {
  readonly manifest: PackageManifest;
  readonly env: { readonly [name: string]: string };
  readonly secrets: ReadonlyMap<string, string | undefined>;
}

/** Answers the agent's methods for databases. */
export class DatabasesService implements DatabasesApi {
  constructor(private readonly local: LocalServices, private readonly parts: DatabaseParts) {}

  async database(service: string): Promise<ServiceDatabase> {
    const release = await this.#read(service);
    const { manifest } = release;
    const { image } = programSettings(manifest);
    return {
      server: databaseOf(manifest)?.name ?? null,
      secret: secretOf(release) ?? null,
      volumes: image ? [...image.volumes] : null,
      realm: realmOf(manifest),
    };
  }

  async databaseUsers(service: string): Promise<DatabaseUsers> {
    const { fleet } = this.parts;
    const database = await this.#read(service);
    const secret = secretOf(database);
    const passwords = passwordsOf(database);
    const users: DatabaseUsers = { holders: [], callers: [], strays: [] };
    const kept = (await fleet.informed())?.view.names().filter((name) => fleet.current(name) !== undefined) ?? [];
    for (const name of new Set([...kept, ...this.local.store.services().map(({ name }) => name)].sort())) {
      const found = await currentRelease(this.local, this.parts, name);
      const manifest = found && await manifestOf(this.parts, found);
      if (!found || !manifest || roleOf(found.package) !== undefined) continue;
      const { uses } = programSettings(manifest);
      const isCaller = uses.some((used) => fullName(used, manifest) === service);
      if (!isCaller && realmOf(manifest) !== realmOf(database.manifest)) continue;
      const release = await readRelease(this.parts, found, manifest);
      const isHolder = name !== service && holdsPassword(release, database);
      const reaches = isCaller || (name !== service && reachedBy(manifest).includes(service));
      if (isHolder) users.holders.push(name);
      if (isCaller || (reaches && isHolder)) users.callers.push(name);
      if (isHolder && secretOf(release) === secret) users.strays.push(`the database ${name}`);
      if (!reaches && name !== service) continue;
      const others = Object.entries({ ...release.env, ...Object.fromEntries(release.secrets) })
        .filter(([one]) => !release.secrets.has(one) || (one !== secret && one !== nextSecretOf(secret ?? "")));
      users.strays.push(...placesOfPassword(others, passwords).map((one) => `${one} of ${name}`));
    }
    return users;
  }

  async #read(service: string): Promise<ReadRelease> {
    assertUserServiceName(service);
    const found = await currentRelease(this.local, this.parts, service);
    if (found === undefined) throw new CellError("NOT_FOUND", `no service named ${service} is deployed`);
    return await readRelease(this.parts, found, await manifestOf(this.parts, found));
  }
}

/**
 * Throws FAILED_PRECONDITION if `changes` would replace a database's password, in the database or in one of its users,
 * by a value that the database does not accept. A lost package or a lost value must not keep anybody from setting secrets
 * anew, so the check then lets the change pass. Throws like `unlessLost`.
 */
export async function assertKeepsLogins(
  local: LocalServices,
  parts: DatabaseParts,
  service: string,
  changes: readonly SecretSetting[],
  statusOf: (service: string) => Promise<SecretStatus[]>,
): Promise<void> {
  if (changes.every(({ value }) => value === null)) return;
  const read = async (name: string, isWanted: (manifest: PackageManifest) => boolean) => {
    const found = await currentRelease(local, parts, name);
    if (found?.settings === undefined) return undefined;
    const reading = manifestOf(parts, found).then((one) => isWanted(one) ? readRelease(parts, found, one) : undefined);
    const what = `checking that no secret of ${service} is a database's password`;
    return await unlessLost(what, reading, parts.fleet.nodes());
  };
  const isDatabase = (manifest: PackageManifest): boolean => databaseOf(manifest) !== undefined;
  const own = await read(service, (manifest) => isDatabase(manifest) || reachedBy(manifest).length > 0);
  const replaced = changes.filter(({ name, value }) => value !== null && own?.secrets.has(name));
  if (own === undefined || replaced.length === 0) return;
  const names = [...new Set([service, ...reachedBy(own.manifest)])];
  for (const database of await Promise.all(names.map((name) => read(name, isDatabase)))) {
    const change = database && replaced.find(({ name }) => name === secretOf(database));
    if (!database || !change || !holdsPassword(own, database) || passwordsOf(database).includes(change.value!)) {
      continue;
    }
    const { service: server, stage } = database.manifest;
    if (!(await statusOf(server)).some(({ name, readers }) => name === change.name && readers.length > 0)) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `${change.name} is the password of the database ${server}, and a new value here alone would lock its users out. ` +
        `Change it everywhere with: cell db rotate-password ${plainName(server, stage?.name)}` +
        (stage ? ` --stage ${stage.name}` : ""),
    );
  }
}

function secretOf({ manifest, env, secrets }: ReadRelease): string | undefined {
  return passwordSecretOf(manifest, env, [...secrets.keys()]);
}

/** The database's password and, during a change, the next one, as far as this node can read them. */
function passwordsOf(database: ReadRelease): string[] {
  const secret = secretOf(database);
  return secret === undefined ? [] : [secret, nextSecretOf(secret)].flatMap((name) => database.secrets.get(name) ?? []);
}

/** Two databases may have secrets of one name. A generated secret is the same for its whole application, or should be. */
function holdsPassword({ manifest, secrets }: ReadRelease, database: ReadRelease): boolean {
  const secret = secretOf(database);
  if (secret === undefined || !secrets.has(secret)) return false;
  const value = secrets.get(secret);
  return value === undefined || database.secrets.get(secret) === undefined || passwordsOf(database).includes(value) ||
    (realmOf(manifest) === realmOf(database.manifest) && manifest.generatedSecrets?.includes(secret) === true);
}

function reachedBy(manifest: PackageManifest): string[] {
  const { uses, peers = {} } = programSettings(manifest);
  return [...uses, ...Object.keys(peers)].map((name) => fullName(name, manifest));
}

async function currentRelease(
  local: LocalServices,
  { fleet }: DatabaseParts,
  service: string,
): Promise<ArtifactSet | undefined> {
  const own = (await deployedByHand(local, fleet, service))?.releases.at(-1);
  return own ? { service, package: own.package, settings: own.marks.sealed } : fleet.current(service);
}

async function manifestOf({ fleet, artifacts }: DatabaseParts, release: ArtifactSet): Promise<PackageManifest> {
  const stored = orElse(() => packageManifest(release.package), undefined);
  const kept = stored === undefined ? fleet.current(release.service) : undefined;
  if (kept !== undefined) await artifacts.obtain({ ...kept, settings: undefined }, { trustsStored: true });
  return stored ?? packageManifest(release.package);
}

async function readRelease(
  { artifacts: { manager: { settings } } }: DatabaseParts,
  release: ArtifactSet,
  manifest: PackageManifest,
): Promise<ReadRelease> {
  return { manifest, env: await settings.variablesOf(release) ?? {}, secrets: await settings.valuesOf(release) };
}
