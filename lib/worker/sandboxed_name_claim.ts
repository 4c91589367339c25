import { closeSync, existsSync, statSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../base/mod.ts";
import {
  type Claim,
  type ClaimState,
  dataDirectory,
  holdOwnLock,
  home,
  type InstanceOrigin,
  isNameShown,
  ownSocket,
} from "../host/home/mod.ts";
import { leadSession } from "../host/sys/mod.ts";
import { listenEarly } from "../service/mod.ts";
import { AgentLink } from "./agent_link.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/** How long a sandboxed worker waits for a new agent if its agent dies before granting the instance lock. */
const AGENT_MS_MAX = 30 * SECOND;

/**
 * Asks the agent to take the instance lock for this sandboxed worker, then makes the worker a session leader. `folder`
 * is the sandbox's private folder. Throws like `claimInstance`, and UNAVAILABLE if no agent answers.
 */
export async function claimThroughAgent(
  worker: WorkerArguments,
  origin: InstanceOrigin,
  folder: string,
  note: (line: string) => void,
  isLent: boolean,
): Promise<Claim> {
  const agent = new AgentLink(worker, origin.species);
  const lockFd = holdOwnLock(folder);
  // When the agent grants the name, it takes the folder away from a lent worker.
  if (isLent) await listenEarly(ownSocket(folder));
  const pid = await agent.takeName(AGENT_MS_MAX);
  agent.close();
  // Create the session only now: until the agent knows the worker, it can kill it only through the launcher's process
  // group.
  leadSession();
  goByPid(pid);
  return new SandboxedClaim(worker, origin, ownSocket(folder), lockFd, note, isLent);
}

/**
 * Makes `process.pid` and `process.kill` use the pid outside the namespace. Inside, every worker is pid 2, which is
 * useless for logs, traces and the names of temporary files.
 */
function goByPid(pid: number): void {
  const inner = process.pid;
  if (pid === inner) return;
  const kill = process.kill.bind(process);
  Object.defineProperty(process, "pid", { value: pid });
  process.kill = (target, signal) => kill(Math.abs(target) === pid ? Math.sign(target) * inner : target, signal);
}

/**
 * The name claim of a sandboxed worker, whose files the agent creates
 * (`lib/host/home/service_names/sandboxed_name_files.ts`). The agent makes the socket visible when the worker
 * registers.
 */
class SandboxedClaim implements Claim {
  readonly name: string;
  readonly instance: string;
  readonly number: number;
  readonly #data: string;
  #isHeld = true;
  #isTaken = false;
  #isAsking = false;

  constructor(
    private readonly worker: WorkerArguments,
    readonly origin: InstanceOrigin,
    readonly socket: string,
    readonly lockFd: number,
    private readonly note: (line: string) => void,
    private readonly isLent: boolean,
  ) {
    this.name = worker.service;
    this.instance = worker.instance;
    this.number = worker.number;
    this.#data = dataDirectory(worker.service);
  }

  setOnline(): never {
    throw new CellError("INTERNAL", "only the agent's lock says whether the node is online");
  }

  setBroken(): never {
    throw new CellError("INTERNAL", "only the lock of cell run says that a file is broken");
  }

  /**
   * Returns the claim's state, and asks the agent in the background to recreate any of the instance's files that are
   * missing from `run/`. `retake` cannot do that, because it is synchronous.
   */
  state(): ClaimState {
    if (this.#isTaken) return "taken";
    // A lent worker sees neither its socket nor `run/`, and ends with its agent.
    if (this.isLent) return "held";
    // A missing socket is permanent: a sandbox cannot see folders that were recreated after it started.
    if (!existsSync(this.socket)) return isRemoved(this.#data) ? "gone" : "cut off";
    if (!isNameShown(this.instance, this.lockFd)) void this.#askAgain();
    return "held";
  }

  retake(): boolean {
    return false;
  }

  release(): void {
    if (this.#isHeld) closeSync(this.lockFd);
    this.#isHeld = false;
  }

  async #askAgain(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const agent = new AgentLink(this.worker, this.origin.species);
    try {
      await agent.takeName(0);
      if (!this.#isHeld) return;
      await agent.register();
      this.note(`warn: the files of ${this.instance} were removed from ${home()}/run; they are back`);
    } catch (error) {
      // These two codes mean that the agent refuses the name. Any other error counts as an unreachable agent, and the
      // next poll asks again.
      this.#isTaken = ["ALREADY_EXISTS", "FAILED_PRECONDITION"].includes(toCellError(error).code);
    } finally {
      agent.close();
      this.#isAsking = false;
    }
  }
}

/** Whether a folder was removed. A bind mount still shows it, with a link count of 0. */
function isRemoved(folder: string): boolean {
  return !statSync(folder, { throwIfNoEntry: false })?.nlink;
}
