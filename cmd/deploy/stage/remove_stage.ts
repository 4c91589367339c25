import { CellError, counted, mapConcurrent, nameList, sum, toCellError, tolerating } from "../../../lib/base/mod.ts";
import { appFolderAround, readApp, readAppName } from "../../../lib/project/app/mod.ts";
import { type AgentClient, connectFleet, connectToAgent, unlessTooOld } from "../../../lib/service/agent_client/mod.ts";
import { deletePrefix } from "../../../lib/store/client/mod.ts";
import type { Program } from "../../command/command.ts";
import { isListed } from "../../options/service_name.ts";
import { openStore } from "../../store/kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { lockApp } from "../app/mod.ts";
import { confirmKeyRemoval } from "../kept/backup_key.ts";
import { followRollout } from "../kept/follow_rollout.ts";
import { removeKept } from "../kept/lifecycle_commands.ts";
import { warn } from "../../terminal/warn.ts";
import { type AskedApp, stageSelection } from "./stage_owners.ts";

const ASKED_AT_ONCE = 16;

/** The options of `cell rm --stage`. */
export interface RemovalOptions {
  readonly app: string | undefined;
  readonly deleteData: boolean | undefined;
  readonly yes: boolean | undefined;
}

/**
 * Implements `cell rm --stage`. Each step looks up what is left to remove, so the command can be repeated. Store keys,
 * delayed events and pending secrets are shared by all applications of the stage, and are deleted with its last
 * service.
 */
export async function removeStage(program: Program, stage: string, options: RemovalOptions): Promise<void> {
  const asked = askedApp(options.app);
  await using agent = await connectFleet();
  const appMembers = async () => await unlessTooOld(agent.appMembers()) ?? [];
  // Lock the applications, because a concurrent deploy would recreate their services.
  await using locks = new AsyncDisposableStack();
  const apps = (await appMembers()).map(({ app }) => app).filter((app) =>
    asked === undefined ? app.endsWith(`/${stage}`) : app === `${asked.name}/${stage}`
  );
  for (const app of new Set(apps.sort())) locks.use(await lockApp(agent, app));
  const kept = (await agent.fleet()).services.filter((one) => one.stage === stage).map(({ name }) => name);
  const isMeant = stageSelection(stage, kept, await appMembers(), { asked, deletesData: options.deleteData === true });
  const [services, others] = [kept.filter(isMeant), kept.filter((name) => !isMeant(name))];
  const isLast = others.length === 0;
  for (const service of services) await confirmKeyRemoval(agent, service, options.yes);
  await Promise.all(
    services.map((service) => options.deleteData ? removeQuietly(agent, service) : removeKept(agent, service)),
  );

  const delayed = isLast ? (await agent.delayedStatus()).map(({ event }) => event).filter(isListed) : [];
  const earlier = (await removedHandlers(agent)).filter((name) => isLast || isMeant(name));
  const { count, silent } = await agent.purgeEvents([...services, ...earlier], delayed);
  const { answers, missed } = await onEachNode(agent, silent, async (node) => {
    const secrets = isLast ? await unlessTooOld(node.dropStageSecrets(stage)) ?? 0 : 0;
    const folders = (await unlessTooOld(node.stageData(stage)) ?? []).filter(isMeant);
    for (const service of options.deleteData ? folders : []) await node.deleteStageData(service);
    return { secrets, folders: folders.length };
  });
  const keys = isLast ? await deleteKeys(program, missed) : undefined;
  warn(missed.map((what) => `${what}. Later, repeat this command`));

  const [secrets, folders] = [sum(answers.map((one) => one.secrets)), sum(answers.map((one) => one.folders))];
  const deleted = options.deleteData ? folders : 0;
  const removed = [
    counted(services.length, "service"),
    counted(count, "event"),
    ...keys === undefined ? [] : [counted(keys, "key")],
    ...secrets > 0 ? [counted(secrets, "waiting secret")] : [],
    ...deleted > 0 ? [counted(deleted, "data folder")] : [],
  ];
  const subject = `stage ${stage}${asked === undefined ? "" : ` of ${asked.name}`}`;
  const isAbsent = services.length + count + secrets + (keys ?? 0) + deleted + missed.length === 0;
  const state = missed.length === 0 ? "removed" : "removed in part";
  say(isAbsent ? `there is no ${subject}: nothing to remove` : `the ${subject} is ${state}: ${removed.join(", ")}`);
  if (!isLast) say(`the keys, delayed events and waiting secrets of ${stage} stay, for ${nameList(others)}`);
  if (folders > deleted) say(`its files stay in ${counted(folders, "data folder")}. --delete-data deletes them`);
}

/** Like `removeKept`, but without the note that the service's files remain. */
async function removeQuietly(agent: AgentClient, service: string): Promise<void> {
  await agent.remove(service);
  await followRollout(agent, service);
}

/** Returns the application named by `--app`, or else the application that contains the working folder. */
function askedApp(name: string | undefined): AskedApp | undefined {
  const folder = appFolderAround(".");
  if (folder === undefined || (name !== undefined && name !== readAppName(folder))) {
    return name === undefined ? undefined : { name, services: [] };
  }
  // A faulty service must not keep its stage from being removed.
  const services = tolerating(CellError, () => readApp(folder).services) ?? [];
  return { name: readAppName(folder), services: services.map(({ name }) => name) };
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
  const answers = await mapConcurrent(others, ASKED_AT_ONCE, async ({ id, name }) => {
    try {
      await using other = await connectToAgent({ node: id });
      return [await work(other)];
    } catch (error) {
      missed.push(`${name} may still have secrets or files of the stage: ${toCellError(error).message}`);
      return [];
    }
  });
  return { answers: [...answers.flat() as Answer[], await work(agent)], missed };
}

/**
 * Returns the names of the current stage's services that were removed earlier, but whose handlers still have stored
 * events.
 */
async function removedHandlers(agent: AgentClient): Promise<string[]> {
  const names = (await agent.eventsStatus()).handlers.map(({ handler }) => handler.split(".")[0]!).filter(isListed);
  // Omit the services that still exist, because the name of a service outside the stage may also end in the stage's
  // suffix.
  const parties = await agent.eventParties();
  return [...new Set(names)].filter((name) => !parties.some(({ service }) => service === name));
}

/**
 * Deletes the current stage's keys from the store, and returns their number. The store's client sees only that stage's
 * keys. If the store may be down, adds a message to `missed` instead.
 */
async function deleteKeys(program: Program, missed: string[]): Promise<number | undefined> {
  try {
    await using store = await openStore(program);
    return (await deletePrefix(store, "")).count;
  } catch (error) {
    const { code, message } = toCellError(error);
    if (code !== "NOT_FOUND") throw error;
    if (message.startsWith("there is no store")) return 0;
    missed.push("no store for keys answers, so the stage may still have keys");
    return undefined;
  }
}
