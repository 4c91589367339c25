import { answerWithin, MINUTE, orElse, SECOND, toCellError } from "../../../base/mod.ts";
import type { ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import { packageManifest } from "../../../package/mod.ts";
import type { SecretsSource } from "../../copies/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import type { SecretsParts } from "./secrets_service.ts";

/** How long a backup waits for the secrets of one service, which may have to come from another node. */
const FETCH_MS_MAX = 2 * SECOND;
const RETRY_MS = 1 * MINUTE;

/**
 * Collects the generated secrets for the backup of one service. They include those of its application's other
 * services: a web service without files may encrypt the rows of the database.
 */
export class BackedUpSecrets implements SecretsSource {
  unreadable: readonly string[] = [];
  #manifest: { readonly sha256: string; readonly app: string; readonly names: readonly string[] } | undefined;
  #last = { releases: "", retryAtMs: 0, secrets: new Map<string, string>() };

  constructor(
    private readonly service: string,
    private readonly local: LocalServices,
    private readonly parts: Pick<SecretsParts, "fleet" | "artifacts">,
    private readonly log: (line: string) => void,
  ) {}

  /** Returns the values that this node can read, and logs the others. It is cheap while no release changes. */
  async current(): Promise<ReadonlyMap<string, string>> {
    const { service, parts: { fleet } } = this;
    const own = this.local.supervisor.deployed.get(service)?.releases.at(-1);
    if (own === undefined) return this.#last.secrets;
    if (this.#manifest?.sha256 !== own.package) {
      // The worker of a damaged package reports it, and the backup of the data goes on.
      const manifest = orElse(() => packageManifest(own.package), undefined);
      if (manifest === undefined) return this.#last.secrets;
      const { app, stage, generatedSecrets: names = [] } = manifest;
      this.#manifest = { sha256: own.package, app: [app?.name, stage?.name ?? []].flat().join("/"), names };
    }
    const { app, names } = this.#manifest;
    if (names.length === 0) {
      this.unreadable = [];
      this.#last.releases = "";
      return new Map();
    }
    const others = (fleet.view?.apps().members() ?? [])
      .filter((one) => one.app === app && one.isKept && one.service !== service)
      .flatMap((one) => fleet.current(one.service) ?? []);
    // The service's own value comes last, and so wins.
    const all = [...others, { service, package: own.package, settings: own.marks.sealed }];
    const releases = [own.package, ...all.map(({ settings }) => settings)].join();
    const isNew = releases !== this.#last.releases;
    if (!isNew && performance.now() < this.#last.retryAtMs) return this.#last.secrets;
    const { secrets, gaps, unreadable } = await this.#collect(all, names);
    this.unreadable = unreadable;
    for (const gap of isNew ? gaps : []) this.log(`warn: ${service}: its backup may lack a generated secret of ${gap}`);
    this.#last = { releases, retryAtMs: gaps.length > 0 ? performance.now() + RETRY_MS : Infinity, secrets };
    return secrets;
  }

  async #collect(
    releases: readonly ArtifactSet[],
    names: readonly string[],
  ): Promise<{ secrets: Map<string, string>; gaps: string[]; unreadable: string[] }> {
    const { settings } = this.parts.artifacts.manager;
    const answers = await Promise.all(releases.map((release) => {
      const values = settings.valuesOf(release, names).catch((error: unknown) => toCellError(error).message);
      return answerWithin(values, FETCH_MS_MAX, () => "no node has sent its secrets yet");
    }));
    const entries = answers.flatMap((answer) => typeof answer === "string" ? [] : [...answer]);
    const secrets = new Map(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
    const gaps = answers.flatMap((answer, index) => {
      const whys = typeof answer === "string"
        ? [answer]
        : [...answer.keys()].filter((name) => !secrets.has(name)).map((name) => `${name} is not sealed for this node`);
      return whys.map((why) => `${releases[index]!.service}: ${why}`);
    });
    return { secrets, gaps, unreadable: [...new Set(entries.map(([name]) => name)).difference(secrets)] };
  }
}
