import { CellError, counted, formatSize, nameList, plainName, toCellError } from "../../base/mod.ts";
import { type Database, databaseOf, scriptCommand } from "../../package/databases/mod.ts";
import { hooksOf } from "../../package/mod.ts";
import { connectToOwner, runCommand, stageTermsOf } from "../../service/agent_client/mod.ts";
import { removeStage } from "../app/mod.ts";
import { type Context, type DeployContext, report, type Step, TaskProgress } from "../model/mod.ts";
import { attribute, followRollout, settleKept } from "../rollout/mod.ts";
import { scrubbingServices, scrubServers, usedBy } from "./scrub_needs.ts";

/** Gives a stage's stopped services production's data and their own passwords, and scrubs the data. */
export async function fillStage(
  context: DeployContext,
  { terms, filled, at, waves }: Extract<Step, { kind: "fill-stage" }>,
): Promise<void> {
  const { app } = terms;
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
    if (database) await adoptCopy(context, service, database);
  }
  progress.clear();
  if (scrubbingServices(releases).length === 0) return;
  const servers = scrubServers(releases);
  const held = releases.map(({ built }) => built.service).filter((service) => !servers.includes(service));
  await context.agent.setStageTerms({ ...terms, servers: servers.map((one) => plainName(one, app.split("/")[1])) });
  const order = waves.map((wave) => wave.map(({ built }) => built.service).filter((one) => servers.includes(one)));
  await startServices(context, order);
  // A scrub command is written for the schema of its own release. A server's migration has run at its start, and one that
  // needs a stopped service has to wait for its own start.
  const hooks = releases.flatMap((release) => hooksOf(release.built.config).map((hook) => ({ release, ...hook })));
  const migrations = hooks.filter(({ key, release }) =>
    key === "before_release" && held.includes(release.built.service) &&
    !usedBy(release).some((one) => held.includes(one))
  );
  for (const { release: { built }, key, command } of [...migrations, ...hooks.filter(({ key }) => key === "scrub")]) {
    progress.update(`${built.service}: ${key} runs`);
    // The command's working folder is the data folder.
    await using node = await context.connectToServiceNode(built.service);
    await runCommand(node, key, built.service, command.map((word) => word.replaceAll("{data}", ".")));
    if (key === "scrub") report(context, "stage-data", built.service, `${built.service}: scrub has succeeded`);
  }
}

/** Cuts a stopped database's copied files off from production, and gives them the stage's password. Throws if that fails. */
export async function adoptCopy(context: Context, service: string, database: Database): Promise<void> {
  const { isolateCopy, resetPassword } = database;
  if (resetPassword === undefined) return;
  await using owner = await connectToOwner(service);
  if (isolateCopy) await runCommand(owner, "isolating the copy", service, scriptCommand(database, isolateCopy));
  await runCommand(owner, "setting the stage's password", service, scriptCommand(database, resetPassword));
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
