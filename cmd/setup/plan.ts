/** Decides what `cell setup` does, from the facts of a machine. It has no I/O, so `--dry-run` shows the real steps. */
import { dirname } from "node:path";
import { CellError, shellText } from "../../lib/base/mod.ts";
import { GOSSIP_PORT, NODE_PORT, type NodeSettings } from "../../lib/host/home/mod.ts";
import type { Binary } from "./find_binary.ts";
import { AS_AGENT, type HostFacts, NODE_FILE } from "./host_facts.ts";
import {
  AGENT_BINARY,
  AGENT_HOME,
  AGENT_USER,
  COMMAND_BINARY,
  PENDING_FOLDER,
  UNIT,
  UNIT_FILE,
} from "../remote/setup_layout.ts";
import type { NodeConfig } from "./node_settings.ts";
import { needsRestart, UNIT_TEXT } from "./systemd_unit.ts";

/** The timeout for the agent's start, which allows for a slow board. */
const START_SECONDS_MAX = 90;

/** One change of a machine. */
export interface Step {
  readonly title: string;
  /** The shell script, which runs as root. */
  readonly script: string;
  /** Makes the script's stdin. At most one step of a plan has it. */
  readonly input?: () => Uint8Array;
}

/** A script that waits for the agent: the unit is active before its agent answers. */
export const AWAIT_AGENT = `
deadline=$(($(date +%s) + ${START_SECONDS_MAX}))
until ${AS_AGENT} ${AGENT_BINARY} call nucleus cluster >/dev/null 2>&1; do
  [ "$(date +%s)" -lt $deadline ] || { echo "the agent does not start. See: journalctl -u ${UNIT}" >&2; exit 1; }
  sleep 1
done`;

/** Throws FAILED_PRECONDITION for a machine without systemd, and for one whose unit serves another user or home. */
export function assertManageable({ systemd, unit }: HostFacts): void {
  if (!systemd) {
    refuse(
      "systemd does not run there. Install cell with install.sh of `make release`, run `cell up` as a user other than " +
        `root, and add \`@reboot ${COMMAND_BINARY} up\` to that user's crontab. In a container, run \`cell nucleus\``,
    );
  }
  const words = unit.split(/[\s"]+|Environment=/);
  if (unit && !(words.includes(`User=${AGENT_USER}`) && words.includes(`CELL_HOME=${AGENT_HOME}`))) {
    refuse(
      `${UNIT_FILE} is for another user than ${AGENT_USER} or another home than ${AGENT_HOME}, so setup leaves it alone`,
    );
  }
}

/** Returns the setup steps that a machine still needs. */
export function planSetup(facts: HostFacts, binary: Binary, config: NodeConfig): Step[] {
  const steps: Step[] = facts.commandHash === binary.sha256 ? [] : [copyStep(binary)];
  const add = (title: string, ...lines: string[]): void => void steps.push({ title, script: lines.join("\n") });
  const makeFolder = `install -d -o ${AGENT_USER} -g "$(id -g ${AGENT_USER})"`;
  const markPending = (change: "node" | "unit"): string =>
    `mkdir -p ${PENDING_FOLDER}; touch ${PENDING_FOLDER}/${change}`;
  if (!facts.account) {
    const group = facts.group ? `--gid ${AGENT_USER}` : "--user-group";
    add(
      `add the user ${AGENT_USER}`,
      `useradd --system ${group} --home-dir ${AGENT_HOME} --shell /usr/sbin/nologin ${AGENT_USER}`,
    );
  }
  if (facts.homeOwner !== AGENT_USER) add(`make the home ${AGENT_HOME}`, `${makeFolder} -m 700 ${AGENT_HOME}`);
  if (!facts.agentHash) {
    add(
      `give the agent its own binary, ${AGENT_BINARY}`,
      `${makeFolder} -m 755 ${dirname(AGENT_BINARY)}`,
      `${AS_AGENT} ${writeFile(AGENT_BINARY, "755")} < ${COMMAND_BINARY}`,
    );
  }
  if (config.added.length > 0) {
    add(
      `add to node.toml: ${config.added.join(", ")}`,
      markPending("node"),
      // Fail if `node.toml` exists but is unreadable. The earlier inspection cannot tell that from a missing file,
      // which this step would overwrite.
      `[ ! -e ${NODE_FILE} ] || ${AS_AGENT} cat ${NODE_FILE} >/dev/null`,
      `printf %s ${shellText(config.text, "sh")} | ${AS_AGENT} ${writeFile(`"$(realpath ${NODE_FILE})"`, "600")}`,
    );
  }
  const isRestarting = needsRestart(facts.unit);
  if (facts.unit !== UNIT_TEXT.trimEnd()) {
    if (facts.unit) add(`save the present unit as ${UNIT_FILE}.old`, `cp ${UNIT_FILE} ${UNIT_FILE}.old`);
    add(
      `write ${UNIT_FILE}`,
      ...isRestarting ? [markPending("unit")] : [],
      `printf %s ${shellText(UNIT_TEXT, "sh")} | ${writeFile(UNIT_FILE, "644")}`,
      "systemctl daemon-reload",
    );
  }
  if (!facts.enabled) add("start the agent at every boot", `systemctl enable ${UNIT}`, "sync");
  const reload = facts.pending.includes("unit") ? ["systemctl daemon-reload"] : [];
  const done = `rm -rf ${PENDING_FOLDER}`;
  if (!facts.active) add("start the agent", ...reload, `systemctl start ${UNIT}`, AWAIT_AGENT, done);
  else if (isRestarting || reload.length > 0) {
    const title = "stop the agent and its services, and start them again";
    add(title, ...reload, `systemctl restart ${UNIT}`, AWAIT_AGENT, done);
  } else if (config.added.length > 0 || facts.pending) {
    add("restart the agent; services go on", `${AS_AGENT} ${AGENT_BINARY} restart nucleus`, done);
  }
  return steps;
}

/**
 * Returns the steps of `cell setup --remove`. The `cell` account stays, because the next new account would get its uid,
 * and with it access to the data.
 */
export function planRemoval({ unit, agentHash }: HostFacts): Step[] {
  if (!unit && !agentHash) return [];
  const stop: Step = {
    title: `stop the agent and its services, and remove ${UNIT_FILE}`,
    script: [
      `systemctl disable --now ${UNIT}`,
      // Services outlive an agent that has crashed. The command fails if there are none.
      `systemctl kill ${UNIT} || true`,
      `rm ${UNIT_FILE}`,
      "systemctl daemon-reload",
    ].join("\n"),
  };
  const paths = [COMMAND_BINARY, dirname(AGENT_BINARY)];
  return [...unit ? [stop] : [], { title: `remove ${paths.join(" and ")}`, script: `rm -rf ${paths.join(" ")}` }];
}

/** The ports that the user has to open; nothing for a private machine without a firewall. */
export function firewallNotes({ firewall }: HostFacts, { network, gateway }: NodeSettings): string[] {
  if (!firewall && !gateway?.isPublic && !network.addresses) return [];
  const { port = NODE_PORT, gossipPort = GOSSIP_PORT, instancePorts } = network;
  const calls = instancePorts
    ? `${instancePorts.first}-${instancePorts.last}`
    : "a range that you set as instance_ports in node.toml";
  const where = firewall
    ? `${firewall} is on, and setup does not change it`
    : "setup does not change your provider's firewall";
  const web = gateway?.isPublic ? "TCP 80 and 443 for the web, and " : "";
  return [`${where}. Open ${web}for other nodes UDP ${gossipPort}, and TCP and UDP ${port} and ${calls}`];
}

/** A warning if `sudo cell` would not find the command, as on RHEL. */
export function sudoNotes({ sudoPath }: HostFacts): string[] {
  const folder = dirname(COMMAND_BINARY);
  if (!sudoPath || sudoPath.split(":").includes(folder)) return [];
  return [
    `sudo does not search ${folder}. Write \`sudo ${COMMAND_BINARY}\`, or add the folder to secure_path with visudo`,
  ];
}

/** Throws FAILED_PRECONDITION if a setup would harm a node or an account that the machine has. */
export function assertNothingInTheWay(facts: HostFacts, { sha256 }: Binary): void {
  const { account, homeOwner, unit, active, agentHash, commandHash, runningHomes } = facts;
  if (account && !unit && account.split(":")[5] !== AGENT_HOME) {
    refuse(
      `the user ${AGENT_USER} exists with another home than ${AGENT_HOME}, and services would get that user's files`,
    );
  }
  if (homeOwner && homeOwner !== AGENT_USER && (homeOwner !== "root" || facts.homeFiles)) {
    refuse(
      `${AGENT_HOME} has files of ${homeOwner}. Move it away, or give it to a system user ${AGENT_USER} with that home`,
    );
  }
  const other = runningHomes.split("\n").find((home) => home === AGENT_HOME || (!unit && home.endsWith("/.cell")));
  if (other !== undefined && !active) {
    refuse(
      `an agent runs in ${other} already. Stop it with \`cell down\` first. To move a node to another home, see \`cell help guide backups\``,
    );
  }
  if (unit && !agentHash && commandHash && commandHash !== sha256) {
    refuse("another build of Cell is installed there. Run `cell upgrade` first, which backs up the node's state");
  }
}

function copyStep({ source, bytes, sha256 }: Binary): Step {
  const script = `
mkdir -p ${dirname(COMMAND_BINARY)}
new=$(mktemp ${dirname(COMMAND_BINARY)}/.cell.XXXXXX)
trap 'rm -f "$new"' EXIT
gzip -d > "$new"
[ "$(sha256sum < "$new")" = "${sha256}  -" ] || { echo "the binary was damaged on its way" >&2; exit 1; }
chmod 755 "$new"
said=$("$new" --version 2>&1) || { echo "the binary does not run (x64 needs SSE4.2):" $said >&2; exit 1; }
sync "$new"
mv -f "$new" ${COMMAND_BINARY}`;
  return { title: `copy ${source} to ${COMMAND_BINARY}`, script, input: () => Bun.gzipSync(bytes, { level: 1 }) };
}

/** A command that replaces a file by its stdin, so that a power cut leaves the old file or the new one. */
function writeFile(path: string, mode: string): string {
  return `sh -ec 'cat > "$0.new"; chmod ${mode} "$0.new"; sync "$0.new"; mv -f "$0.new" "$0"' ${path}`;
}

function refuse(reason: string): never {
  throw new CellError("FAILED_PRECONDITION", `setting up the machine: ${reason}`);
}
