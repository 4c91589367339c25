/**
 * The agent tells a worker who has connected to it. In a pid namespace of its own, the worker cannot see other processes: the
 * kernel gives it the pid 0 for each. So it posts the connection itself to the agent's mailbox, with a socket for the answer,
 * and wakes the agent by connecting to its socket. The agent asks the kernel about that connection. Decision 0087 has
 * the alternatives.
 */
import { closeSync, readSync } from "node:fs";
import { join } from "node:path";
import { MS, SECOND, toCellError } from "../../base/mod.ts";
import { home, NUCLEUS } from "../../host/home/mod.ts";
import { DescriptorMailbox, type LocalPeer, postToMailbox, wakeListenerAt } from "../../net/mod.ts";
import type { ProcessOrigin } from "../../rpc/mod.ts";
import { isReadableWithin, ownedFile, peerCredentials, sendNow, socketPair } from "../../host/sys/mod.ts";

/**
 * How long a sandboxed worker blocks while it asks the agent to identify a caller. A healthy agent answers within a
 * millisecond.
 */
const ANSWER_MS_MAX = 3 * SECOND;
const FULL_MAILBOX_PAUSE_MS = 1 * MS;
const ANSWER_BYTES_MAX = 256;
/**
 * The body of a worker's request to identify a caller: only the protocol version. It is versioned because a worker may
 * keep running while the agent is upgraded.
 */
const QUESTION = Uint8Array.of(1);

interface Answer {
  readonly pid: number;
  readonly isSandboxed: boolean;
  readonly service: string | undefined;
}

/** Runs in the agent, and identifies the peers of connections for sandboxed workers. */
export class PeerLookupServer {
  readonly #mailbox = new DescriptorMailbox(agentFile("mailbox"));

  constructor(
    private readonly originOf: (peer: LocalPeer) => ProcessOrigin | undefined,
    private readonly log: (line: string) => void,
  ) {}

  /**
   * Answers sandboxed workers' pending requests to identify their callers. Called for each new connection to the agent,
   * which is how workers wake it.
   */
  answer(): void {
    this.#mailbox.empty(({ descriptors: [connection, reply] }) => {
      if (connection === undefined || reply === undefined) return;
      try {
        const origin = this.originOf({ kind: "process", ...peerCredentials(connection), descriptor: connection });
        if (origin === undefined) return;
        const answer: Answer = { pid: origin.pid, isSandboxed: origin.isSandboxed, service: origin.service() };
        sendNow(reply, Buffer.from(JSON.stringify(answer)));
      } catch (error) {
        this.log(`warn: identifying a caller for a worker: ${toCellError(error).message}`);
      }
    });
  }

  close(): void {
    this.#mailbox.close();
  }
}

/** The reply socket of a question that the agent did not answer in time. */
let overdue: number | undefined;

/** Asks the agent to identify a peer, and blocks. Returns undefined if no agent answers or the connection is closed. */
export function askAgentAbout({ descriptor }: LocalPeer): ProcessOrigin | undefined {
  if (descriptor === undefined || isAgentStuck()) return undefined;
  const untilMs = performance.now() + ANSWER_MS_MAX;
  const [ours, theirs] = socketPair();
  const isPosted = post([descriptor, theirs], untilMs);
  closeSync(theirs);
  if (isPosted && !isReadableWithin(ours, untilMs - performance.now())) {
    overdue = ours;
    return undefined;
  }
  using _ = ownedFile(ours);
  const bytes = Buffer.alloc(ANSWER_BYTES_MAX);
  const byteCount = isPosted ? readSync(ours, bytes) : 0;
  if (byteCount === 0) return undefined;
  const { pid, isSandboxed, service } = JSON.parse(bytes.toString("utf8", 0, byteCount)) as Answer;
  return { pid, isSandboxed, service: () => service };
}

/**
 * Whether an earlier request is still unanswered, so that a frozen agent blocks the worker only once. That request's
 * socket becomes readable when the agent answers or dies.
 */
function isAgentStuck(): boolean {
  if (overdue === undefined) return false;
  wakeAgent();
  if (!isReadableWithin(overdue, 0)) return true;
  closeSync(overdue);
  overdue = undefined;
  return false;
}

/** Sends descriptors to the agent's mailbox and wakes it. Returns false if no agent runs. */
function post(descriptors: readonly number[], untilMs: number): boolean {
  try {
    while (!postToMailbox(agentFile("mailbox"), { bytes: QUESTION, descriptors })) {
      if (!wakeAgent() || performance.now() >= untilMs) return false;
      Bun.sleepSync(FULL_MAILBOX_PAUSE_MS);
    }
  } catch {
    // The mailbox is missing, or was left by a dead agent. The caller tells its client so.
    return false;
  }
  return wakeAgent();
}

function wakeAgent(): boolean {
  return wakeListenerAt(agentFile("sock"));
}

function agentFile(extension: "mailbox" | "sock"): string {
  return join(home(), "run", `${NUCLEUS}.${extension}`);
}
