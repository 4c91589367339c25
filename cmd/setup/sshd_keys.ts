/** Lets sshd ask Cell for the keys of `cell access`. It concerns only logins as the agent's user. */
import { shellText } from "../../lib/base/mod.ts";
import { KEYS_COMMAND } from "../remote/protocol.ts";
import { AGENT_USER, COMMAND_BINARY } from "../remote/setup_layout.ts";
import type { OptionalStep } from "./packages.ts";

/** The file that sshd includes. A `Match` ends with the file that it stands in. */
export const SSHD_FILE = "/etc/ssh/sshd_config.d/cell.conf";
/** Its text. sshd runs only a program that root owns. */
export const SSHD_TEXT = `# cell setup writes this file, for the keys of cell access.
Match User ${AGENT_USER}
  AuthorizedKeysCommand ${COMMAND_BINARY} ${KEYS_COMMAND} %t %k
  AuthorizedKeysCommandUser ${AGENT_USER}
`;
/**
 * Both ways keep the open connections. An sshd that its socket starts may not be running. If it is, a reload ends it on
 * Debian 13, because it then binds the socket's port itself.
 */
const RELOAD = `for unit in ssh sshd; do
  systemctl -q is-active $unit || continue
  if systemctl -q is-active $unit.socket; then systemctl restart $unit; else systemctl reload $unit; fi
  break
done`;

/** The probes of `host_facts.ts` for these steps. */
export const SSHD_PROBES = {
  /** The line by which sshd reads `SSHD_FILE`. */
  sshd: "grep -hi '^ *Include .*/etc/ssh/sshd_config.d/' /etc/ssh/sshd_config /usr/etc/ssh/sshd_config",
  sshdFile: `cat ${SSHD_FILE}`,
};

type SshdFacts = { readonly [name in keyof typeof SSHD_PROBES]: string };

/**
 * sshd runs a forced command through the user's shell, which `nologin` is not, and without PAM it refuses an account
 * whose password is locked by "!". No password matches "*".
 */
export function planSshdKeys({ sshd, sshdFile }: SshdFacts): OptionalStep[] {
  if (!sshd || sshdFile === SSHD_TEXT.trimEnd()) return [];
  return [{
    title: `let sshd ask Cell for the keys of the user ${AGENT_USER}, in ${SSHD_FILE}`,
    script: `mkdir -p "$(dirname ${SSHD_FILE})" /run/sshd
trap 'rm -f ${SSHD_FILE}' EXIT
printf %s ${shellText(SSHD_TEXT, "sh")} > ${SSHD_FILE}
chmod 644 ${SSHD_FILE}
sshd -t
sshd -T -C user=${AGENT_USER},host=localhost,addr=127.0.0.1 | grep -q ' ${KEYS_COMMAND} ' ||
  { echo "another Match overrides ${SSHD_FILE}" >&2; exit 1; }
case $(getent passwd ${AGENT_USER}) in */nologin | */false) usermod --shell /bin/sh --password '*' ${AGENT_USER}; esac
case $(getent shadow ${AGENT_USER}) in ${AGENT_USER}:!*) usermod --password '*' ${AGENT_USER}; esac
trap - EXIT
${RELOAD}`,
    remedy: "Only `cell access` needs it. Correct the settings of sshd, repeat the setup",
  }];
}

/** The steps of `cell setup --remove`. */
export function planSshdRemoval({ sshdFile }: SshdFacts): Pick<OptionalStep, "title" | "script">[] {
  const script = `rm ${SSHD_FILE}\nusermod --shell /usr/sbin/nologin ${AGENT_USER}\n${RELOAD}`;
  return sshdFile ? [{ title: `remove ${SSHD_FILE}, and the shell of the user ${AGENT_USER}`, script }] : [];
}
