import { statSync } from "node:fs";
import { Option } from "@commander-js/extra-typings";
import { DAY, orElse, SECOND, UsageError } from "../../lib/base/mod.ts";
import { INSTANCES_MAX } from "../../lib/host/home/mod.ts";
import { assertNoPlainServices, isAppFolder } from "../../lib/project/app/mod.ts";
import { CELL_KEYS } from "../../lib/package/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { assertAppOptions } from "../options/app_options.ts";
import { durationWithin } from "../options/duration.ts";
import { parsePastTime } from "../options/time.ts";
import { addKeyOptions } from "../options/key_options.ts";
import { parseCount } from "../options/parse_count.ts";
import { addRoleOptions, withRoleVariables } from "../options/role_options.ts";
import { parseServiceName } from "../options/service_name.ts";
import { remoteSession } from "../remote/current_session.ts";
import { addReleaseOptions, assertOneCount, type DeployFlags } from "./deploy_options.ts";
import { deploySource } from "./deploy_source.ts";

const STAGE_OPTIONS = ["data-from", "at", "expire"];
/** The maximum value of `--expire`. */
const EXPIRE_MS_MAX = 365 * DAY;
const APP_OPTIONS = [
  "prune",
  "breaking",
  "force",
  "yes",
  "pull",
  "observe",
  "leave-data",
  "dry-run",
  "json",
  ...STAGE_OPTIONS,
];
const APP_ADVICE = "Write settings into a service's cell.toml, or deploy its folder alone";
const PLACEMENT_OPTIONS = ["instances", "min", "max", "idle", "on", "keep", "spread", "where", "replace-after"];

/** The headings of the options in the help. */
const HEADINGS = {
  app: "Options (an application takes only these, and --remote HOST):",
  release: "The release of a single service:",
  placement: "How many instances of a single service run, and where:",
};

/** `cell deploy` */
export function command(program: Program): AnyCommand {
  const { roles } = program;
  const deploy = createCommand("deploy", {
    description: "Pack a file or a folder, and keep it running as a service. " +
      "A service that is already deployed gets a new release, which takes over without losing a call, or is rolled back.",
    examples: [
      ["cell deploy . --remote root@vps", "all services of an application, to a server over ssh"],
      ["cell deploy hello.ts -i 3", "returns when three answer"],
      ["cell deploy shop/ --min 0 --idle 5m", "a folder; sleeps when nobody calls"],
      ["cell deploy hello.ts --on pi-kitchen", "built here, runs there"],
      ["cell deploy hello.ts --keep 3 --where disk=ssd", "three, whichever node is lost"],
      ["cell deploy probe.ts --keep every-node", "also on nodes that join later"],
      ["cell deploy hello.ts --canary 5%", "try a release on a few calls first"],
    ],
    notes: "A service stays on the node of its first deploy. With --keep the cluster places\n" +
      "the replicas, and replaces lost ones (`cell help guide placement`). A deploy\n" +
      "reaches all nodes of the service. Passwords belong in `cell secret`.",
  })
    .argument("<path>")
    .optionsGroup(HEADINGS.app)
    .option("--prune", "remove the services that have left the application")
    .option("--breaking", "allow changes that break only the application's callers")
    .addOption(new Option("--data-from <source>", "copy this data into the stage").choices(["production"] as const))
    .option("--at <time>", "with --data-from: as the backup has it for then", (text) => parsePastTime(text))
    .option("--expire <duration>", "remove the stage and its data then", durationWithin(SECOND, EXPIRE_MS_MAX))
    .option("-n, --name <name>", "the service's name (default: the file's)", parseServiceName);
  for (const role of roles) addRoleOptions(deploy, role, "hidden");
  addReleaseOptions(deploy, "deploy even if it breaks callers or replaces another service");
  addKeyOptions(deploy, CELL_KEYS.cluster)
    .option("--leave-data", "let the service start on nodes that lack its files in data/")
    .addOption(new Option("--replicas <count>").argParser(parseReplicas).hideHelp());
  for (const option of deploy.options.filter((one) => !APP_OPTIONS.includes(one.name()))) {
    option.helpGroup(PLACEMENT_OPTIONS.includes(option.name()) ? HEADINGS.placement : HEADINGS.release);
  }
  return deploy
    .action(async (path: string, { name, ...given }: DeployFlags & { name?: string }) => {
      if (isAppFolder(path)) {
        const advice = given.instances === 0 && (await import("./app/advised_commands.ts")).restoreAdvice(path);
        assertAppOptions(deploy, APP_OPTIONS, advice ? `${APP_ADVICE}.\n${advice}` : APP_ADVICE);
        await (await import("./app/deploy_app.ts")).deployApp(program, path, given);
        return await askAboutBackup(given);
      }
      if (orElse(() => statSync(path).isDirectory(), false)) assertNoPlainServices(path);
      const stray = (["prune", "breaking"] as const).find((option) => given[option]);
      if (stray) throw new UsageError(`--${stray} is for an application, and ${path} has no cell.toml with [app]`);
      const options: DeployFlags = withRoleVariables(given, path, roles);
      assertOneCount(options);
      const release = { mode: "deploy", source: deploySource(path, roles), name } as const;
      if (typeof release.source !== "string" && options.unsetEnv !== undefined) {
        throw new UsageError(`--unset-env: the options of a deploy replace all earlier ones of ${path}. Leave it out`);
      }
      const remote = remoteSession();
      // Under `--remote`, deploy a role that has an `admit` hook by running the command on the server. The steps before
      // and after its deploy read the node's home directory.
      if (remote !== undefined && typeof release.source !== "string" && release.source.admit !== undefined) {
        if (options.envFile === undefined) return await remote.runOnServer();
        throw new UsageError(`--env-file: with --remote, give the variables of ${path} by --env`);
      }
      await (await import("./deploy_service.ts")).deployService(program, release, options);
      await askAboutBackup(options);
    });
}

/** At a terminal, lets the user say whether the cluster's backup is to have a new host folder. */
async function askAboutBackup({ dryRun, yes }: DeployFlags): Promise<void> {
  if (dryRun || yes || !process.stdin.isTTY) return;
  await (await import("../restore/backup_choices.ts")).askAfterDeploy();
}

function parseReplicas(text: string): number {
  return parseCount(text, 1, INSTANCES_MAX);
}
