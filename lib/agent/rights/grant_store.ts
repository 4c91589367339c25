/**
 * Each node states the newest version of each grant that it knows, so a grant and its removal outlast the node on which
 * the command ran. A removal is a version without a grant. It stays, because a node that returns may have the grant.
 */
import { assertStageName, CellError, compareText, MINUTE, orElse, toCellError } from "../../base/mod.ts";
import { ACCESS_GRANT, type ExtensionType, type Fleet, type GrantVersion } from "../../fleet/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Grant, ListedGrant } from "../../service/agent_api/mod.ts";

const LOGIN: ExtensionType = { name: "access-login", since: "0.5.0", version: 1, signers: "members" };
/** The number of names, including removed ones. Each takes up to two of a node's slots for extensions. */
export const PEOPLE_MAX = 200;
/** The room of an extension's payload. */
const GRANT_BYTES_MAX = 512;
const LOGIN_PRECISION_MS = 10 * MINUTE;
const NAME = /^[a-z0-9][a-z0-9._@-]{0,63}$/;
const FINGERPRINT = /^SHA256:[A-Za-z0-9+/]{43}$/;

interface Version {
  /** Above that of the version which it replaces, whatever the nodes' clocks say. */
  readonly number: number;
  readonly grant: Grant | undefined;
  readonly payload: Uint8Array;
}

/** The grants of the cluster. */
export class GrantStore {
  #timer: Timer | undefined;
  /** See `assume`. */
  #assumed: readonly { readonly key: string; readonly payload: Uint8Array }[] = [];

  constructor(private readonly fleet: Fleet, private readonly log: (line: string) => void) {}

  /** Repeats the newest versions as this node's own, now and whenever one arrives. */
  begin(): void {
    const repeatSoon = (): void => {
      this.#timer ??= outsideCalls(() => setTimeout(() => this.#repeat()).unref());
    };
    this.fleet.subscribe({ onExtension: (type) => type === ACCESS_GRANT.name && repeatSoon(), onSites: repeatSoon });
    repeatSoon();
  }

  /** Counts these removals like stored ones. A restore makes them before the records can be written. */
  assume(removals: readonly GrantVersion[]): void {
    this.#assumed = removals.map(({ name, number }) => ({ key: name, payload: payloadOf(number, undefined) }));
  }

  /** Puts the assumed removals on this node's disk. Throws if the records cannot be written. */
  async storeAssumed(): Promise<void> {
    if (this.#assumed.length === 0) return;
    await this.fleet.opened("removing grants");
    this.#writeVersions();
    await this.fleet.flushed();
  }

  /** The newest version for each name, sorted by the names. */
  versions(): GrantVersion[] {
    return [...this.#versions()].map(([name, { number, grant }]) => ({ name, number, isRemoval: grant === undefined }))
      .sort((one, other) => compareText(one.name, other.name));
  }

  /** Fetches the records of the nodes that can be reached. */
  async refresh(): Promise<void> {
    await (await this.fleet.informed())?.view.syncApps();
  }

  /** The grant that holds for a key now. */
  ofKey(key: string): Grant | undefined {
    const [grant, other] = this.#grants().filter((one) => one.key === key);
    // Two sides of a broken network may have given one key to two names.
    return other === undefined && Date.now() < (grant?.until?.getTime() ?? Infinity) ? grant : undefined;
  }

  list(): ListedGrant[] {
    const logins = this.fleet.view?.extensions.read(LOGIN) ?? [];
    return this.#grants().map((grant) => {
      const atMs = logins.findLast(({ body }) => body.key === grant.key)?.body.atMs;
      return { ...grant, lastSeen: atMs === undefined ? null : new Date(atMs) };
    });
  }

  noteLogin({ key }: Grant): void {
    const period = Math.floor(Date.now() / LOGIN_PRECISION_MS);
    this.fleet.view?.extensions.write(LOGIN, key, Buffer.from(String(period)));
  }

  /** Stores a person's grant, or its removal. Returns the grant that it replaces. */
  async set(name: string, grant: Grant | undefined): Promise<Grant | undefined> {
    if (grant !== undefined) assertGrant(grant);
    const { view } = await this.fleet.opened(`changing the access of ${name}`);
    await view.syncApps();
    const versions = this.#versions();
    const before = versions.get(name);
    if (grant === undefined && before?.grant === undefined) return undefined;
    const holder = this.#grants().find((one) => one.key === grant?.key && one.name !== name);
    if (holder) throw new CellError("ALREADY_EXISTS", `this is the key of ${holder.name}. Each name needs its own key`);
    if (before === undefined && versions.size >= PEOPLE_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `${PEOPLE_MAX} names have had access. Use one of them again`);
    }
    const number = Math.max(Date.now(), (before?.number ?? 0) + 1);
    const payload = payloadOf(number, grant);
    if (payload.length > GRANT_BYTES_MAX) {
      throw new CellError("INVALID_ARGUMENT", `the grant of ${name} names too many applications and stages`);
    }
    view.extensions.write(ACCESS_GRANT, name, payload);
    await this.fleet.flushed();
    await view.syncApps();
    return before?.grant;
  }

  #grants(): Grant[] {
    return [...this.#versions().values()].flatMap(({ grant }) => grant ?? [])
      .sort((one, other) => compareText(one.name, other.name));
  }

  #versions(): Map<string, Version> {
    const newest = new Map<string, Version>();
    const stored = this.fleet.view?.extensions.read(ACCESS_GRANT).map(({ body }) => body) ?? [];
    for (const { key: name, payload } of [...stored, ...this.#assumed]) {
      const version = orElse(() => readVersion(name, payload), undefined);
      const known = newest.get(name);
      if (version !== undefined && (known === undefined || replaces(version, known))) newest.set(name, version);
    }
    return newest;
  }

  #writeVersions(): void {
    for (const [name, { payload }] of this.#versions()) this.fleet.view?.extensions.write(ACCESS_GRANT, name, payload);
  }

  #repeat(): void {
    this.#timer = undefined;
    const { view, ended } = this.fleet;
    if (view === undefined || ended.aborted) return;
    try {
      this.#writeVersions();
      const keys = this.#grants().map(({ key }) => key);
      for (const { body: { key } } of view.extensions.read(LOGIN)) {
        if (!keys.includes(key)) view.extensions.write(LOGIN, key, new Uint8Array());
      }
    } catch (error) {
      this.log(`warn: storing the grants: ${toCellError(error).message}`);
    }
  }
}

/** Of two versions with one number, the shorter wins, which a removal is. */
function replaces(one: Version, other: Version): boolean {
  const order = one.number - other.number || other.payload.length - one.payload.length;
  return (order || Buffer.compare(one.payload, other.payload)) > 0;
}

function payloadOf(number: number, grant: Grant | undefined): Uint8Array {
  return Buffer.from(JSON.stringify({ number, grant: grant && { ...grant, name: undefined } }));
}

function readVersion(name: string, payload: Uint8Array): Version | undefined {
  const { number, grant: stored } = JSON.parse(new TextDecoder().decode(payload));
  const grant = stored && { ...stored, name, until: stored.until === null ? null : new Date(stored.until) };
  if (grant !== undefined) assertGrant(grant);
  return Number.isSafeInteger(number) ? { number, grant, payload } : undefined;
}

function assertGrant({ name, key, level, apps, stages, dataFrom, until }: Grant): void {
  const refuse = (why: string): never => {
    throw new CellError("INVALID_ARGUMENT", `granting access: ${why}`);
  };
  if (!NAME.test(name)) refuse("a name has up to 64 lower-case letters, digits and the signs . _ @ -");
  if (!FINGERPRINT.test(key)) refuse("expected the SHA256 fingerprint of a key");
  if (!["view", "deploy", "admin"].includes(level)) refuse("expected the level view, deploy or admin");
  if (until !== null && Number.isNaN(until.getTime())) refuse("its end is no time");
  if (level === "admin" && apps.length + stages.length > 0) {
    refuse("an admin may do everything, so give no --app or --stage");
  }
  if (level !== "admin" && apps.length === 0) refuse(`--can ${level} needs an application or a service: --app NAME`);
  if (dataFrom !== undefined && (level !== "deploy" || stages.length === 0)) {
    refuse("--data-from is for a key with --can deploy and --stage");
  }
  for (const app of apps) assertServiceName(app);
  for (const stage of stages) assertStageName(stage.replaceAll("*", "x"));
}
