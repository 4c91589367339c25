import { PLATFORM_SCRIPT } from "./find_binary.ts";
import type { HostShell } from "./host_shell.ts";
import {
  AGENT_BINARY,
  AGENT_HOME,
  AGENT_USER,
  COMMAND_BINARY,
  PENDING_FOLDER,
  UNIT,
  UNIT_FILE,
} from "../remote/setup_layout.ts";
import { PACKAGE_PROBES } from "./packages.ts";
import { SSHD_PROBES } from "./sshd_keys.ts";

/**
 * A prefix that runs a command as the agent's user. Root never opens that user's files itself, because any may be a
 * symbolic link.
 */
export const AS_AGENT = `runuser -u ${AGENT_USER} -- env -i PATH="$PATH" HOME=${AGENT_HOME} CELL_HOME=${AGENT_HOME}`;

/** The path of `node.toml` as a shell word: its name may have any letter case. */
export const NODE_FILE = `"${AGENT_HOME}/$(ls ${AGENT_HOME} | grep -ixF -m 1 node.toml || echo node.toml)"`;

/** The shell commands that inspect a machine. Each prints one fact and changes nothing. */
const PROBES = {
  platform: PLATFORM_SCRIPT,
  hostname: "uname -n",
  systemd: "ls -d /run/systemd/system",
  hypervisor: "systemd-detect-virt --vm | grep -vx none",
  interfaces: "ip -o address",
  firewall: `
    if LC_ALL=C ufw status | grep -q ': active'; then echo ufw
    elif systemctl -q is-active firewalld; then echo firewalld
    elif iptables -S INPUT | grep -qE 'DROP|REJECT'; then echo iptables
    elif nft list ruleset | grep -q 'hook input.*policy drop'; then echo nftables; fi`,
  account: `getent passwd ${AGENT_USER}`,
  group: `getent group ${AGENT_USER}`,
  sudoPath: "sudo -n printenv PATH </dev/null",
  homeOwner: `stat -L -c %U ${AGENT_HOME}`,
  /** The files in the home, ignoring the lost+found of a freshly mounted disk. */
  homeFiles: `ls -A ${AGENT_HOME} | grep -vxF lost+found`,
  commandHash: `sha256sum ${COMMAND_BINARY} | cut -c 1-64`,
  agentHash: `${AS_AGENT} sha256sum ${AGENT_BINARY} | cut -c 1-64`,
  unit: `cat ${UNIT_FILE}`,
  enabled: `systemctl is-enabled ${UNIT} | grep -x enabled`,
  active: `systemctl is-active ${UNIT} | grep -x active`,
  nodeFile: `${AS_AGENT} cat ${NODE_FILE}`,
  /** The homes of the running agents, one per line. */
  runningHomes: String.raw`sed -n 's|^[^/]*\(/.*\)/run/\.nucleus\.sock\.[0-9]*$|\1|p' /proc/net/unix | sort -u`,
  cluster: `${AS_AGENT} ${AGENT_BINARY} call nucleus cluster`,
  /** Whether the node knows other members, also while its agent is stopped. */
  peers: `${AS_AGENT} grep -l '"id"' ${AGENT_HOME}/keys/members.json`,
  /** Whether the node writes the cluster's backup. */
  backup: `${AS_AGENT} ls ${AGENT_HOME}/keys/backup.json`,
  /** The files that an interrupted setup has changed without a restart: "node" and "unit", one per line. */
  pending: `ls ${PENDING_FOLDER}`,
  ...PACKAGE_PROBES,
  ...SSHD_PROBES,
};

/** The output of each probe on a machine. A fact is empty if the machine lacks what was probed. */
export type HostFacts = { readonly [name in keyof typeof PROBES]: string };

/** Runs all probes on a machine in one login. */
export async function readHostFacts(shell: HostShell): Promise<HostFacts> {
  const probes = Object.values(PROBES).map((probe) => `(${probe}) 2>/dev/null | tr -d '\\0'; printf '\\0'`);
  const outputs = (await shell.runAsRoot(probes.join("\n"))).split("\0");
  return Object.fromEntries(Object.keys(PROBES).map((name, index) => [name, outputs[index]!.trimEnd()])) as HostFacts;
}
