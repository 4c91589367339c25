import { CellError, hasReason, toCellError } from "../../lib/base/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { clientLink, GREETING, HEARTBEAT_MS, SERVER_COMMAND, SESSION_SCHEMA } from "./protocol.ts";
import { Ssh } from "./ssh.ts";
import { SET_SUDO_PROMPT, SUDO, SUDO_END } from "./sudo_password.ts";
import { AGENT_BINARY, AGENT_HOME, AGENT_USER, COMMAND_BINARY } from "./setup_layout.ts";
import { REPLACE_ADVICE } from "../../lib/service/agent_client/mod.ts";
import { lossReason } from "../../lib/net/mod.ts";

/** The usual install folders of `cell`, which may be missing from the PATH of an ssh command. */
const PLACES = ["$HOME/.local/bin", "$HOME/bin", "/usr/local/bin", "/opt/homebrew/bin"];
/**
 * Whether the login needs sudo's password to reach a node that `cell setup` has installed. The server's `cell` runs sudo
 * itself, but cannot ask for a password, and `cell upgrade` does not replace that binary.
 */
const NEEDS_PASSWORD = [
  `[ -e ${AGENT_BINARY} ]`,
  `[ "$(id -u)" -ne 0 ]`,
  `[ "$(id -un)" != ${AGENT_USER} ]`,
  `[ "\${CELL_HOME:-${AGENT_HOME}}" = ${AGENT_HOME} ]`,
  `[ ! -S "$HOME/.cell/run/nucleus.sock" ]`,
  "command -v sudo >/dev/null",
  // The first trial is quick. The second one is for a rule in sudoers that allows only this subcommand.
  ...["--version", SERVER_COMMAND].map((word) => `! sudo -n ${COMMAND_BINARY} ${word} </dev/null >/dev/null 2>&1`),
].join(" && ");
/**
 * The fixed command that ssh runs on the server, which starts `cell ssh-server`. It contains no user input, and means
 * the same in sh, fish and csh.
 */
const COMMAND = `exec /bin/sh -c '${SET_SUDO_PROMPT}; PATH="$PATH:${PLACES.join(":")}"; ` +
  `${NEEDS_PASSWORD} && exec ${SUDO} /bin/sh -c "${serverScript(COMMAND_BINARY)}"; ${serverScript("cell")}'`;

function serverScript(binary: string): string {
  return `echo ${SUDO_END} >&2; exec ${binary} ${SERVER_COMMAND}`;
}

/**
 * Starts `cell ssh-server` on `host` and returns its client, or throws a one-line error. If the connection is lost
 * later, `onLost` gets the reason before any call fails.
 */
export async function openSession(host: string, onLost: (error: CellError) => void): Promise<RpcClient> {
  const ssh = new Ssh(host, COMMAND);
  // The login scripts of the agent's user can read the prompt, and imitate sudo.
  const incoming = await ssh.untilGreeting(GREETING, { userWithoutSudo: AGENT_USER }).catch((error: unknown) => {
    throw startFailure(ssh, toCellError(error));
  });
  const link = clientLink(host, SERVER_COMMAND, async function* (outgoing) {
    // A write fails only if ssh has ended, which the reader reports.
    send(outgoing, ssh.process.stdin).catch(() => ssh.process.kill());
    yield* incoming;
    const { message } = await ssh.failure();
    onLost(
      new CellError(
        "UNAVAILABLE",
        `the connection was lost, and the command may be unfinished: ${lossReason(message)}`,
      ),
    );
  });
  const session = createClient(link, { schema: SESSION_SCHEMA, service: host });
  // Ignore the heartbeat's result, since ssh itself detects a lost server.
  setInterval(() => void Promise.allSettled([session.call("heartbeat", [])]), HEARTBEAT_MS).unref();
  return session;
}

async function send(chunks: AsyncIterable<Uint8Array>, sink: Bun.FileSink): Promise<void> {
  for await (const chunk of chunks) await Promise.all([sink.write(chunk), sink.flush()]);
  await sink.end();
}

function startFailure(ssh: Ssh, failure: CellError): CellError {
  if (ssh.process.exitCode === EXIT.noProgram) {
    const advice =
      `Put it into /usr/local/bin or ~/.local/bin, or run: cell setup ${ssh.host} (with --public to serve domains)`;
    return unusable(ssh, `cell is not installed there. ${advice}`);
  }
  // Scripts know this failure of --remote by the exit code 1.
  if (hasReason(failure, "no-terminal")) return new CellError("FAILED_PRECONDITION", failure.message);
  // Only the output of the other machine's `cell` tells this.
  if (!failure.message.includes(`no command "${SERVER_COMMAND}"`)) return failure;
  return unusable(ssh, `its cell is too old for --remote. ${REPLACE_ADVICE}`);
}

function unusable({ host }: Ssh, reason: string): CellError {
  return new CellError("FAILED_PRECONDITION", `reaching ${host}: ${reason}`);
}
