import { plainName, prefixedName } from "../../base/mod.ts";
import { serviceIdentity } from "../../package/mod.ts";
import { appFolderAround } from "../../project/app/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import {
  type AppLock,
  type AppScope,
  assertOwnSettings,
  enterApp,
  lockApp,
  readAppTypes,
  scopedName,
  shownPath,
  withRecognizedApp,
} from "../app/mod.ts";
import { reportChanges } from "../consequences/mod.ts";
import type { Context, DeployContext, DeployOptions, Prepared, Release, Step, Target } from "../model/mod.ts";
import { buildReleases, InheritedGuards, prepareSources, requestOf } from "../packages/mod.ts";
import { previewRelease, withGivenFlags } from "../targets/mod.ts";
import { runChecks } from "./checks.ts";
import type { AppOverview, Draft, PlannedService, Subject } from "./draft.ts";
import { previewApp, reportOrder } from "./preview_app.ts";
import { releasesIn, startOrder, stepsOf } from "./steps.ts";
import { planStage, readStage } from "../stage_data/mod.ts";
import { generatedSecretsOf, planSecrets } from "../secrets/mod.ts";

/** The steps of a deploy. An application's plan holds its lock, so that it stays valid until it is disposed. */
export interface Plan extends AsyncDisposable {
  readonly steps: readonly Step[];
  readonly findings: readonly KnownFinding[];
  readonly services: readonly PlannedService[];
  readonly options: DeployOptions;
  /** When the deploy began, on the clock of `performance.now`. */
  readonly beganAtMs: number;
  /** Undefined for a single service. */
  readonly app: AppOverview | undefined;
  /** Undefined for a single service without generated secrets or terms of a stage, and in a dry run. */
  readonly lock: AppLock | undefined;
}

/**
 * Builds and checks a deploy, and returns its plan. Throws if a check or an agent refuses any part of it. It changes
 * none of the subject's services, but installs the missing dependencies of a single one.
 */
export async function plan(caller: DeployContext, subject: Subject, options: DeployOptions): Promise<Plan> {
  const beganAtMs = performance.now();
  const findings: KnownFinding[] = [];
  const context: DeployContext = {
    ...caller,
    emit(event) {
      if (event.kind === "finding") findings.push(event);
      return caller.emit(event);
    },
  };
  const { scope, releases: asked, target } = await partsOf(context, subject);
  const stageName = (scope ?? asked[0])?.stage?.name;
  const stage = await readStage(context, () => scope?.names.name ?? appOf(asked[0]!), stageName, options);
  const releases = stage?.isPrivate
    ? asked.map((one) => ({ ...one, stage: { ...one.stage!, isPrivate: true } }))
    : asked;
  const guards = new InheritedGuards(context);
  const read: Draft = {
    options,
    target,
    scope,
    owner: scope?.names ?? releases[0]?.app,
    stage,
    guards,
    packages: [],
    schemas: new Map(),
    services: [],
    app: undefined,
  };
  await runChecks(context, "read", read);

  const built = await build(context, read, releases);
  await runChecks(context, "built", built);

  await using held = new AsyncDisposableStack();
  const generating = generatingApp(built);
  const locked = scope ?? generating ?? (options.dataFrom || options.expire ? stage : undefined);
  const lock = locked && !options.dryRun ? context.heldLock ?? held.use(await lockApp(context, locked.app)) : undefined;
  await runChecks(context, "locked", built);

  const previewed = await preview(context, built, releases);
  await runChecks(context, "previewed", previewed);

  const ofStage = stage && await planStage(context, stage, startOrder(previewed), options);
  const ofSecrets = generating ? await planSecrets(context, generating, built.packages, options) : [];
  const steps = stepsOf(previewed, ofSecrets, ofStage);
  await summarize(context, previewed, steps);
  const { services, app } = previewed;
  const owned = held.move();
  const release = (): Promise<void> => owned.disposeAsync();
  return { steps, findings, services, options, beganAtMs, app, lock, [Symbol.asyncDispose]: release };
}

/** The application of a single release. A service outside of all applications is its own. */
function appOf({ app, source, name, stage }: Release): string {
  return app?.name ?? plainName(serviceIdentity(String(source), name).name, stage?.name);
}

/** Returns the application, also around a single service, if a service of this deploy lists a generated secret. */
function generatingApp({ scope, owner, packages }: Draft): AppScope | undefined {
  const folder = packages.find(({ config }) => generatedSecretsOf(owner, config).length > 0)?.folder;
  if (owner === undefined || folder === undefined) return undefined;
  // The owner's name differs from the folder's in another checkout.
  return scope ?? { ...enterApp(appFolderAround(folder)!), app: scopedName(owner.name), names: owner };
}

async function partsOf(
  context: Context,
  subject: Subject,
): Promise<{ scope?: AppScope; releases: Release[]; target: Target }> {
  if ("release" in subject) {
    assertOwnSettings(subject.release);
    return { releases: [await withRecognizedApp(context, subject.release)], target: subject.target };
  }
  const { scope } = subject;
  const releases = scope.services.map(({ folder, name, stage }): Release => ({
    mode: "deploy",
    source: shownPath(folder),
    name: prefixedName(name, scope.names),
    stage,
    app: scope.names,
    isInApp: true,
  }));
  return { scope, releases, target: { kind: "cluster" } };
}

async function build(context: DeployContext, draft: Draft, releases: readonly Release[]): Promise<Draft> {
  const { scope } = draft;
  const builds = await prepareSources(context, releases, draft);
  const schemas = scope === undefined ? draft.schemas : await readAppTypes(context, scope);
  const packages = await buildReleases(context, releases, builds, draft);
  return { ...draft, schemas, packages };
}

async function preview(context: DeployContext, draft: Draft, releases: readonly Release[]): Promise<Draft> {
  const { scope, target, options, packages } = draft;
  const prepared = releases.map((release, index): Prepared => {
    const built = packages[index]!;
    return { ...release, built, request: requestOf(release, built, options) };
  });
  if (scope !== undefined) return { ...draft, ...await previewApp(context, scope.app, prepared, options) };
  const only = await previewRelease(context, target, prepared[0]!, options);
  return { ...draft, services: [{ ...only, action: only.preview.isNew ? "create" : "update" }] };
}

/** Emits the order of an application's services, and what each release changes. */
async function summarize(context: Context, { app, services, options }: Draft, steps: readonly Step[]): Promise<void> {
  if (app !== undefined) reportOrder(context, app, services, options);
  const packages = releasesIn(steps).map(({ source, built: { schema }, preview }) => {
    const role = typeof source === "string" ? undefined : withGivenFlags(source, options.variables ?? {});
    return { preview, schema, role };
  });
  await reportChanges(context, packages, options.dryRun === true);
}
