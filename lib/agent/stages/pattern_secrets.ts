import { assertStagePattern, CellError, DAY, KeyedMutex, matchesStage, plainName } from "../../base/mod.ts";
import { type ArtifactManager, SECRETS_BYTES_MAX } from "../../fleet/artifacts/mod.ts";
import { assertServiceName, assertUserServiceName } from "../../host/home/mod.ts";
import { checkEnvironment } from "../../package/mod.ts";
import type { KeepAnswer, PatternSecret, SecretsApi, SecretSetting } from "../../service/agent_api/mod.ts";

/** The owner of these secrets among the retained ones. No application has this name. Its number is the format's. */
const OWNER = "stage patterns 1";
/** The owner of the lists of `Given`. */
const GIVEN_OWNER = "stage patterns given 1";
/** How long secrets wait for a service's first release. */
const WAITING_MS = 7 * DAY;

/** A secret that a stage's service has from a pattern. Once it was set at another time, it is the stage's own. */
interface Given {
  readonly service: string;
  readonly name: string;
  readonly setAtMs: number;
  /** Identifies the pattern's value. */
  readonly source: string;
}

type Stored = Omit<PatternSecret, "service" | "setAt"> & { readonly value: string; readonly setAtMs: number };

/** The secrets for patterns of stages. Those of one service are a JSON list, in one envelope for this node alone. */
export class PatternSecrets {
  readonly #changes = new KeyedMutex();

  constructor(
    private readonly retained: ArtifactManager["retained"],
    private readonly ordinary: Pick<SecretsApi, "secrets" | "setSecrets">,
    private readonly isKept: (service: string) => boolean,
  ) {}

  list(): PatternSecret[] {
    return [...this.retained.of(OWNER).keys()].sort().flatMap((service) =>
      this.#of(service).map(({ app, pattern, name, setAtMs }) => ({
        service,
        app,
        pattern,
        name,
        setAt: new Date(setAtMs),
      }))
    );
  }

  /** See `StagesApi.providePatternSecrets`. The stage's own secret wins, and then the longest pattern. */
  provide(service: string, app: string, stage: string): Promise<KeepAnswer | null> {
    const plain = plainName(service, stage);
    return this.#changes.run(service, async () => {
      const matching = this.#of(plain).filter((one) => one.app === app && matchesStage(one.pattern, stage));
      matching.sort((one, other) => one.pattern.length - other.pattern.length);
      const wanted = new Map(matching.map((one) => [one.name, { ...one, source: `${one.pattern} ${one.setAtMs}` }]));
      const present = await this.#setTimes(service);
      const given = this.#given(plain).filter((one) =>
        one.service === service && present.get(one.name) === one.setAtMs
      );
      const names = [
        ...wanted.keys().filter((name) => !present.has(name)),
        ...given.filter(({ name, source }) => source !== wanted.get(name)?.source).map(({ name }) => name),
      ];
      if (names.length === 0) return null;
      const changes = names.map((name) => ({ name, value: wanted.get(name)?.value ?? null }));
      const answer = await this.ordinary.setSecrets(service, changes);
      const times = await this.#setTimes(service);
      const added = names.filter((name) => wanted.has(name))
        .map((name) => ({ service, name, setAtMs: times.get(name)!, source: wanted.get(name)!.source }));
      await this.#record(plain, service, [...given.filter(({ name }) => !names.includes(name)), ...added]);
      return answer;
    });
  }

  /** See `StagesApi.setPatternSecrets`. Throws INVALID_ARGUMENT, and NOT_FOUND for the removal of an unknown secret. */
  async set(service: string, app: string, pattern: string, secrets: readonly SecretSetting[]): Promise<void> {
    assertUserServiceName(service);
    assertServiceName(app);
    assertStagePattern(pattern);
    const what = `changing a secret of ${service} for the stages ${pattern}`;
    await this.#changes.run(service, async () => {
      let all = this.#of(service);
      for (const { name, value } of secrets) {
        const others = all.filter((one) => one.pattern !== pattern || one.name !== name);
        if (value !== null) checkEnvironment({ [name]: value }, what);
        else if (others.length === all.length) throw new CellError("NOT_FOUND", `${what}: it has none of this name`);
        all = value === null ? others : [...others, { app, pattern, name, value, setAtMs: Date.now() }];
      }
      const text = JSON.stringify(all);
      if (Buffer.byteLength(text) > SECRETS_BYTES_MAX) {
        throw new CellError("INVALID_ARGUMENT", `${what}: all together would have over ${SECRETS_BYTES_MAX} bytes`);
      }
      await this.retained.set(OWNER, service, service, all.length === 0 ? undefined : text);
    });
  }

  async #setTimes(service: string): Promise<Map<string, number>> {
    return new Map((await this.ordinary.secrets(service)).map(({ name, setAt }) => [name, setAt.getTime()]));
  }

  /** Replaces the entries of one stage, and drops those of stages that are gone. */
  #record(plain: string, service: string, given: readonly Given[]): Promise<void> {
    return this.#changes.run(`given ${plain}`, async () => {
      const others = this.#given(plain).filter((one) =>
        one.service !== service && (this.isKept(one.service) || Date.now() - one.setAtMs < WAITING_MS)
      );
      await this.retained.set(GIVEN_OWNER, plain, plain, JSON.stringify([...others, ...given]));
    });
  }

  #given(plain: string): Given[] {
    return JSON.parse(this.retained.of(GIVEN_OWNER).get(plain) ?? "[]");
  }

  #of(service: string): Stored[] {
    return JSON.parse(this.retained.of(OWNER).get(service) ?? "[]");
  }
}
