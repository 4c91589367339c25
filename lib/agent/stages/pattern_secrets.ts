import { assertStagePattern, CellError, KeyedMutex, matchesStage } from "../../base/mod.ts";
import { type ArtifactManager, SECRETS_BYTES_MAX } from "../../fleet/artifacts/mod.ts";
import { assertServiceName, assertUserServiceName } from "../../host/home/mod.ts";
import { checkEnvironment } from "../../package/mod.ts";
import type { PatternSecret, SecretSetting } from "../../service/agent_api/mod.ts";

/** The owner of these secrets among the retained ones. No application has this name. Its number is the format's. */
const OWNER = "stage patterns 1";

type Stored = Omit<PatternSecret, "service" | "setAt"> & { readonly value: string; readonly setAtMs: number };

/** The secrets for patterns of stages. Those of one service are a JSON list, in one envelope for this node alone. */
export class PatternSecrets {
  readonly #changes = new KeyedMutex();

  constructor(private readonly retained: ArtifactManager["retained"]) {}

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

  /** The values for a service in one stage of an application. A longer pattern wins over a shorter one. */
  valuesFor(service: string, app: string, stage: string): Map<string, string> {
    const matching = this.#of(service).filter((one) => one.app === app && matchesStage(one.pattern, stage));
    matching.sort((one, other) => one.pattern.length - other.pattern.length);
    return new Map(matching.map(({ name, value }) => [name, value]));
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

  #of(service: string): Stored[] {
    return JSON.parse(this.retained.of(OWNER).get(service) ?? "[]");
  }
}
