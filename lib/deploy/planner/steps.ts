import { dataSettings, programSettings } from "../../package/mod.ts";
import { planDeploy } from "../../project/app/mod.ts";
import { shownPath } from "../app/mod.ts";
import type { DeployOptions, PreviewedRelease, Step } from "../model/mod.ts";
import type { StageSteps } from "../stage_data/mod.ts";
import type { Draft, PlannedService } from "./draft.ts";

/** Returns the steps of a deploy that has passed its checks. */
export function stepsOf(draft: Draft, secretSteps: readonly Step[], ofStage: StageSteps | undefined): Step[] {
  const { app, services, options } = draft;
  const waves = wavesOf(draft, app?.order.steps);
  const stopped = (one: PlannedService): PlannedService => ({ ...one, request: { ...one.request, isStopped: true } });
  const images = services.filter(({ built }) => programSettings(built.config).image);
  return [
    // An unchanged service is included, so that a deploy brings back a local image that the nodes have lost.
    ...images.map((release): Step => ({ kind: "ship-image", release })),
    ...dependencySteps(draft),
    // An application founds the store first, or else two services of one wave would both found it.
    ...app === undefined ? [] : storeSteps(waves.flat()),
    ...waves.flat().flatMap((service) => preparingSteps(service, draft.options)),
    ...ofStage?.opening ?? [],
    ...secretSteps,
    ...waves.map((all, wave): Step => ({ kind: "release", wave, releases: options.dataFrom ? all.map(stopped) : all })),
    ...ofStage?.filling ?? [],
    ...closingSteps(draft),
    ...ofStage?.closing ?? [],
  ];
}

/** Returns all services of a deploy, also the unchanged ones, in the order in which they start. */
export function startOrder(draft: Draft): (readonly PlannedService[])[] {
  const { links } = draft.app ?? {};
  return wavesOf(draft, links && planDeploy(links, new Set(links.map(({ name }) => name)), []).steps);
}

function wavesOf({ services }: Draft, order: readonly string[][] | undefined): (readonly PlannedService[])[] {
  const named = (name: string): PlannedService => services.find(({ built }) => built.service === name)!;
  return order?.map((names) => names.map(named)) ?? [services];
}

/** Returns the releases that the steps roll out, in their order. */
export function releasesIn(steps: readonly Step[]): PreviewedRelease[] {
  return steps.flatMap((step) => step.kind === "release" ? step.releases : []);
}

function dependencySteps({ scope }: Draft): Step[] {
  return (scope?.services ?? []).filter(({ config }) => config.dependencies !== undefined)
    .map(({ folder, name }) => ({ kind: "install-dependencies", path: shownPath(folder), name }));
}

function storeSteps(changed: readonly PlannedService[]): Step[] {
  const first = changed.find(({ built, kept }) => dataSettings(built.config) && kept?.copies === undefined);
  return first === undefined ? [] : [{ kind: "found-store", service: first.built.service }];
}

function preparingSteps({ source, built, target }: PlannedService, { instances }: DeployOptions): Step[] {
  // Zero instances only stop a role. They will return, so they are not decommissioned.
  if (typeof source === "string" || target.kind !== "node" || target.spread || !instances) return [];
  return [{ kind: "decommission", role: source, service: built.service, remaining: instances }];
}

function closingSteps({ app, packages, options }: Draft): Step[] {
  if (app === undefined) return [];
  const removed = options.prune ? app.order.left : [];
  const services = packages.map(({ service }) => service);
  const commit: Step = { kind: "commit", app: app.name, waves: app.order.steps.length, services, removed };
  // A removal cannot be undone, so it comes last.
  return removed.length === 0 ? [commit] : [commit, { kind: "remove", services: removed }];
}
