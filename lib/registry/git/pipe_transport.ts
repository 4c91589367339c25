import { isatty } from "node:tty";
import type { Subprocess } from "bun";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import type { GitAddress } from "./git_address.ts";
import { COMPLAINT_LENGTH_MAX } from "./git_limits.ts";
import { type GitService, type GitTransport, readAnswer, unlessSilent } from "./git_transport.ts";
import { hostMessage } from "./host_message.ts";
import { PktLineReader } from "./pkt_lines.ts";

/** The maximum wait for stderr to close. A shared ssh connection keeps it open after the command has exited. */
const STDERR_WAIT_MS = 2 * SECOND;

/**
 * The variables that describe the caller's own repository, as in a git hook: those of `git rev-parse --local-env-vars`,
 * plus the last two entries. A server that inherited them would write objects and refs to the wrong repository.
 */
const REPOSITORY_VARIABLES: readonly string[] = [
  "GIT_ALTERNATE_OBJECT_DIRECTORIES",
  "GIT_COMMON_DIR",
  "GIT_CONFIG",
  "GIT_CONFIG_COUNT",
  "GIT_CONFIG_PARAMETERS",
  "GIT_DIR",
  "GIT_GRAFT_FILE",
  "GIT_IMPLICIT_WORK_TREE",
  "GIT_INDEX_FILE",
  "GIT_INTERNAL_SUPER_PREFIX",
  "GIT_NO_REPLACE_OBJECTS",
  "GIT_OBJECT_DIRECTORY",
  "GIT_PREFIX",
  "GIT_REPLACE_REF_BASE",
  "GIT_SHALLOW_FILE",
  "GIT_WORK_TREE",
  "GIT_NAMESPACE",
  "GIT_QUARANTINE_PATH",
];

interface Conversation {
  readonly child: Subprocess<"pipe", "pipe", "pipe">;
  readonly output: { read(): Promise<{ value?: Uint8Array | undefined }> };
  /** Resolves to the last part of the program's stderr, once that is closed. */
  readonly complaint: Promise<string>;
}

/** Git's protocol over a child process's pipes. The process is killed when `signal` aborts. */
export class PipeTransport implements GitTransport {
  #conversation: Conversation | undefined;

  constructor(private readonly command: (service: GitService) => string[], private readonly signal: AbortSignal) {}

  async advertise(service: GitService): Promise<Uint8Array> {
    const { output, complaint } = this.#conversation = this.#start(this.command(service));
    const reader = new PktLineReader();
    let isWhole = false;
    const list = await readAnswer(
      () => unlessSilent(output.read()),
      (chunk) => isWhole = [...reader.lines(chunk)].includes(undefined),
    );
    if (!isWhole) throw await failure(complaint);
    return list;
  }

  async exchange(service: GitService, request: Uint8Array): Promise<Uint8Array> {
    const { child, output, complaint } = this.#conversation!;
    const send = async (): Promise<void> => {
      await child.stdin.write(request);
      await child.stdin.end();
    };
    // A push has no idle timeout, since the server sends nothing during the upload.
    const next = service === "git-receive-pack" ? () => output.read() : () => unlessSilent(output.read());
    // A server that refuses a request closes the pipe, and says why in its answer or on its error stream.
    const [answer] = await Promise.all([readAnswer(next), Promise.allSettled([send()])]);
    if (answer.length === 0) throw await failure(complaint);
    return answer;
  }

  #start(command: string[]): Conversation {
    if (Bun.which(command[0]!, { PATH: process.env["PATH"] ?? "" }) === null) {
      throw new CellError("FAILED_PRECONDITION", `it needs the program ${command[0]}, which is not installed`);
    }
    const child = Bun.spawn(command, {
      env: { ...withoutRepository(process.env), GIT_PROTOCOL: "version=0", LC_ALL: "C" },
      stdin: "pipe",
      stdout: "pipe",
      stderr: "pipe",
      signal: this.signal,
    });
    return { child, output: child.stdout.getReader(), complaint: endOf(child.stderr) };
  }
}

/**
 * Returns the command that runs a git service on a repository over ssh. It honours `GIT_SSH_COMMAND` and `GIT_SSH`, as
 * git does.
 */
export function sshCommand({ host, port, path }: GitAddress & { kind: "ssh" }, service: GitService): string[] {
  const custom = process.env["GIT_SSH_COMMAND"];
  return [
    ...(custom ? ["sh", "-c", `${custom} "$@"`, "ssh"] : [process.env["GIT_SSH"] || "ssh"]),
    ...(isatty(0) ? [] : ["-o", "BatchMode=yes"]),
    ...(port === "" ? [] : ["-p", port]),
    host,
    // Quote the path, since the remote shell parses this line.
    `${service} '${path.replace(/['!]/g, "'\\$&'")}'`,
  ];
}

function withoutRepository(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !REPOSITORY_VARIABLES.includes(name)));
}

async function endOf(stream: ReadableStream<Uint8Array>): Promise<string> {
  let text = "";
  for await (const chunk of stream) text = (text + Buffer.from(chunk).toString()).slice(-COMPLAINT_LENGTH_MAX);
  return hostMessage(text);
}

async function failure(complaint: Promise<string>): Promise<CellError> {
  const words = await answerWithin(complaint, STDERR_WAIT_MS) || "the server ended without an answer";
  if (/not appear to be a git repository|repository not found/i.test(words)) return new CellError("NOT_FOUND", words);
  return new CellError(/permission.* denied|host key/i.test(words) ? "PERMISSION_DENIED" : "UNAVAILABLE", words);
}
