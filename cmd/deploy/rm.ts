import { nameList, onNode, SPECIES_PATTERN, UsageError } from "../../lib/base/mod.ts";
import { removalWarnings } from "../../lib/deploy/consequences/mod.ts";
import { attribute, decommissionRole, removeFromNode, removeKept } from "../../lib/deploy/rollout/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { connectToServiceAgent, sayingWhere } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { assertAppOptions, orApp } from "../options/app_options.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseDeployedName, parseServiceName } from "../options/service_name.ts";
import { appNameOf, isAppOperand } from "../remote/app_operand.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { confirmKeyRemoval, retainOrConfirm } from "./confirm_key_removal.ts";
import { printJson } from "../terminal/stdout.ts";

/** `cell rm` */
export function command(program: Program): AnyCommand {
  return createCommand("rm", {
    description: "Remove a deployed service with its settings, secrets, releases and logs. " +
      "Its instances finish their calls first. Its files in data/ stay.",
    examples: [
      ["cell rm hello", "all of it"],
      ["cell rm hello --species a7474d0577529b8c", "one of several"],
      ["cell rm hello --delete-data", "its files, after its removal"],
      ["cell rm --stage pr-17", "its services, events and keys"],
    ],
    notes: "It is removed from all its nodes, or with --on from one.",
  })
    .argument("[service]", "a deployed service, or . for this application", orApp(parseDeployedName))
    .option("--species <species>", "only the releases of this species (see `cell status`)", parseSpecies)
    .option("--on <node>", ON_NODE)
    .option("--app <name>", "only this application's (default: this folder's)", parseServiceName)
    .option("--delete-data", "delete a stage's or a removed service's data everywhere")
    .option("--yes", "do not ask about an application, data, a key or a secret")
    .option("--json", "print { services }")
    .action(async (service, options, rm) => {
      const services = await removeNamed(program, service, options, rm);
      if (options.json) await printJson({ services });
    });
}

/** Removes a service, an application or a stage. Returns the names of the services. */
async function removeNamed(
  program: Program,
  service: string | undefined,
  { species, on, yes, app, deleteData }: { species?: string; on?: string; yes?: true; app?: string; deleteData?: true },
  rm: AnyCommand,
): Promise<readonly string[]> {
  if (service === undefined) {
    // Require an explicit `--stage` and ignore CELL_STAGE, or `cell rm $NAME` with an unset variable would remove a
    // whole stage.
    const stage = rm.getOptionValue("stage");
    if (typeof stage !== "string") {
      throw new UsageError("missing required argument 'service'. Write `cell rm <service>`");
    }
    if ((species ?? on) !== undefined) throw new UsageError("--species and --on are about one service: name it");
    return await (await import("./app/rm_stage.ts")).rmStage(program, stage, { app, deleteData, yes });
  }
  if (isAppOperand(service)) {
    if (app !== undefined) throw new UsageError("--app: the path names an application already");
    assertAppOptions(rm, ["yes", "delete-data"]);
    return await removeApp(program, service, yes, deleteData);
  }
  if (app !== undefined) throw new UsageError("--app is for a whole stage: give --stage, and no service");
  if (deleteData) {
    if ((species ?? on) !== undefined) throw new UsageError("--delete-data is for all nodes: omit --species and --on");
    await (await import("./rm_data.ts")).rmData(service, yes);
    return [service];
  }
  await remove(program, service, { species, on, yes });
  return [service];
}

interface RemoveOptions {
  readonly species?: string | undefined;
  readonly on?: string | undefined;
  readonly yes: boolean | undefined;
  /** Whether the service's generated secrets are retained already. */
  readonly isRetained?: boolean;
}

async function removeApp(
  program: Program,
  operand: string,
  yes: boolean | undefined,
  deleteData: boolean | undefined,
): Promise<readonly string[]> {
  const stage = currentStage();
  if (stage !== undefined) {
    const { rmStage } = await import("./app/rm_stage.ts");
    return await rmStage(program, stage, { app: await appNameOf(operand), deleteData, yes });
  }
  if (deleteData) {
    throw new UsageError("--delete-data is for a stage, or for one removed service: cell rm SERVICE --delete-data");
  }
  const { changeEachService } = await import("./app/each_service.ts");
  return await changeEachService(operand, {
    first: "callers",
    async approve(agent, services) {
      for (const service of services) await confirmKeyRemoval(agent, service, yes);
      await retainOrConfirm(agent, services, yes);
      // A script is not asked, as for a single service.
      if (process.stdin.isTTY) await confirm(`This removes ${nameList(services)} from production.`, yes);
    },
    apply: (service) => remove(program, service, { yes: true, isRetained: true }),
  });
}

async function remove(
  program: Program,
  service: string,
  { species, on, yes, isRetained }: RemoveOptions,
): Promise<void> {
  await using target = await connectToServiceAgent(service, on);
  const { agent, kept, only } = target;
  if (only !== undefined && species !== undefined) {
    throw new UsageError(`all nodes of ${service} run the same species, so --species takes no --on`);
  }
  if (only !== undefined) return await removeFromNode(printingContext(agent), service, only);
  if (species === undefined && on === undefined) warn(await removalWarnings(printingContext(agent), service));
  const isKept = kept !== null;
  if (species === undefined && isKept) await confirmKeyRemoval(agent, service, yes);
  if (species === undefined && !isRetained) await retainOrConfirm(agent, [service], yes);
  const others = kept?.isPinned && species === undefined
    ? (await agent.whereabouts(service)).deployedOn.filter((name) => !kept.holders.some(({ node }) => node === name))
    : [];
  warn(
    others.map((node) => `${node} has another ${service}, which stays. To remove it: cell rm ${service} --on ${node}`),
  );
  if (isKept) return await removeKept(printingContext(agent), service, species);
  if (species === undefined) await decommissionRole(program, agent, service, on);
  await sayingWhere(service, on, () => agent.remove(service, species));
  await attribute(printingContext(agent), { service });
  say(`${service}: ${species === undefined ? "" : `species ${species} `}removed${onNode(on)}`);
  if (species === undefined && (await agent.whereabouts(service)).hasFilesHere) {
    say(`its files stay${on === undefined ? "" : `${onNode(on)},`} in data/${service}`);
  }
}

function parseSpecies(text: string): string {
  if (SPECIES_PATTERN.test(text)) return text;
  throw new UsageError(`expected a species, 16 hexadecimal digits as \`cell status\` shows them, found "${text}"`);
}
