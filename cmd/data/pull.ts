import { existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { amended, CellError, nameList, toCellError, UsageError } from "../../lib/base/mod.ts";
import {
  describeState,
  type Frame,
  readBackup,
  type Replayed,
  replayFrames,
  Repository,
} from "../../lib/data/backup/mod.ts";
import { CHANGE_FORMAT, moveEntry, namesIn, removeTreeSync } from "../../lib/data/changes/mod.ts";
import { namesIfPresent, syncPath } from "../../lib/host/sys/mod.ts";
import { connectToOwner, withoutStage } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { isBackupPlace } from "../remote/placement.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { askBackupState, ignoreUnreadable, stateWarnings } from "./backup_state.ts";
import { parseKey } from "./keys.ts";
import { stateText } from "./restore_report.ts";
import { parsePastTime, TIME_FORMS } from "../options/time.ts";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";

const ENDING_SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

interface Pulled {
  readonly state: Replayed;
  readonly warnings: readonly string[];
}

/** `cell data pull` */
export function pullCommand(): AnyCommand {
  return createSubcommand("pull", "copy the data into a folder here", {
    description: "Make a consistent copy of a service's data, while the service goes on.",
    examples: [["cell data pull orders ./here", "as it is now"], [
      "cell data pull orders ./then --at 5m",
      "from the backup",
    ], ["cell data pull s3://bucket/shop ./here", "without a cluster"]],
    notes: "A backup's place needs CELL_BACKUP_KEY and the S3_ variables in the environment.",
  })
    .argument("<service>", "a service, or its backup's place", parseSource)
    .argument("<folder>", "a new or empty folder")
    .option("--at <time>", TIME_FORMS)
    .option("--key <key>", "only the database of this key, from a service", parseKey)
    .option("--json", "print { service, folder, time, fileCount, bytes }")
    .action(async (source, given, options, command) => {
      const folder = resolve(given);
      const at = options.at === undefined ? undefined : parsePastTime(options.at);
      const { key } = options;
      if (key !== undefined && isBackupPlace(source)) {
        throw new UsageError("--key needs a service, not a backup's place");
      }
      const [pull, origin] = isBackupPlace(source)
        ? [pullFromPlace, { service: null, place: source }]
        : [pullFromOwner, { service: source, ...key !== undefined && { key } }];
      const { state, warnings } = await pull(source, folder, at, key).catch((error: unknown) => {
        throw toCellError(error, "FAILED_PRECONDITION");
      });
      if ("json" in command.optsWithGlobals()) {
        await printJson({ ...origin, folder, ...state, ...warnings.length > 0 && { warnings } });
      }
      say(`${given} has ${stateText(state)}`);
      warn(warnings);
    });
}

function parseSource(word: string): string {
  if (!isBackupPlace(word)) return parseDeployedName(word);
  if (/^s3:\/\/\w[\w./-]*$/.test(word)) return word;
  if (existsSync(word)) return resolve(word);
  throw new UsageError(`expected a service, s3://BUCKET/PREFIX or the existing folder of a backup, found "${word}"`);
}

async function pullFromOwner(service: string, folder: string, at: Date | undefined, key?: string): Promise<Pulled> {
  await using agent = await connectToOwner(service).catch((error: unknown) => {
    throw withFolderAdvice(toCellError(error, "FAILED_PRECONDITION"), withoutStage(service));
  });
  const described = at && await askBackupState(agent, service, at);
  const state = await fill(
    folder,
    () =>
      key === undefined
        ? agent.pullDataAs(service, CHANGE_FORMAT, at)
        : agent.pullKey(service, JSON.stringify(key), at),
  );
  const { backup, unprotected = [] } = (await agent.dataStatus(service)).owned ?? {};
  if (described !== undefined) {
    const problems = backup?.problem && !backup.lacking?.isOnlyProblem ? [`its backup ${backup.problem}`] : [];
    return { state, warnings: [...stateWarnings(described), ...problems] };
  }
  const left = unprotected.map(({ path }) => path);
  return { state, warnings: left.length > 0 ? [`not protected, and so left out: ${nameList(left)}`] : [] };
}

/** A name without a slash means a service, even if the user has a folder of that name in mind. */
function withFolderAdvice(error: CellError, name: string): CellError {
  if (!existsSync(`${name}/`)) return error;
  return amended(error, { message: `${error.message}\nIf the folder ${name} is a backup, write ./${name} to read it` });
}

/** Reads a backup without an agent, and writes nothing to it. */
async function pullFromPlace(place: string, folder: string, at: Date | undefined): Promise<Pulled> {
  const repository = await openPlace(place).catch((error: unknown) => {
    throw new CellError("FAILED_PRECONDITION", `reading the backup in ${place}: ${toCellError(error).message}`);
  });
  const described = await describeState(repository, at?.getTime()).catch(ignoreUnreadable);
  const state = await fill(folder, () => readBackup(repository, at?.getTime()));
  const unknown = described.lacking ? [] : ["this state has no record of whether it lacks files that were kept open"];
  return { state, warnings: [...stateWarnings(described), ...unknown] };
}

/** Opens a service's own backup, or a folder below `data/` in the cluster's backup with the cluster's key. */
async function openPlace(place: string): Promise<Repository> {
  const own = await Repository.open(place, process.env, "command");
  const found = /(?<=\/)data\/[^/]+(?=$|\/nodes\/[^/]+(?:\/hosts\/\w+)?$)/.exec(place);
  const folder = found?.[0];
  const generations = folder === undefined ? [] : await own.generationsOfAnyKey().catch(() => []);
  if (folder === undefined || generations.length === 0 || generations.some(({ keyId }) => keyId === own.key.id)) {
    return own;
  }
  const { ClusterKey, Place } = await import("../../lib/backup/cluster/place/mod.ts");
  const { writerKeys: keys } = await ClusterKey.derive(process.env[BACKUP_KEY_SECRET]!);
  const access = { place: place.slice(0, found!.index - 1), variables: process.env, keys };
  // The credentials may reach only this folder, which then has to do without the earlier keys.
  const whole = await Place.openWithEarlierKeys(access).catch(() => Place.open(access));
  return new Repository(place, own.storage, await whole.keyOf(folder), "command");
}

/** Writes the data into an empty folder. The files are moved into place only when all are complete. */
async function fill(folder: string, frames: () => AsyncIterable<Frame>): Promise<Replayed> {
  const names = namesIfPresent(folder).sort();
  if (names.length > 0) {
    throw new CellError(
      "ALREADY_EXISTS",
      `${folder} is not empty: it has ${nameList(names)}. Name a new or empty folder`,
    );
  }
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  using draft = draftIn(folder);
  const state = await replayFrames(frames(), draft.path);
  for (const name of namesIn(draft.path)) moveEntry(`${draft.path}/${name}`, `${folder}/${name}`);
  syncPath(folder);
  return state;
}

/** Creates a temporary folder, which is deleted when it is disposed of or when a signal ends the command. */
function draftIn(folder: string): Disposable & { readonly path: string } {
  const path = join(folder, `incomplete-${process.pid}`);
  const remove = (): void => {
    removeTreeSync(path);
    for (const name of ENDING_SIGNALS) process.off(name, onSignal);
  };
  const onSignal = (name: NodeJS.Signals): void => {
    remove();
    // Raise the signal again to end the process, unless another listener will end the command, as under `--remote`.
    if (process.listenerCount(name) === 0) process.kill(process.pid, name);
  };
  for (const name of ENDING_SIGNALS) process.prependListener(name, onSignal);
  mkdirSync(path, 0o700);
  return { path, [Symbol.dispose]: remove };
}
