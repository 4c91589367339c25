import { CellError, didYouMean, KIB } from "../../base/mod.ts";
import { checkEnvironment } from "../../package/mod.ts";
import { Envelope, type Reader } from "./secret_envelope.ts";
import {
  type EnvelopeList,
  envelopesOf,
  type ListedSecret,
  SECRET_NAME_LENGTH_MAX,
  SECRETS_MAX,
} from "./secret_envelope_list.ts";
import type { Fetcher } from "./fetcher.ts";
import type { SealKey } from "./node_seal_key.ts";
import { EnvelopeStore, type WaitingAuthors } from "./secret_envelope_store.ts";
import type { ArtifactSet, ClusterPort } from "./cluster_interface.ts";
import { WITHHELD_KEY_MARK, withMark, withoutMark } from "./withheld_key.ts";

/** The maximum total size of a service's sealed secrets. Every instance has them in its environment. */
export const SECRETS_BYTES_MAX = 256 * KIB;

/** Variables by name. */
export type Variables = { readonly [name: string]: string };

/** Sets one secret, or removes it if `value` is undefined. */
export interface SecretEdit {
  readonly name: string;
  readonly value: string | undefined;
  /** The time at which the secret is listed as set. @default now */
  readonly atMs?: number;
}

/** How the settings of a new release differ from those of the release before. */
export interface SettingsChange {
  readonly service: string;
  /** The current release. Undefined for a new service, which gets the secrets that were set before its first deploy. */
  readonly before: ArtifactSet | undefined;
  /**
   * The local release that is being taken over, whose variables and secrets are inherited. Used only without `before`.
   */
  readonly inheritFrom?: ArtifactSet | undefined;
  /** The nodes that new values are sealed for. */
  readonly readers: readonly Reader[];
  /** Replaces all variables. @default the variables are unchanged */
  readonly env?: Variables | undefined;
  /** For a rollback: the release whose variables are restored. The secrets are unchanged. */
  readonly envOf?: ArtifactSet | undefined;
  readonly secrets?: readonly SecretEdit[] | undefined;
  /** Withholds the backup's key from the workers of this release and of all later ones. */
  readonly withholdsKey?: boolean;
  /** Secrets to copy from the settings with the given hash. A secret whose `settings` is undefined is removed. */
  readonly merged?:
    | readonly { readonly name: string; readonly atMs: number; readonly settings: string | undefined }[]
    | undefined;
}

/** A secret, and every node that is known to have been given its key. */
export interface SecretReaders extends Omit<ListedSecret, "envelope"> {
  readonly readers: readonly Reader[];
}

/**
 * Encrypts and decrypts the variables and secrets of releases. A writer need not be able to decrypt the values that it
 * leaves unchanged.
 */
export class SealedSettings {
  constructor(
    private readonly cluster: ClusterPort,
    private readonly store: EnvelopeStore,
    private readonly key: SealKey,
    private readonly fetcher: Fetcher,
  ) {}

  /**
   * Encrypts and stores the settings of a new release, and returns their hash; undefined if there are none. Unchanged
   * values that this node can decrypt keep their ciphertext, so a deploy that changes nothing gives the same hash.
   * Throws INVALID_ARGUMENT, NOT_FOUND for the removal of an unknown secret, and UNAVAILABLE if no node has the
   * previous settings.
   */
  async seal(change: SettingsChange): Promise<string | undefined> {
    const { service, before, readers, env, envOf, secrets } = change;
    if (env !== undefined) checkEnvironment(env, `the environment of ${service}`);
    let list = before === undefined ? await this.#firstList(change) : await this.#listOf(service, before);
    const isWithheld = change.withholdsKey || list.secrets.some(({ name }) => name === WITHHELD_KEY_MARK);
    list = { ...list, secrets: withoutMark(list.secrets) };
    if (envOf !== undefined) list = { ...list, env: (await this.#listOf(service, envOf)).env };
    if (env !== undefined) {
      const text = envText(env);
      // A later deploy from here has to read the variables that it leaves, even if the service never runs here.
      const self = this.cluster.self();
      const withWriter = readers.some(({ id }) => id === self.id) ? readers : [...readers, self];
      list = { ...list, env: text === "" ? undefined : await this.#envelopeFor(service, text, list.env, withWriter) };
    }
    for (const secret of secrets ?? []) list = { ...list, secrets: await this.#withSecret(list, secret, readers) };
    for (const { name, atMs, settings } of change.merged ?? []) {
      const other = await this.listedSecrets({ ...before!, settings });
      // The merged release would still lack the change, so each merge would cause another one.
      if (settings !== undefined && !other.some((one) => one.name === name && one.setAtMs >= atMs)) {
        throw new CellError("DATA_LOSS", `the last change of ${name} refers to no value. Set the secret again`);
      }
      const secrets = [...list.secrets.filter((one) => one.name !== name), ...other.filter((one) => one.name === name)];
      list = { ...list, secrets };
    }
    if (isWithheld) list = { ...list, secrets: withMark(list.secrets) };
    if (isWithheld && list.secrets.length > SECRETS_MAX) {
      throw invalid(`${service} has a backup with generated secrets, and so at most ${SECRETS_MAX - 1} secrets`);
    }
    const sources = before === undefined ? [] : this.fetcher.sourcesOf(before);
    const envelopes = await Promise.all(envelopesOf(list).map((id) => this.fetcher.envelope(service, id, sources)));
    if (before !== undefined && secrets !== undefined) this.dropWaiting(service);
    assertSecretsFit(service, envelopes.filter(({ id }) => id !== list.env));
    return envelopes.length === 0 ? undefined : this.store.putList(list);
  }

  /**
   * Sets or removes secrets of a service that has no release yet. They are sealed for this node alone, and wait a week for a
   * deploy from here. Calls for one service must not overlap. Throws as `seal`.
   */
  async setWaiting(service: string, secrets: readonly SecretEdit[], isLimited = false): Promise<void> {
    const settings = await this.seal({ service, before: undefined, readers: [this.cluster.self()], secrets });
    this.store.addWaitingAuthor(service, isLimited);
    this.store.setWaiting(service, settings === undefined ? undefined : { settings });
  }

  /**
   * Marks a service's pending secrets as used by its first release. They become pending again only if that release
   * fails.
   */
  takeWaiting(service: string, release: string): void {
    const settings = this.store.waiting(service)?.settings;
    if (settings !== undefined) this.store.setWaiting(service, { settings, takenBy: release });
  }

  /**
   * Saves the secrets of `release` for the service's next deploy. If `release` is undefined, saves the secrets that a
   * failed first release had received. Throws like `seal`.
   */
  async waitAgain(service: string, release: ArtifactSet | undefined): Promise<void> {
    const settings = await this.seal({ service, before: release, readers: [], env: {} });
    this.store.setWaiting(service, settings === undefined ? undefined : { settings });
  }

  /** The application whose secrets wait for a service; undefined if it is not known, or if none wait. */
  waitingApp(service: string): string | undefined {
    return this.#waitingSettings(service) === undefined ? undefined : this.store.waitingApp(service);
  }

  /** Whether secrets wait for a service's first release. */
  hasWaiting(service: string): boolean {
    return this.#waitingSettings(service) !== undefined;
  }

  /** The authors of the secrets that wait for a service; undefined if none wait. */
  waitingAuthors(service: string): WaitingAuthors | undefined {
    return this.hasWaiting(service) ? this.store.waitingAuthors(service) : undefined;
  }

  /** Records the application of a service's waiting secrets, if it has any. */
  setWaitingApp(service: string, app: string): void {
    if (this.#waitingSettings(service) !== undefined) this.store.setWaitingApp(service, app);
  }

  dropWaiting(service: string): void {
    this.store.setWaiting(service, undefined);
  }

  /** Deletes the secrets that were set before the first deploy of the chosen services. Returns how many it deleted. */
  dropAllWaiting(isChosen: (service: string) => boolean): number {
    let count = 0;
    for (const service of this.store.waitingServices().filter(isChosen)) {
      count += this.#waitingFor(service).secrets.length;
      this.dropWaiting(service);
    }
    return count;
  }

  /** Whether this node stores the `EnvelopeList` with the hash `settings`. */
  has(settings: string): boolean {
    return this.store.list(settings) !== undefined;
  }

  /** The secrets of a release, without their values. Throws UNAVAILABLE. */
  async listedSecrets(artifacts: ArtifactSet): Promise<readonly ListedSecret[]> {
    return withoutMark((await this.#listOf(artifacts.service, artifacts)).secrets);
  }

  /** Whether the workers of a release must not get its backup's key. Throws UNAVAILABLE. */
  async withholdsKey(artifacts: ArtifactSet): Promise<boolean> {
    return (await this.#listOf(artifacts.service, artifacts)).secrets.some(({ name }) => name === WITHHELD_KEY_MARK);
  }

  /** The variables of a release, without its secrets; undefined if this node cannot read them. Throws UNAVAILABLE. */
  async variablesOf(artifacts: ArtifactSet): Promise<Variables | undefined> {
    const { service, env } = await this.#listOf(artifacts.service, artifacts);
    if (env === undefined) return {};
    const text = (await this.fetcher.envelope(service, env, this.fetcher.sourcesOf(artifacts))).open(this.key);
    return text === undefined ? undefined : Object.fromEntries(parseEnvText(text));
  }

  /** One secret of a release; undefined if it is not set, or if this node may not read it. Throws UNAVAILABLE. */
  async secretOf(artifacts: ArtifactSet, name: string): Promise<string | undefined> {
    const listed = (await this.listedSecrets(artifacts)).find((secret) => secret.name === name);
    if (listed === undefined) return undefined;
    const sources = this.fetcher.sourcesOf(artifacts);
    await this.fetcher.opensEnvelope(await this.fetcher.envelope(artifacts.service, listed.envelope, sources), sources);
    return this.store.envelope(listed.envelope)?.open(this.key);
  }

  /** Like `secretOf`, for all secrets of a release, or for those among `names`. */
  async valuesOf(artifacts: ArtifactSet, names?: readonly string[]): Promise<Map<string, string | undefined>> {
    const values = new Map<string, string | undefined>();
    for (const { name } of await this.listedSecrets(artifacts)) {
      if (names?.includes(name) ?? true) values.set(name, await this.secretOf(artifacts, name));
    }
    return values;
  }

  /** Reports whether the secrets of a release differ from those of `before`. Throws UNAVAILABLE. */
  async changesSecrets(artifacts: ArtifactSet, before: ArtifactSet | undefined): Promise<boolean> {
    const secretsOf = async (one: ArtifactSet | undefined) =>
      one &&
      (await this.listedSecrets(one)).map(({ name, envelope }) => `${name} ${envelope}`).sort().join();
    return artifacts.settings !== before?.settings && await secretsOf(artifacts) !== (await secretsOf(before) ?? "");
  }

  /**
   * Decrypts the variables and secrets of a release from this node's disk. Throws FAILED_PRECONDITION unless this node
   * can decrypt them all.
   */
  open(service: string, settings: string): Variables {
    const { env, secrets } = this.openApart(service, settings);
    return { ...env, ...secrets };
  }

  /** Like `open`, but returns variables and secrets separately. */
  openApart(service: string, settings: string): { env: Variables; secrets: Variables } {
    return openApart(this.store, this.key, service, settings);
  }

  /**
   * Lists a release's secrets with their readers, or the pending secrets if `artifacts` is undefined. Asks all
   * reachable nodes, since any reader may have shared a key.
   */
  async secretsOf(service: string, artifacts: ArtifactSet | undefined): Promise<SecretReaders[]> {
    const { secrets } = artifacts === undefined ? this.#waitingFor(service) : await this.#listOf(service, artifacts);
    const found: SecretReaders[] = [];
    for (const { envelope: id, ...secret } of withoutMark(secrets)) {
      await Promise.allSettled(this.cluster.others().map((node) => this.fetcher.copyOf(node.id, id)));
      const { readers } = await this.fetcher.envelope(service, id, []);
      found.push({ ...secret, readers });
    }
    return found;
  }

  #waitingFor(service: string): EnvelopeList {
    return this.store.list(this.#waitingSettings(service) ?? "") ?? { service, env: undefined, secrets: [] };
  }

  #waitingSettings(service: string): string | undefined {
    const { settings, takenBy } = this.store.waiting(service) ?? {};
    return takenBy === undefined || takenBy === this.cluster.failedFirstOf(service) ? settings : undefined;
  }

  /**
   * Returns the settings that a first release starts with: those inherited from a local deployment, and the secrets set
   * before the deploy. Shares their keys with the release's `readers`.
   */
  async #firstList({ service, inheritFrom, readers, env }: SettingsChange): Promise<EnvelopeList> {
    if (this.#waitingSettings(service) === undefined) this.dropWaiting(service);
    const inherited = inheritFrom && await this.#listOf(service, inheritFrom);
    const secrets = [...inherited?.secrets ?? [], ...this.#waitingFor(service).secrets];
    const list = {
      service,
      env: env === undefined ? inherited?.env : undefined,
      secrets: [...new Map(secrets.map((secret) => [secret.name, secret])).values()],
    };
    for (const envelope of envelopesOf(list).flatMap((id) => this.store.envelope(id) ?? [])) {
      for (const reader of readers) envelope.shareWith(reader, this.key);
      this.store.putEnvelope(envelope);
    }
    return list;
  }

  async #listOf(service: string, artifacts: ArtifactSet): Promise<EnvelopeList> {
    if (artifacts.settings === undefined) return { service, env: undefined, secrets: [] };
    return await this.fetcher.list(service, artifacts.settings, this.fetcher.sourcesOf(artifacts));
  }

  async #withSecret(
    { service, secrets }: EnvelopeList,
    { name, value, atMs = Date.now() }: SecretEdit,
    readers: readonly Reader[],
  ): Promise<readonly ListedSecret[]> {
    const others = secrets.filter((secret) => secret.name !== name);
    if (value === undefined) {
      if (others.length < secrets.length) return others;
      const near = didYouMean(name, secrets.map((secret) => secret.name));
      throw new CellError("NOT_FOUND", `${service} has no secret ${JSON.stringify(name.slice(0, 80))}.${near}`);
    }
    checkSecret(service, name, value, others.length);
    // An unchanged value keeps its ciphertext, and with it the list of nodes that could decrypt it.
    const old = secrets.find((secret) => secret.name === name);
    const envelope = await this.#envelopeFor(service, value, old?.envelope, readers);
    return envelope === old?.envelope
      ? secrets
      : [...others, { name, envelope, setAtMs: atMs, setBy: this.cluster.self().name }];
  }

  async #envelopeFor(
    service: string,
    text: string,
    old: string | undefined,
    readers: readonly Reader[],
  ): Promise<string> {
    if (old !== undefined && this.store.envelope(old)?.open(this.key) === text) return old;
    const envelope = await Envelope.seal(service, text, readers);
    this.store.putEnvelope(envelope);
    return envelope.id;
  }
}

/** The error of a node that should run a release and cannot open its settings. */
export function notSealedHere(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `the settings of ${service} are not sealed for this node yet: a node that can read them has to answer. If none is ` +
      `left, set them anew: all secrets at once with cell secret set --env-file, and the variables with cell deploy --env. See cell help guide secrets`,
    { retryable: true },
  );
}

function checkSecret(service: string, name: string, value: string, othersCount: number): void {
  const what = `setting a secret of ${service}`;
  checkEnvironment({ [name]: value }, what);
  if (name.length > SECRET_NAME_LENGTH_MAX) {
    throw invalid(`${what}: its name has ${name.length} characters, expected at most ${SECRET_NAME_LENGTH_MAX}`);
  }
  if (othersCount >= SECRETS_MAX) throw invalid(`${what}: it has ${SECRETS_MAX} secrets already, and can have no more`);
}

function assertSecretsFit(service: string, secrets: readonly Envelope[]): void {
  const bytes = secrets.reduce((sum, { ciphertext }) => sum + ciphertext.length, 0);
  if (bytes <= SECRETS_BYTES_MAX) return;
  throw invalid(
    `setting a secret of ${service}: all together would have ${bytes} bytes, expected at most ${SECRETS_BYTES_MAX}`,
  );
}

/** Encodes variables as NUL-separated NAME=value pairs, like the kernel. No name contains "=", and no value a NUL. */
function envText(env: Variables): string {
  return Object.entries(env).map(([name, value]) => `${name}=${value}`).sort().join("\0");
}

function parseEnvText(text: string): [string, string][] {
  return text.split("\0").map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]);
}

function invalid(message: string): CellError {
  return new CellError("INVALID_ARGUMENT", message);
}

/** Like `SealedSettings.open`, for a folder that is laid out like `sealed/`, and without an agent. */
export function openSettingsIn(folder: string, key: SealKey, service: string, settings: string): Variables {
  const { env, secrets } = openApart(new EnvelopeStore(folder), key, service, settings);
  return { ...env, ...secrets };
}

function openApart(
  store: EnvelopeStore,
  key: SealKey,
  service: string,
  settings: string,
): { env: Variables; secrets: Variables } {
  const list = store.list(settings);
  const opened = (id: string): string => {
    const envelope = store.envelope(id);
    const text = envelope?.service === service ? envelope.open(key) : undefined;
    if (text === undefined) throw notSealedHere(service);
    return text;
  };
  if (list?.service !== service) throw notSealedHere(service);
  const env = list.env === undefined ? [] : parseEnvText(opened(list.env));
  const secrets = list.secrets.map(({ name, envelope }) => [name, opened(envelope)]);
  return { env: Object.fromEntries(env), secrets: Object.fromEntries(secrets) };
}
