import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, nameList, toCellError, tolerating } from "../../lib/base/mod.ts";
import { type Frame, type Replayed, replayFrames } from "../../lib/data/backup/mod.ts";
import { syncPath } from "../../lib/host/sys/mod.ts";
import { connectToOwner } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { stateText } from "./restore_report.ts";
import { parsePastTime, TIME_FORMS } from "./restore_time.ts";

const ENDING_SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

/** `cell data pull` */
export function pullCommand(): AnyCommand {
  return createSubcommand("pull", "copy the data into a folder here", {
    description: "Make a consistent copy of a service's data, while the service goes on.",
    examples: [["cell data pull orders ./here", "as it is now"], [
      "cell data pull orders ./then --at 5m",
      "from the backup",
    ]],
  })
    .argument("<service>", "a service with [cell.data]", parseDeployedName)
    .argument("<folder>", "a new or empty folder")
    .option("--at <time>", TIME_FORMS)
    .option("--json", "print { service, folder, time, fileCount, bytes }")
    .action(async (service, given, options, command) => {
      const [folder, at] = [resolve(given), options.at === undefined ? undefined : parsePastTime(options.at)];
      await using agent = await connectToOwner(service);
      const state = await fill(folder, () => agent.pullData(service, at)).catch((error: unknown) => {
        throw toCellError(error, "FAILED_PRECONDITION");
      });
      if ("json" in command.optsWithGlobals()) await printJson({ service, folder, ...state });
      say(`${given} has ${stateText(state)}`);
      const left = at === undefined ? (await agent.dataStatus(service)).owned?.unprotected ?? [] : [];
      if (left.length > 0) warn([`not protected, and so left out: ${nameList(left.map(({ path }) => path))}`]);
    });
}

/** Writes the data into an empty folder. The files are moved into place only when all are complete. */
async function fill(folder: string, frames: () => AsyncIterable<Frame>): Promise<Replayed> {
  const names = tolerating(["ENOENT"], () => readdirSync(folder).sort()) ?? [];
  if (names.length > 0) {
    throw new CellError(
      "ALREADY_EXISTS",
      `${folder} is not empty: it has ${nameList(names)}. Name a new or empty folder`,
    );
  }
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  using draft = draftIn(folder);
  const state = await replayFrames(frames(), draft.path);
  for (const name of readdirSync(draft.path)) renameSync(join(draft.path, name), join(folder, name));
  syncPath(folder);
  return state;
}

/** Creates a temporary folder, which is deleted when it is disposed of or when a signal ends the command. */
function draftIn(folder: string): Disposable & { readonly path: string } {
  const path = join(folder, `incomplete-${process.pid}`);
  const remove = (): void => {
    rmSync(path, { recursive: true, force: true });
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
