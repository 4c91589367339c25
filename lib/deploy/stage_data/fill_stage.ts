import { CellError, counted, formatSize, nameList, plainName, toCellError } from "../../base/mod.ts";
import { type Database, databaseOf, scriptCommand } from "../../package/databases/mod.ts";
import { hooksOf, programSettings } from "../../package/mod.ts";
import { type AgentClient, connectToOwner, stageTermsOf } from "../../service/agent_client/mod.ts";
import { removeStage } from "../app/mod.ts";
import {
  type Context,
  type DeployContext,
  type PreviewedRelease,
  report,
  type Step,
  TaskProgress,
} from "../model/mod.ts";
import { attribute, followRollout, settleKept } from "../rollout/mod.ts";
import { hasScrub } from "./plan_stage.ts";

/** How many characters from the end of a command's output its failure shows. */
const TAIL_LENGTH_MAX = 2000;

/** Gives a stage's stopped services production's data and their own passwords, and scrubs the data. */
export async function fillStage(
  context: DeployContext,
  { app, filled, at, waves }: Extract<Step, { kind: "fill-stage" }>,
): Promise<void> {
  const releases = waves.flat();
  using progress = new TaskProgress(context);
  progress.update(`copying production's data to ${nameList(filled)}`);
  for await (const { service, fileCount, bytes, time } of context.agent.copyProductionData(app, [...filled], at)) {
    const files = `${counted(fileCount, "file")} (${formatSize(bytes)})`;
    const source = plainName(service, app.split("/")[1]);
    report(context, "stage-data", service, `${service} has ${files} of ${source}, as of ${time.toISOString()}`);
  }
  for (const { built: { service, config } } of releases) {
    const database = filled.includes(service) && databaseOf(config);
    if (database) await resetPassword(context, service, database);
  }
  progress.clear();
  if (!releases.some(hasScrub)) return;
  await startServices(context, waves.map((wave) => wave.filter(isServer).map(({ built }) => built.service)));
  // A scrub command is written for the schema of its own release. A server's migration has run at its start.
  const hooks = releases.flatMap((release) => hooksOf(release.built.config).map((hook) => ({ release, ...hook })));
  const migrations = hooks.filter(({ key, release }) => key === "before_release" && !isServer(release));
  for (const { release: { built }, key, command } of [...migrations, ...hooks.filter(({ key }) => key === "scrub")]) {
    progress.update(`${built.service}: ${key} runs`);
    // The command's working folder is the data folder.
    await using node = await context.connectToServiceNode(built.service);
    await runCommand(node, built.service, key, command.map((word) => word.replaceAll("{data}", ".")));
    if (key === "scrub") report(context, "stage-data", built.service, `${built.service}: scrub has succeeded`);
  }
}

/** Gives the files of a stopped database the password of its own secrets. Throws if that fails. */
export async function resetPassword(context: Context, service: string, database: Database): Promise<void> {
  if (database.resetPassword === undefined) return;
  await using owner = await connectToOwner(service);
  await runCommand(owner, service, "setting the stage's password", scriptCommand(database, database.resetPassword));
  report(context, "stage-data", service, `${service}: its data has the stage's own password`);
}

/** Stops services. Throws if one may still run, since it would see the new data. */
export async function stopServices(context: Context, services: readonly string[]): Promise<void> {
  await Promise.all(services.map(async (service) => {
    await context.agent.stop(service);
    await attribute(context, { service });
    if ((await followRollout(context, service))?.up) throw new CellError("UNAVAILABLE", `${service} has not stopped`);
  }));
}

/** Starts the stopped ones among the services, wave after wave. Throws if one does not come up. */
export async function startServices(context: Context, waves: readonly (readonly string[])[]): Promise<void> {
  for (const wave of waves) {
    await Promise.all(wave.map(async (service) => {
      if (!(await context.agent.kept(service))?.isStopped) return;
      await context.agent.restart(service);
      await attribute(context, { service });
      const { up } = await settleKept(context, service);
      report(context, "stage-data", service, `${service}: started, ${counted(up, "instance")} up`);
    }));
  }
}

/** Removes a stage with its data, if that is still "unfinished". The caller must not hold the application's lock. */
export async function removeUnfinished(
  context: DeployContext,
  app: string,
  services: readonly string[],
): Promise<void> {
  const [name = "", stage = ""] = app.split("/");
  const isUnfinished = async (): Promise<boolean> =>
    (await stageTermsOf(context.agent, stage)).some((one) => one.app === app && one.data === "unfinished");
  let outcome = `the stage ${stage} is removed with its data`;
  try {
    if (!await isUnfinished()) return;
    await removeStage(context, stage, {
      asked: { name, services: services.map((service) => plainName(service, stage)) },
      deleteData: true,
      async approve() {
        if (!await isUnfinished()) throw new CellError("ABORTED", "another deploy has finished it");
      },
      openStore: context.openStore,
    });
  } catch (error) {
    outcome = `the stage ${stage} is not removed yet, and expires unless it is finished: ${toCellError(error).message}`;
  }
  report(context, "stage-removed", undefined, outcome);
}

/** Whether a release only answers TCP connections, as a database does. */
function isServer({ built: { config, events } }: PreviewedRelease): boolean {
  return programSettings(config).isTcp && Object.keys(events?.handles ?? {}).length === 0;
}

/** Runs a command as `cell exec` does, without input. Throws with the end of its output if it fails. */
async function runCommand(agent: AgentClient, service: string, what: string, command: string[]): Promise<void> {
  let tail = "";
  let exitCode: number | undefined;
  for await (const event of agent.exec({ service, command }, async function* () {}())) {
    if (event.kind === "ended") exitCode = event.exitCode;
    else if (event.kind !== "started") tail = (tail + Buffer.from(event.bytes).toString()).slice(-TAIL_LENGTH_MAX);
  }
  if (exitCode === 0) return;
  const lines = Bun.stripANSI(tail).split(/[\r\n]+/).filter((line) => line.trim() !== "").map((line) => `\n  ${line}`);
  throw new CellError("FAILED_PRECONDITION", `${service}: ${what} has failed with code ${exitCode}${lines.join("")}`);
}
