import {
  CellError,
  hasReason,
  MINUTE,
  prefixedName,
  stagedName,
  sum,
  toCellError,
  tolerating,
} from "../../base/mod.ts";
import { currentStage } from "../../host/home/mod.ts";
import { appFolderAround, readApp, readAppName } from "../../project/app/mod.ts";
import { type AgentClient, askNodes, serviceOwners, stageTermsOf } from "../../service/agent_client/mod.ts";
import { deletePrefix, type StoreClient } from "../../store/client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { attribute, followRollout, removeKept } from "../rollout/mod.ts";
import { type AskedApp, stageSelection } from "../stage/mod.ts";
import { lockApp } from "./app_lock.ts";

/** The time that a node has to delete the files of a stage. */
const ANSWER_MS_MAX = 5 * MINUTE;

/** The parts of a stage to remove. */
export interface RemovalOptions {
  /** Only this application's services. */
  readonly asked: AskedApp | undefined;
  readonly deleteData: boolean | undefined;
  /** Keeps what all applications of the stage share, also if this is the last one that has services. */
  readonly keepsShared?: boolean;
  /** Is called before any service is removed, and throws to keep them all. */
  approve(services: readonly string[]): Promise<void>;
  openStore(): Promise<StoreClient>;
}

/** How much of a stage was removed. */
export interface StageRemoval {
  readonly services: number;
  readonly events: number;
  /** Undefined if the keys stay. */
  readonly keys: number | undefined;
  readonly secrets: number;
  /** The data folders that were found. They stay without `deleteData`. */
  readonly folders: number;
  /** The stage's services of other applications. */
  readonly others: readonly string[];
  /** Whether all nodes and the store have answered. */
  readonly isComplete: boolean;
}

/**
 * Removes the current stage. Each step looks up what is left to remove, so the command can be repeated. Store keys,
 * delayed events and pending secrets are shared by all applications of the stage, and are deleted with its last
 * service. Retained secrets are deleted once no node has files.
 */
export async function removeStage(context: Context, stage: string, options: RemovalOptions): Promise<StageRemoval> {
  const { agent } = context;
  const { asked } = options;
  // Lock the applications, because a concurrent deploy would recreate their services.
  await using locks = new AsyncDisposableStack();
  // A limited key may not touch the terms of other applications.
  const terms = asked !== undefined || !context.remote?.isLimited ? await stageTermsOf(agent, stage) : [];
  const apps = [...await agent.appMembers(), ...terms].map(({ app }) => app).filter((app) =>
    asked === undefined ? app.endsWith(`/${stage}`) : app === `${asked.name}/${stage}`
  );
  for (const app of new Set(apps.sort())) locks.use(await lockApp(context, app));
  const kept = (await agent.fleet()).services.filter((one) => one.stage === stage).map(({ name }) => name);
  const owners = (await serviceOwners(agent, kept)).map((owner) => ({ ...owner, isKept: true }));
  const members = [...owners, ...await agent.appMembers()];
  const isMeant = stageSelection(stage, kept, members, { asked, deletesData: options.deleteData === true });
  const services = kept.filter(isMeant);
  const others = kept.filter((name) => !isMeant(name));
  // A limited key does not see the other applications, which may still use the stage.
  const isLast = others.length === 0 && !context.remote?.isLimited && !options.keepsShared;
  await options.approve(services);
  await Promise.all(
    services.map((service) => options.deleteData ? removeQuietly(context, service) : removeKept(context, service)),
  );

  const delayed = isLast ? (await agent.delayedStatus()).map(({ event }) => event).filter(isInStage) : [];
  const earlier = (await removedHandlers(agent)).filter((name) => isLast || isMeant(name));
  const { count, silent } = await agent.purgeEvents([...services, ...earlier], delayed);
  const { answers, missed } = await onEachNode(agent, silent, async (node) => {
    const secrets = isLast ? await node.dropStageSecrets(stage) : 0;
    const all = await node.stageData(stage);
    const folders = all.filter(isMeant);
    for (const service of options.deleteData ? folders : []) await node.deleteStageData(service);
    const staying = (asked === undefined ? all : folders).length - (options.deleteData ? folders.length : 0);
    return { secrets, folders: folders.length, staying };
  });
  if (missed.length === 0 && answers.every(({ staying }) => staying === 0)) {
    const drop = (node: AgentClient): Promise<unknown> => node.dropRetainedSecrets(stage, asked?.name ?? null);
    missed.push(...(await onEachNode(agent, [], drop)).missed);
  }
  const keys = isLast ? await deleteKeys(options, missed) : undefined;
  // The terms outlast the services while any of their files remain, so that those expire, and keep a later stage private.
  if (options.deleteData && missed.length === 0) {
    for (const { app } of await stageTermsOf(agent, stage)) {
      if (apps.includes(app)) await agent.setStageTerms({ app, data: "own", expiresAt: null });
    }
  }
  report(context, "stage-removal-incomplete", undefined, missed.map((what) => `${what}. Later, repeat this command`));

  const secrets = sum(answers.map((one) => one.secrets));
  const folders = sum(answers.map((one) => one.folders));
  return { services: services.length, events: count, keys, secrets, folders, others, isComplete: missed.length === 0 };
}

/** Like `removeKept`, but without the note that the service's files remain. */
async function removeQuietly(context: Context, service: string): Promise<void> {
  await context.agent.remove(service);
  await attribute(context, { service });
  await followRollout(context, service);
}

/** Returns the application named by `--app`, or else the application that contains the working folder. */
export function askedApp(name: string | undefined): AskedApp | undefined {
  const folder = appFolderAround(".");
  if (folder === undefined || (name !== undefined && name !== readAppName(folder))) {
    return name === undefined ? undefined : { name, services: [] };
  }
  // A faulty service must not keep its stage from being removed.
  const app = tolerating(CellError, () => readApp(folder));
  return { name: readAppName(folder), services: app?.services.map(({ name }) => prefixedName(name, app)) ?? [] };
}

/** Runs `work` on each reachable node. `missed` in the result has a message for each other node. */
async function onEachNode<Answer>(
  agent: AgentClient,
  silent: readonly string[],
  work: (node: AgentClient) => Promise<Answer>,
): Promise<{ answers: Answer[]; missed: string[] }> {
  const members = await agent.members();
  const away = new Set([
    ...silent,
    ...(await agent.fleet()).nodes.filter(({ isLive }) => !isLive).map(({ name }) => name),
  ]);
  const missed = [...away].map((name) =>
    `${name} did not answer, and may still have events, secrets or files of the stage`
  );
  const others = members.filter(({ isSelf, name, state }) => !isSelf && state === "alive" && !away.has(name));
  const answers: Answer[] = [];
  for (const answer of await askNodes(others, work, ANSWER_MS_MAX)) {
    if (answer.error === undefined) answers.push(answer.value);
    else missed.push(`${answer.member.name} may still have secrets or files of the stage: ${answer.error.message}`);
  }
  return { answers: [...answers, await work(agent)], missed };
}

/**
 * Returns the names of the current stage's services that were removed earlier, but whose handlers still have stored
 * events.
 */
async function removedHandlers(agent: AgentClient): Promise<string[]> {
  const names = (await agent.eventsStatus()).handlers.map(({ handler }) => handler.split(".")[0]!).filter(isInStage);
  // Omit the services that still exist, because the name of a service outside the stage may also end in the stage's
  // suffix.
  const parties = await agent.eventParties();
  return [...new Set(names)].filter((name) => !parties.some(({ service }) => service === name));
}

/**
 * Deletes the current stage's keys from the store, and returns their number. The store's client sees only that stage's
 * keys. If the store may be down, adds a message to `missed` instead.
 */
async function deleteKeys({ openStore }: RemovalOptions, missed: string[]): Promise<number | undefined> {
  try {
    await using store = await openStore();
    return (await deletePrefix(store, "")).count;
  } catch (error) {
    if (toCellError(error).code !== "NOT_FOUND") throw error;
    if (hasReason(error, "no-store")) return 0;
    missed.push("no store for keys answers, so the stage may still have keys");
    return undefined;
  }
}

function isInStage(name: string): boolean {
  return stagedName(name, currentStage()) === name;
}
