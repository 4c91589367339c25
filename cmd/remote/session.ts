import { CellError, lacksCommand, MIB, withReason } from "../../lib/base/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { clientLink, GREETING, HEARTBEAT_MS, SERVER_COMMAND, SESSION_SCHEMA } from "./protocol.ts";
import { Ssh } from "./ssh.ts";
import { lossReason } from "../../lib/net/mod.ts";

/** The usual install folders of `cell`, which may be missing from the PATH of an ssh command. */
const PLACES = ["$HOME/.local/bin", "$HOME/bin", "/usr/local/bin", "/opt/homebrew/bin"];
/**
 * The fixed command that ssh runs on the server, which starts `cell ssh-server`. It contains no user input, and means
 * the same in sh, fish and csh.
 */
const COMMAND = `exec /bin/sh -c 'PATH="$PATH:${PLACES.join(":")}"; exec cell ${SERVER_COMMAND}'`;
/** The maximum amount of output from login scripts before the greeting. */
const NOISE_BYTES_MAX = 1 * MIB;

/**
 * Starts `cell ssh-server` on `host` and returns its client, or throws a one-line error. If the connection is lost
 * later, `onLost` gets the reason before any call fails.
 */
export async function openSession(host: string, onLost: (error: CellError) => void): Promise<RpcClient> {
  const ssh = new Ssh(host, COMMAND);
  const incoming = ssh.process.stdout.values();
  await skipToGreeting(ssh, incoming);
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

/**
 * Discards the login's output up to the greeting. The server sends nothing after the greeting until the client has
 * written.
 */
async function skipToGreeting(ssh: Ssh, incoming: AsyncIterator<Uint8Array>): Promise<void> {
  let printed = Buffer.alloc(0);
  while (!printed.includes(GREETING)) {
    if (printed.length > NOISE_BYTES_MAX) throw unusable(ssh, "its login prints over 1 MiB, and does not start cell");
    const { done, value } = await incoming.next();
    if (done) throw await startFailure(ssh);
    printed = Buffer.concat([printed, value]);
  }
}

async function startFailure(ssh: Ssh): Promise<CellError> {
  const failure = await ssh.failure();
  if (ssh.process.exitCode === EXIT.noProgram) {
    return unusable(ssh, "cell is not installed there. Put it into /usr/local/bin or ~/.local/bin");
  }
  if (ssh.process.exitCode === EXIT.ok) return unusable(ssh, "its login ran another command than cell");
  if (!lacksCommand(failure, SERVER_COMMAND)) return failure;
  return withReason(unusable(ssh, `its cell is too old for --remote. Upgrade cell on ${ssh.host}`), {
    kind: "no-remote",
  });
}

function unusable({ host }: Ssh, reason: string): CellError {
  return new CellError("FAILED_PRECONDITION", `reaching ${host}: ${reason}`);
}
