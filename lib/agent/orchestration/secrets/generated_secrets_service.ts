import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { answerWithin, CellError, orElse, SECOND, shellText, toCellError } from "../../../base/mod.ts";
import { assertUserServiceName } from "../../../host/home/mod.ts";
import { BACKUP_KEY_SECRET, type PackageManifest, packageManifest, randomSecret } from "../../../package/mod.ts";
import type {
  FoundSecrets,
  GeneratedSecretsApi,
  HeldSecret,
  KeepAnswer,
  SecretHolder,
  SecretReceiver,
  SecretsApi,
  SecretsBackup,
} from "../../../service/agent_api/mod.ts";
import { actingPerson } from "../../../service/people/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { deployedByHand } from "../orders/takeover.ts";
import type { SecretsParts } from "./secrets_service.ts";

const BACKUP_MS_MAX = 7 * SECOND;
const DOWNLOAD_MS_MAX = 3 * SECOND;

/** Variables and secrets by name. A value is undefined if this node cannot read it. */
type Values = ReadonlyMap<string, string | undefined>;

type ReadBackup = Pick<SecretsBackup, "state" | "problem"> & { readonly values?: Values };

/** The caller chooses the endpoint, so the agent would connect to addresses that are closed to a limited person. */
const ADMINS_ONLY: ReadBackup = { state: "unreadable", problem: "only an admin may read a backup for its secrets" };

/** Answers the agent's methods for generated secrets. The planner of a deploy decides whether one may be made. */
export class GeneratedSecretsService implements GeneratedSecretsApi {
  constructor(
    private readonly local: LocalServices,
    private readonly parts: SecretsParts,
    private readonly ordinary: Pick<SecretsApi, "secrets" | "setSecrets">,
  ) {}

  async findSecrets(holders: SecretHolder[]): Promise<FoundSecrets> {
    const read = await Promise.all(holders.map((holder) => this.#read(holder)));
    const held = [...new Set(read.flatMap(({ listed }) => [...listed.keys()]))].map((name): HeldSecret => {
      const having = read.filter(({ listed }) => listed.has(name));
      const values = new Set(having.flatMap(({ listed }) => listed.get(name) ?? []));
      const value = values.has("")
        ? "empty"
        : values.size > 1
        ? "different"
        : values.size === 1
        ? "same"
        : "unreadable";
      return { name, services: having.map(({ service }) => service), value };
    });
    const backups = read.flatMap(({ service, backup }) =>
      backup ? [{ service, state: backup.state, problem: backup.problem, names: [...backup.values?.keys() ?? []] }] : []
    );
    return { held, backups };
  }

  async provideSecrets(app: string, made: string[], receivers: SecretReceiver[]): Promise<KeepAnswer[]> {
    const read = await Promise.all(receivers.map((receiver) => this.#read(receiver)));
    const fresh: Values = new Map(made.map((name) => [name, randomSecret()]));
    const sources = [read.map(({ listed }) => listed), read.flatMap(({ backup }) => backup?.values ?? []), [fresh], [
      this.parts.artifacts.manager.retained.of(app),
    ]];
    const valueOf = (name: string): string => {
      const source = sources.find((all) => all.some((values) => values.has(name))) ?? [];
      const [value, other] = new Set(source.flatMap((values) => values.get(name) ?? []));
      if (value !== undefined && other === undefined) return value;
      const found = value === undefined
        ? "no value any more. Deploy again"
        : "several values. Set it with cell secret set";
      throw new CellError("ABORTED", `the generated secret ${name} has ${found}`);
    };
    const changes = receivers.map(({ service, names, lacks }, index) => {
      const unset = names.filter((name) => lacks.includes(name) && !read[index]!.listed.has(name));
      return { service, secrets: unset.map((name) => ({ name, value: valueOf(name) })) };
    });
    const answers: (KeepAnswer | null)[] = [];
    for (const { service, secrets } of changes) {
      if (secrets.length === 0) continue;
      answers.push(await this.ordinary.setSecrets(service, secrets));
      // Waiting secrets make a name taken. Without its application, a limited key could not go on with its own deploy.
      this.parts.artifacts.manager.settings.setWaitingApp(service, app.split("/")[0]!);
    }
    return answers.filter((answer) => answer !== null);
  }

  async secretsLostWith(service: string, others: string[]): Promise<string[]> {
    const generated = (await this.#manifestOf(service))?.generatedSecrets ?? [];
    if (generated.length === 0) return [];
    const members = this.parts.fleet.view?.apps().members() ?? [];
    const app = members.find((one) => one.service === service)?.app;
    const staying = members.filter((one) => one.app === app && one.isKept).map((one) => one.service)
      .filter((name) => name !== service && !others.includes(name));
    const namesOf = async (one: string): Promise<string[]> =>
      (await this.ordinary.secrets(one)).map(({ name }) => name);
    const kept = (await Promise.all(staying.map(namesOf))).flat();
    return (await namesOf(service)).filter((name) => generated.includes(name) && !kept.includes(name));
  }

  async retainSecrets(service: string): Promise<string[]> {
    const { app, stage, generatedSecrets: names } = await this.#manifestOf(service) ?? {};
    if (app === undefined || names === undefined) return [];
    const owner = stage ? `${app.name}/${stage.name}` : app.name;
    const { listed } = await this.#read({ service, names, env: {}, backup: null });
    for (const [name, value] of listed) await this.parts.artifacts.manager.retained.set(owner, service, name, value);
    return names.filter((name) => listed.get(name) !== undefined);
  }

  retainedSecrets(app: string): Promise<string[]> {
    return Promise.resolve([...this.parts.artifacts.manager.retained.of(app).keys()]);
  }

  dropRetainedSecrets(stage: string, app: string | null): Promise<void> {
    return Promise.resolve(this.parts.artifacts.manager.retained.drop(stage, app ?? undefined));
  }

  /** Undefined if the package is damaged or out of reach, since such a service must stay removable. */
  async #manifestOf(service: string): Promise<PackageManifest | undefined> {
    const { fleet, artifacts } = this.parts;
    const kept = fleet.current(service);
    if (kept?.settings !== undefined) {
      const download = artifacts.obtain({ ...kept, settings: undefined }, { trustsStored: true });
      await answerWithin(Promise.allSettled([download]), DOWNLOAD_MS_MAX);
    }
    const release = kept ?? this.local.store.service(service)?.releases.at(-1);
    return orElse(() => release && packageManifest(release.package), undefined);
  }

  async #read(
    { service, names, env, backup }: SecretHolder,
  ): Promise<{ service: string; listed: Values; backup?: ReadBackup }> {
    const isLimited = actingPerson() !== undefined;
    assertUserServiceName(service);
    if (names.some((name) => name.startsWith("CELL_"))) {
      throw new CellError("INVALID_ARGUMENT", "the name of a generated secret cannot begin with CELL_");
    }
    const { fleet, artifacts } = this.parts;
    const own = (await deployedByHand(this.local, fleet, service))?.releases.at(-1);
    const release = own ? { service, package: own.package, settings: own.marks.sealed } : fleet.current(service) ??
      { service, package: "", settings: await this.local.sealed.waiting(service) };
    const secrets = await artifacts.manager.settings.valuesOf(release, backup === null ? names : undefined);
    const values = [...Object.entries(env), ...secrets];
    const listed = new Map(values.filter(([name]) => names.includes(name)));
    if (backup === null) return { service, listed };
    if (isLimited) return { service, listed, backup: ADMINS_ONLY };
    const late = (): ReadBackup => ({ state: "unreadable", problem: "the storage does not answer" });
    return { service, listed, backup: await answerWithin(readBackup(backup, new Map(values)), BACKUP_MS_MAX, late) };
  }
}

async function readBackup(place: string, settings: Values): Promise<ReadBackup> {
  if (isAbsolute(place) && !existsSync(place)) {
    return { state: "missing", problem: `the folder does not exist. Mount its disk, or: mkdir -p ${shellText(place)}` };
  }
  const { readSecrets, Repository } = await import("../../../data/backup/mod.ts");
  try {
    // A first deploy makes the key later. Any key shows whether the place is empty.
    const key = settings.get(BACKUP_KEY_SECRET) ?? randomSecret();
    const repository = await Repository.open(place, { ...Object.fromEntries(settings), [BACKUP_KEY_SECRET]: key });
    if ((await repository.generations()).length === 0) return { state: "empty", problem: "" };
    return { state: "read", problem: "", values: await readSecrets(repository) };
  } catch (error) {
    return { state: "unreadable", problem: toCellError(error).message };
  }
}
