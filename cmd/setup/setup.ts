/**
 * `cell setup` inspects a machine (`host_facts.ts`), plans the missing steps (`plan.ts`), and runs them as one shell
 * script (`host_shell.ts`). So a second run changes nothing, and a run after a failure resumes where the failed run
 * stopped. The system packages come before that script (`packages.ts`), because an agent looks for its sandbox only once.
 */
import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";
import type { RestoreRequest } from "../../lib/backup/cluster/restore/mod.ts";
import { nodeFileText, nodeIdOfHost } from "../../lib/host/home/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { readRecoveryFile } from "../options/recovery_key_file.ts";
import { checkedHost } from "../remote/remote_option.ts";
import { escapeControls } from "../terminal/escape_controls.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { type ClusterMember, connectToMember } from "./cluster_member.ts";
import { type HostFacts, readHostFacts } from "./host_facts.ts";
import { HostShell } from "./host_shell.ts";
import { AGENT_HOME, AGENT_USER } from "../remote/setup_layout.ts";
import { configureNode } from "./node_settings.ts";
import { obtainBinary } from "./obtain_binary.ts";
import { type OptionalStep, planLateSteps, planPackages, runOptionalSteps } from "./packages.ts";
import {
  assertManageable,
  assertNothingInTheWay,
  firewallNotes,
  planRemoval,
  planSetup,
  type Step,
  sudoNotes,
} from "./plan.ts";
import { checkPublicPorts, type PublicPorts, publicPortsOf } from "./public_ports.ts";
import { addressNotes, isAdvertised, reachedAddress } from "./reached_address.ts";
import { runDoctor } from "./run_doctor.ts";
import { THIS_MACHINE } from "../remote/ssh.ts";
import { ENV_FILE, parsePlace, restoreRequestOf, WITH_ACCESS } from "../restore/place_options.ts";
import { runRestore } from "../restore/run_restore.ts";
import { systemRestoreHost } from "./restore_host.ts";
import { planSshdKeys, planSshdRemoval } from "./sshd_keys.ts";

interface SetupOptions {
  readonly public?: true;
  readonly join?: string;
  readonly recovery?: string;
  readonly from?: string;
  readonly packages: boolean;
  readonly restore?: string;
  readonly yes?: true;
  readonly dryRun?: true;
  readonly remove?: true;
  readonly json?: true;
}

interface Plan {
  readonly packages?: readonly OptionalStep[];
  readonly lateSteps?: readonly OptionalStep[];
  readonly steps: readonly Step[];
  readonly publicPorts?: PublicPorts | undefined;
  /** The node that `--join` names. */
  readonly member?: ClusterMember | undefined;
  readonly restore?: RestoreRequest | undefined;
  /** Notes on what the user still has to do. */
  readonly notes: readonly string[];
}

/** `cell setup` */
export function command(): AnyCommand {
  return createCommand("setup", {
    description:
      "Install Cell as a systemd service on an ssh host (default: this machine). A second run adds only what is missing.",
    examples: [
      ["cell setup root@vps --public", "the node that serves HTTPS"],
      ["cell setup pi@attic --join root@vps", "a further node"],
      ["cell setup root@new --restore s3://bucket/home", "from a backup"],
    ],
  })
    .argument("[host]", "", (host) => checkedHost(host, "host"))
    .option("--public", "serve ports 80 and 443; accepts Let's Encrypt's terms")
    .option("--join <host>", "join the cluster of this ssh host", (host) => checkedHost(host, "--join"))
    .option("--recovery <file>", "with this key, if --join has no authority")
    .option("--from <path>", "a binary, or make release's folder (default: this one)")
    .addOption(
      new Option("--restore <place>", "become the node of this backup; --yes skips the question").argParser(parsePlace)
        .conflicts([
          "public",
          "join",
          "remove",
        ]),
    )
    .option("--env-file <file>", ENV_FILE)
    .option("--at <time>", "the time to restore (default: the newest state)")
    .option("--with-access", WITH_ACCESS)
    .addOption(new Option("--yes").hideHelp())
    .option("--no-packages", "install no system packages and no AppArmor profile")
    .option("--dry-run", "print the steps, and change nothing")
    .addOption(new Option("--remove", "undo the setup, and keep the data").conflicts(["public", "join", "from"]))
    .option("--json", "print { host, platform, steps, notes, doctor }")
    .action(async (host, options) => {
      if (options.restore === undefined && (options.envFile ?? options.at ?? options.withAccess) !== undefined) {
        throw new UsageError("--env-file, --at and --with-access need --restore");
      }
      if (options.recovery !== undefined && options.join === undefined) throw new UsageError("--recovery needs --join");
      const isRestore = options.restore !== undefined && !options.dryRun;
      const restore = isRestore ? await restoreRequestOf(options.restore!, options) : undefined;
      const shell = new HostShell(host);
      const facts = await readHostFacts(shell);
      assertManageable(facts);
      await carryOut(
        shell,
        facts,
        options.remove ? removal(facts) : { ...await installation(host, facts, options), restore },
        options,
      );
    });
}

async function installation(
  host: string | undefined,
  facts: HostFacts,
  options: SetupOptions,
): Promise<Plan> {
  const isPublic = options.public === true;
  const binary = await obtainBinary(facts.platform, options.from);
  assertNothingInTheWay(facts, binary);
  const recoveryKey = await readRecoveryFile(options.recovery);
  const member = options.join === undefined
    ? undefined
    : await connectToMember(options.join, options.dryRun === true, recoveryKey);
  const reached = host && await reachedAddress(host);
  const address = reached && isAdvertised(reached, facts, isPublic || options.restore !== undefined)
    ? reached
    : undefined;
  const text = facts.nodeFile ? `${facts.nodeFile}\n` : nodeFileText({ id: nodeIdOfHost(facts.hostname) });
  const config = configureNode(text, { isPublic, address, preset: member?.preset, hasPeers: facts.peers !== "" });
  const isOtherBuild = facts.agentHash !== "" && facts.agentHash !== binary.sha256;
  return {
    packages: options.packages ? planPackages(facts) : [],
    steps: planSetup(facts, binary, config),
    lateSteps: [...options.packages ? planLateSteps(facts) : [], ...planSshdKeys(facts)],
    publicPorts: publicPortsOf(config.settings, reached),
    member,
    notes: [
      ...config.conflicts,
      ...firewallNotes(facts, config.settings),
      ...reached && isPublic && config.added.length > 0 ? addressNotes(reached, facts) : [],
      ...sudoNotes(facts),
      ...isOtherBuild ? ["the agent runs another build of Cell, and keeps it. `cell upgrade` replaces it"] : [],
    ],
  };
}

function removal(facts: HostFacts): Plan {
  const notes = [
    `the data stays in ${AGENT_HOME}, for the next cell setup. To delete it: userdel --remove ${AGENT_USER}`,
    "a node of a cluster stays its member. To end that, run on another node: cell members remove NAME",
  ];
  return { steps: [...planSshdRemoval(facts), ...planRemoval(facts)], notes: facts.homeOwner ? notes : [] };
}

async function carryOut(
  shell: HostShell,
  { platform, cluster, firewall, peers, backup }: HostFacts,
  { packages = [], steps, lateSteps = [], publicPorts, member, restore, notes }: Plan,
  options: SetupOptions,
): Promise<void> {
  const { dryRun, json, remove } = options;
  const titles = [
    ...[...packages, ...steps, ...lateSteps].map(({ title }) => title),
    ...member?.sharesClusterWith(cluster) === false ? member.steps : [],
    ...options.restore === undefined ? [] : [`restore the node from ${options.restore}`],
  ];
  const intent = titles.length === 0 ? "has nothing to change" : dryRun ? "would:" : "will:";
  say(escapeControls(`on ${shell.host} (${platform}), setup ${intent}`));
  for (const title of titles) say(`  ${title}`);
  // Print the notes before the join, which a firewall may block.
  warn(notes);
  const failures = dryRun ? [] : await runOptionalSteps(shell, packages);
  warn(failures);
  if (!dryRun && steps.length > 0) {
    await shell.runAsRoot(steps.map(({ script }) => script).join("\n"), steps.find(({ input }) => input)?.input?.());
  }
  const lateFailures = dryRun ? [] : await runOptionalSteps(shell, lateSteps);
  warn(lateFailures);
  if (!dryRun) await member?.admit(shell);
  const restored = restore && await runRestore(systemRestoreHost(shell), restore, options.yes);
  const problems = dryRun ? [] : await member?.contact(shell) ?? [];
  warn([...problems, ...dryRun ? [] : await member?.joinWarnings() ?? []]);
  const { hasPassed, lines } = dryRun || remove
    ? { hasPassed: true, lines: [] }
    : await runDoctor(shell, { isJson: json === true, hasJoined: member !== undefined && problems.length === 0 });
  const isDone = hasPassed && problems.length === 0;
  if (!isDone) process.exitCode = EXIT.failed;
  if (!json) await printLines(lines.map((line) => escapeControls(line)));
  const closed = dryRun || !publicPorts ? [] : await checkPublicPorts(shell, publicPorts, firewall);
  warn(closed);
  if (json) {
    const doctor: unknown = JSON.parse(lines.join("") || "[]");
    const warnings = [...notes, ...failures, ...lateFailures, ...problems, ...closed];
    return await printJson({
      host: shell.host,
      platform,
      steps: titles,
      notes: warnings,
      doctor,
      ...restored && { restored },
    });
  }
  const membership = member ? `, in the cluster of ${options.join}` : "";
  if (!isDone || dryRun || remove) return;
  if (!member && !restored && !peers && !backup) {
    const remote = shell.host === THIS_MACHINE ? "" : ` --remote ${shell.host}`;
    say(`There is no backup yet: cell backup --to s3://BUCKET/PREFIX --env-file .env.s3${remote}`);
  }
  if (options.public) { for (const step of await member?.stepsLeft(shell.host) ?? []) say(escapeControls(step)); }
  say(`done: Cell runs on ${shell.host}${membership}`);
}
