import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, toCellError, tolerating } from "../../lib/base/mod.ts";
import { type Frame, type Replayed, replayFrames } from "../../lib/data/backup/mod.ts";
import { syncPath } from "../../lib/host/sys/mod.ts";
import { type AnyCommand, createSubcommand } from "../cli/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { nameList } from "../terminal/name_list.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { connectToOwner } from "./data_nodes.ts";
import { stateText } from "./restore_report.ts";
import { parsePastTime, TIME_FORMS } from "./restore_time.ts";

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
  if (tolerating(["ENOENT"], () => readdirSync(folder))?.length) {
    throw new CellError("ALREADY_EXISTS", `${folder} is not empty. Name a new or empty folder`);
  }
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const draft = mkdtempSync(join(folder, "incomplete-"));
  try {
    const state = await replayFrames(frames(), draft);
    for (const name of readdirSync(draft)) renameSync(join(draft, name), join(folder, name));
    syncPath(folder);
    return state;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}
