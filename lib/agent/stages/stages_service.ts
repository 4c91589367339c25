import { existsSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import type { ArtifactManager } from "../../fleet/artifacts/mod.ts";
import { sealedFolder } from "../../host/home/mod.ts";
import { databaseOf } from "../../package/databases/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import type {
  CopiedData,
  DataLogin,
  KeepAnswer,
  PatternSecret,
  ProductionData,
  SecretsApi,
  SecretSetting,
  StagesApi,
  StageTerms,
} from "../../service/agent_api/mod.ts";
import { PatternSecrets } from "./pattern_secrets.ts";
import { splitStagedApp, type TermsStore } from "./terms_store.ts";

/** Answers `StagesApi`. */
export class StagesService implements StagesApi {
  #patterns: PatternSecrets | undefined;

  /** The first use of `artifacts.manager` creates the node's encryption key. */
  constructor(
    private readonly book: TermsStore,
    private readonly artifacts: { readonly manager: ArtifactManager },
    private readonly ordinary: Pick<SecretsApi, "secrets" | "setSecrets">,
    /** The package of this node's newest release of a service. */
    private readonly localPackage: (service: string) => string | undefined,
    private readonly isKept: (service: string) => boolean,
  ) {}

  async stageTerms(stage: string): Promise<StageTerms[]> {
    await this.book.refresh();
    return this.book.all().filter(({ app }) => app.endsWith(`/${stage}`));
  }

  setStageTerms(terms: StageTerms): Promise<void> {
    return this.book.set(terms);
  }

  async *productionData(app: string, services: string[], at?: Date): AsyncGenerator<ProductionData, void, void> {
    const { findProductionData } = await import("./production_data.ts");
    yield await outsideCalls(() => findProductionData(app, services, at));
  }

  async *copyProductionData(app: string, services: string[], at?: Date): AsyncGenerator<CopiedData, void, void> {
    const { signal } = currentCall()!;
    const { copyProductionData } = await import("./production_data.ts");
    yield* await outsideCalls(() => copyProductionData(app, services, at, signal));
  }

  dataLogin(service: string): Promise<DataLogin> {
    const sha256 = this.localPackage(service);
    if (sha256 === undefined) throw new CellError("NOT_FOUND", "this node has no release of the service");
    const manifest = packageManifest(sha256);
    const generatedSecrets = manifest.generatedSecrets?.filter((name) => manifest.secrets?.includes(name)) ?? [];
    return Promise.resolve({ database: databaseOf(manifest)?.name ?? null, generatedSecrets });
  }

  patternSecrets(): Promise<PatternSecret[]> {
    return Promise.resolve(existsSync(sealedFolder()) ? this.#secrets().list() : []);
  }

  setPatternSecrets(service: string, app: string, pattern: string, secrets: SecretSetting[]): Promise<void> {
    return this.#secrets().set(service, app, pattern, secrets);
  }

  async providePatternSecrets(service: string, stagedApp: string): Promise<KeepAnswer | null> {
    return await this.#secrets().provide(service, ...splitStagedApp(stagedApp));
  }

  #secrets(): PatternSecrets {
    return this.#patterns ??= new PatternSecrets(this.artifacts.manager.retained, this.ordinary, this.isKept);
  }
}
