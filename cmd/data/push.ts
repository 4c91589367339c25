import { readdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { CellError, nameList, orElse } from "../../lib/base/mod.ts";
import { outwardLinks, readSourceFolder, truncatedDatabases } from "../../lib/data/backup/mod.ts";
import { namesIfReadable } from "../../lib/host/sys/mod.ts";
import { connectToOwner } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { confirm } from "../terminal/confirm.ts";
import { warn } from "../terminal/warn.ts";
import { reportReplacement } from "./restore_report.ts";

/** `cell data push` */
export function pushCommand(): AnyCommand {
  return createSubcommand("push", "replace the data with a folder from here", {
    description:
      "Replace all data of a service with the files of a folder. A running service restarts, and the files from before are kept.",
    examples: [["cell data push orders ./here", "the first data, or a repair; asks first"]],
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .argument("<folder>", "it is only read, and its databases may be in use")
    .option("--yes", "do not ask")
    .option("--json", "print { service, node, fileCount, bytes, replaced, ... }")
    .action(async (service, folder, { yes }, command) => {
      const names = orElse(() => readdirSync(folder).sort(), undefined);
      if (names === undefined) {
        throw new CellError("NOT_FOUND", `${folder} is not a readable folder. Name the folder that has the files`);
      }
      await using agent = await connectToOwner(service);
      const truncated = truncatedDatabases(folder);
      const links = outwardLinks(folder);
      if (truncated.length > 0) warn([`truncated, so SQLite will report damage: ${nameList(truncated)}. Copy again`]);
      if (links.length > 0) {
        warn([`links whose targets are neither copied nor backed up: ${nameList(links)}. To copy the targets: cp -rL`]);
      }
      const { filledVolumes = [] } = await agent.dataStatus(service);
      const emptied = filledVolumes.filter((path) => namesIfReadable(join(folder, path)).length === 0);
      if (emptied.length > 0) {
        warn([
          `the push empties ${
            nameList(emptied)
          }, for which ${folder} has no files. To keep the files, begin with: cell data pull`,
        ]);
      }
      const content = names.length === 0 ? "which is EMPTY" : `which has ${nameList(names)}`;
      await confirm(
        `All data of ${service} will be replaced with ${folder}, ${content}.\nIts present files will be kept aside. If it runs, it will restart.`,
        yes,
      );
      const push = () => agent.pushData(service, readSourceFolder(realpathSync(folder)));
      const outcomes = (await agent.kept(service))?.stage === undefined
        ? (await import("./keep_login.ts")).keepingLogin(agent, service, push)
        : (await import("./push_to_stage.ts")).pushToStage(agent, service, push);
      await reportReplacement(agent, service, outcomes, "json" in command.optsWithGlobals());
    });
}
