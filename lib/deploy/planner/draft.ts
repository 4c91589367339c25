import type { AppNames } from "../../base/mod.ts";
import type { AppPlan, ServiceLinks } from "../../project/app/mod.ts";
import type { BuiltPackage } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { AppMember, KeptService, ServiceImports } from "../../service/agent_api/mod.ts";
import type { AppScope } from "../app/mod.ts";
import type { DeployOptions, PreviewedRelease, Release, Target } from "../model/mod.ts";
import { InheritedGuards } from "../packages/mod.ts";
import type { StageFacts } from "../stage_data/mod.ts";

/** A deploy of one release to its target, or all services of an application. */
export type Subject = { readonly release: Release; readonly target: Target } | { readonly scope: AppScope };

/** A service of a plan. */
export interface PlannedService extends PreviewedRelease {
  /** Only an application skips a service as unchanged. Deploying one service again also retries a failed start. */
  readonly action: "create" | "update" | "unchanged";
  /** For an application's service: its state in the cluster. */
  readonly kept?: KeptService | undefined;
}

/** How an application's folder relates to what it has deployed. */
export interface AppOverview {
  readonly name: string;
  readonly order: AppPlan;
  readonly members: readonly AppMember[];
  readonly links: readonly ServiceLinks[];
  /** The services that this deploy replaces or removes. */
  readonly replaced: readonly string[];
  /** Returns the imports of all other services. The nodes are asked at most once. */
  outside(): Promise<ServiceImports[]>;
}

/** The facts about a deploy while it is planned. */
export interface Draft {
  readonly options: DeployOptions;
  readonly target: Target;
  /** Undefined for a single service. */
  readonly scope: AppScope | undefined;
  /** The application whose folder has the sources, also for a single service. */
  readonly owner: AppNames | undefined;
  /** Undefined in production. */
  readonly stage: StageFacts | undefined;
  readonly guards: InheritedGuards;
  /** Empty before the build, like `schemas`. */
  readonly packages: readonly BuiltPackage[];
  /** The types with which an application's services call each other. */
  readonly schemas: ReadonlyMap<string, Schema>;
  /** Empty before the preview, like `app`. */
  readonly services: readonly PlannedService[];
  readonly app: AppOverview | undefined;
}
