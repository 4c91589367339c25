/** The agent's methods for stages that expire, get production's data, or share secrets: part of `AgentMethods`. */
import type { KeepAnswer } from "./fleet_api.ts";
import type { SecretSetting } from "./secrets_api.ts";

/**
 * Where a stage's data comes from.
 * - "own": no deploy has given it that of production.
 * - "unfinished": a deploy has begun to copy and scrub production's.
 * - "copied": it has production's, and that deploy had no scrub command.
 * - "scrubbed": it has production's, and the scrub commands have succeeded.
 */
export type StageData = "own" | "unfinished" | "copied" | "scrubbed";

/** What the cluster remembers of one application's stage, until its data is deleted. */
export interface StageTerms {
  /** APP/STAGE. A service outside of all applications is its own application. */
  app: string;
  data: StageData;
  /** When the nodes remove the stage with its data; null for never. */
  expiresAt: Date | null;
  /** While the data is "unfinished", the agents start only these services. The names are without the stage. */
  servers?: string[];
  /** The services whose scrub commands belong to this copy of the data. The names are without the stage. */
  scrubbedBy?: string[];
}

/** The data that a stage's service has got from production. */
export interface CopiedData {
  service: string;
  time: Date;
  fileCount: number;
  bytes: number;
}

/** The services of a stage whose namesakes in production have data. */
export interface ProductionData {
  services: string[];
  /** Those whose namesakes have other files on each of several nodes. They are not in `services`. */
  scattered: string[];
}

/** The passwords that a service's data may contain. */
export interface DataLogin {
  /** The name of its row in the table of databases; null for any other program. */
  database: string | null;
  /** The generated secrets that it lists. */
  generatedSecrets: string[];
}

/** A secret for all stages that match a pattern, without its value. */
export interface PatternSecret {
  /** The service's name in production. */
  service: string;
  /** The application whose stages get it. */
  app: string;
  pattern: string;
  name: string;
  setAt: Date;
}

/** The methods of the service `nucleus` that are about stages. An `app` is APP/STAGE, and `services` are that stage's. */
export interface StagesApi {
  /** The terms of each application that has some for this stage. */
  stageTerms(stage: string): Promise<StageTerms[]>; // @remote @idempotent
  /** Records a stage's terms on all nodes. Those of a stage with its own data and no end are forgotten. */
  setStageTerms(terms: StageTerms): Promise<void>; // @remote @idempotent
  /** Finds the services that `copyProductionData` can fill. Throws if a backup has no state for `at`. It yields once. */
  productionData(app: string, services: string[], at?: Date): AsyncGenerator<ProductionData, void, void>; // @remote
  /**
   * Replaces the data of stopped services with that of their namesakes in production: as of one moment, or as the
   * backups have it for `at`. The data goes from node to node, and never to the caller.
   */
  copyProductionData(app: string, services: string[], at?: Date): AsyncGenerator<CopiedData, void, void>; // @remote
  /** Reads the package of a service that this node has. Throws NOT_FOUND for any other. */
  dataLogin(service: string): Promise<DataLogin>; // @remote @idempotent
  /** The secrets that this node has for patterns of stages. */
  patternSecrets(): Promise<PatternSecret[]>; // @remote @idempotent
  /** Stores or removes secrets for a service in all stages that match `pattern`. Both names are without a stage. */
  setPatternSecrets(service: string, app: string, pattern: string, secrets: SecretSetting[]): Promise<void>; // @remote
  /** Brings a service's secrets from patterns up to date, and leaves the stage's own alone. Null without a new release. */
  providePatternSecrets(service: string, app: string): Promise<KeepAnswer | null>; // @remote
}
