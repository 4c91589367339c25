import { plainName } from "../../base/mod.ts";
import type { Grant } from "../agent_api/mod.ts";

/** The part of a grant that says where it holds. */
export type GrantScope = Pick<Grant, "apps" | "stages">;

/** A service with the application and the stage that its package names, or that the cluster has recorded for it. */
export interface ServiceIdentity {
  /** The full name, with prefix and stage. */
  readonly service: string;
  readonly app: string | undefined;
  readonly stage: string | undefined;
}

/** Whether a grant holds in a stage. An undefined `stage` means production. */
export function coversStage({ stages }: GrantScope, stage: string | undefined): boolean {
  return stages.length === 0 || (stage !== undefined && stages.some((pattern) => new Bun.Glob(pattern).match(stage)));
}

/** Whether a grant holds for a service: it names the service or its application, and holds in its stage. */
export function coversService(scope: GrantScope, { service, app, stage }: ServiceIdentity): boolean {
  const isNamed = scope.apps.includes(plainName(service, stage)) || (app !== undefined && scope.apps.includes(app));
  return isNamed && coversStage(scope, stage);
}
