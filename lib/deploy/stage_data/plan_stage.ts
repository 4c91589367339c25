import { assertNodesHave, CellError, MINUTE, nameList, plainName, UsageError } from "../../base/mod.ts";
import { databaseOf } from "../../package/databases/mod.ts";
import { programSettings } from "../../package/mod.ts";
import type { StageTerms } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes, serviceOwners, stageTermsOf } from "../../service/agent_client/mod.ts";
import { type Context, type DeployOptions, type PreviewedRelease, report, type Step } from "../model/mod.ts";
import { type PatternPlan, planPatternSecrets } from "./pattern_secrets.ts";
import { scrubbingServices, scrubServers } from "./scrub_needs.ts";

/** How soon the nodes remove a stage whose deploy has died before the data was scrubbed. */
const UNFINISHED_MS = 10 * MINUTE;
/** The time that a node has to list a stage's folders. */
const ANSWER_MS_MAX = 1 * MINUTE;

/** The facts about a deploy's stage that are known before the build. */
export interface StageFacts {
  readonly name: string;
  /** APP/STAGE */
  readonly app: string;
  readonly terms: StageTerms;
  /** Whether it has production's data, or is about to get it. */
  readonly isPrivate: boolean;
  readonly patternSecrets: PatternPlan;
}

/** The steps that a stage adds before the releases, before the commit, and after it. */
export type StageSteps = Readonly<Record<"opening" | "filling" | "closing", readonly Step[]>>;

/** Reads the facts of an application's stage. Undefined in production, where it refuses the options of stages. */
export async function readStage(
  { agent }: Context,
  owner: () => string,
  name: string | undefined,
  { dataFrom, at, expire, detach, instances }: DeployOptions,
): Promise<StageFacts | undefined> {
  if (at !== undefined && dataFrom === undefined) throw new UsageError("--at is for --data-from production");
  const option = dataFrom !== undefined ? "--data-from" : expire !== undefined ? "--expire" : undefined;
  if (name === undefined) {
    if (option !== undefined) throw new UsageError(`${option} is for a stage: add --stage NAME`);
    return undefined;
  }
  if (dataFrom !== undefined && (detach || instances === 0)) {
    throw new UsageError("--data-from waits for the data, and starts the stage. Leave out --detach and --instances 0");
  }
  if (option) assertNodesHave(option, "0.5.0", (await agent.members()).filter(({ state }) => state !== "left"));
  const app = `${owner()}/${name}`;
  const terms = await termsOf(agent, app, name);
  const isPrivate = dataFrom !== undefined || terms.data !== "own";
  return { name, app, terms, isPrivate, patternSecrets: await planPatternSecrets(agent, owner(), name) };
}

/** Checks a deploy against its stage's terms, and returns the stage's steps. `waves` has all of the deploy's services. */
export async function planStage(
  context: Context,
  stage: StageFacts,
  waves: readonly (readonly PreviewedRelease[])[],
  options: DeployOptions,
): Promise<StageSteps> {
  const { agent } = context;
  const { app, name, terms } = stage;
  if (!Bun.deepEquals(await termsOf(agent, app, name), terms)) {
    throw new CellError("ABORTED", `another command has changed the stage ${app}. Nothing was changed; deploy again`);
  }
  const services = waves.flat().map(({ built }) => built.service);
  const running = options.dataFrom === undefined && terms.expiresAt === null ? [] : await servicesOf(agent, stage);
  const expiresAt = endOf(stage, running.length > 0, options);
  const receivers = services.filter((service) => stage.patternSecrets.has(service));
  const ofSecrets: Step[] = receivers.length > 0 ? [{ kind: "provide-pattern-secrets", app, services: receivers }] : [];
  if (options.dataFrom === undefined) {
    assertScrubbed(stage, waves.flat());
    const isSame = expiresAt?.getTime() === terms.expiresAt?.getTime();
    const ofTerms: Step[] = isSame ? [] : [{ kind: "set-terms", terms: { ...terms, expiresAt } }];
    reportEnd(context, name, expiresAt);
    return { opening: [...ofTerms, ...ofSecrets], filling: [], closing: [] };
  }
  const filled = await planCopies(context, stage, services, running, options);
  for (const release of waves.flat()) if (filled.includes(release.built.service)) warnOfPassword(context, release);
  for (const release of waves.flat()) assertWasPrivate(name, release);
  const scrubbedBy = scrubbingServices(waves.flat()).map((service) => plainName(service, name));
  const scrubs = scrubbedBy.length > 0;
  const asItIs = `no [cell] scrub runs, so ${name} gets production's data as it is`;
  if (scrubs) assertClosedServers(waves.flat());
  else report(context, "stage-unscrubbed", undefined, asItIs);
  reportEnd(context, name, expiresAt);
  const unfinished: StageTerms = {
    app,
    data: "unfinished",
    expiresAt: new Date(Date.now() + UNFINISHED_MS),
    scrubbedBy,
  };
  return {
    opening: [{ kind: "set-terms", terms: unfinished }, { kind: "stop", services: running }, ...ofSecrets],
    filling: [
      { kind: "fill-stage", terms: unfinished, filled, at: options.at, waves },
      { kind: "set-terms", terms: { app, data: scrubs ? "scrubbed" : "copied", expiresAt, scrubbedBy } },
    ],
    closing: [{ kind: "start", waves: waves.map((wave) => wave.map(({ built }) => built.service)) }],
  };
}

async function termsOf(agent: AgentClient, app: string, stage: string): Promise<StageTerms> {
  return (await stageTermsOf(agent, stage)).find((one) => one.app === app) ?? { app, data: "own", expiresAt: null };
}

/** The application's deployed services in the stage. */
async function servicesOf(agent: AgentClient, { app, name }: StageFacts): Promise<string[]> {
  const kept = (await agent.fleet()).services.filter(({ stage }) => stage === name).map((one) => one.name);
  const owners = await serviceOwners(agent, kept);
  return kept.filter((service) =>
    app === (owners.find((one) => one.service === service)?.app ?? `${plainName(service, name)}/${name}`)
  );
}

/** The stage's services, also the removed ones, of which a live node has files. Throws if such a node does not answer. */
async function servicesWithFiles(agent: AgentClient, stage: string): Promise<string[]> {
  const live = (await agent.fleet()).nodes.filter(({ isLive }) => isLive).map(({ name }) => name);
  const others = (await agent.members()).filter(({ isSelf, name, state }) =>
    !isSelf && state === "alive" && live.includes(name)
  );
  const answers = await askNodes(others, (node) => node.stageData(stage), ANSWER_MS_MAX);
  return [
    ...await agent.stageData(stage),
    ...answers.flatMap((answer) => {
      if (answer.error !== undefined) throw answer.error;
      return answer.value;
    }),
  ];
}

/** A stage keeps its end without `--expire`, unless it was removed since, or that end was only for an unfinished copy. */
function endOf({ name, terms }: StageFacts, isDeployed: boolean, { expire }: DeployOptions): Date | null {
  if (expire !== undefined) return new Date(Date.now() + expire);
  if (!isDeployed || terms.data === "unfinished") return null;
  if (terms.expiresAt === null || terms.expiresAt > new Date()) return terms.expiresAt;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the stage ${name} has expired, and is about to go. To keep it, add --expire`,
  );
}

function reportEnd(context: Context, stage: string, expiresAt: Date | null): void {
  const end = expiresAt?.toISOString().replace(/\.\d+Z$/, "Z");
  if (end) report(context, "stage-expires", undefined, `the stage ${stage} expires at ${end}, and goes with its data`);
}

/** Refuses to start services on production's data that their scrub commands have not seen. */
function assertScrubbed(
  { name, terms: { data, scrubbedBy } }: StageFacts,
  releases: readonly PreviewedRelease[],
): void {
  const missed = scrubbingServices(releases).filter((service) => !scrubbedBy?.includes(plainName(service, name)));
  if (data === "own" || (data !== "unfinished" && missed.length === 0)) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the stage ${name} may have data of production that was never scrubbed. Add --data-from production, ` +
      `or start anew: cell rm --stage ${name} --delete-data`,
  );
}

/** Cell can set the password only in the files of the databases that it knows. */
function warnOfPassword(context: Context, { app, built: { service, config } }: PreviewedRelease): void {
  const names = config.secrets?.filter((name) => app?.generatedSecrets?.includes(name)) ?? [];
  if (names.length === 0 || !programSettings(config).isTcp || databaseOf(config) !== undefined) return;
  const text = `${service} has its own value of ${
    nameList(names)
  }. If its files keep production's, change it in [cell] scrub`;
  report(context, "stage-password-kept", service, text);
}

/** Refuses a site that gets its first guard with the data. If its release failed, the open one would come back. */
function assertWasPrivate(stage: string, { preview: { isNew, changes }, built }: PreviewedRelease): void {
  const { password, allowFrom } = programSettings(built.config).http ?? {};
  const guards = [...password ? ["http.password"] : [], ...allowFrom ? ["http.allow_from"] : []];
  const isAdded = (guard: string): boolean => changes.some(({ key, before }) => key === guard && before === null);
  if (isNew || guards.length === 0 || !guards.every(isAdded)) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${built.service} is open to all visitors, so it cannot get production's data. First: cell rm --stage ${stage}`,
  );
}

/** A server runs during the scrub, so the internet must not reach it. */
function assertClosedServers(releases: readonly PreviewedRelease[]): void {
  const servers = scrubServers(releases);
  for (const { built: { service, config } } of releases) {
    if (!servers.includes(service) || Object.keys(programSettings(config).ports ?? {}).length === 0) continue;
    const why = "its public port would be open during the scrub. Add the port in a later deploy, without --data-from";
    throw new CellError("FAILED_PRECONDITION", `deploying ${service}: ${why}`);
  }
}

/** Returns the services that get data. Throws if there is none, or if the deploy lacks a service that would see it. */
async function planCopies(
  context: Context,
  { app, name, terms }: StageFacts,
  services: string[],
  running: readonly string[],
  { at, prune, dryRun }: DeployOptions,
): Promise<string[]> {
  const refusal = (why: string) => new CellError("FAILED_PRECONDITION", `copying production's data to ${app}: ${why}`);
  const left = running.filter((service) => !services.includes(service));
  if (left.length > 0 && !prune) {
    throw refusal(
      `this deploy lacks ${nameList(left)}. Deploy the whole application, with --prune, or use a new stage`,
    );
  }
  const [found] = await Array.fromAsync(context.agent.productionData(app, services, at));
  for (const service of found!.scattered) {
    const text = `${service} gets no data, because production has other files on each of its nodes`;
    report(context, "stage-lacks-data", service, text);
  }
  if (found!.services.length === 0) throw refusal("none of its services has data in production");
  const withOwnData = terms.data === "own" ? [...running, ...await servicesWithFiles(context.agent, name)] : [];
  for (const service of found!.services) {
    if (dryRun) report(context, "stage-data", service, `${service} would get the data of ${plainName(service, name)}`);
    if (!withOwnData.includes(service)) continue;
    const text = `${service} loses its own data. If the copy or the scrub fails, the whole stage is removed`;
    report(context, "stage-data-replaced", service, text);
  }
  return found!.services;
}
