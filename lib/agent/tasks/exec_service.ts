import { CellError, counted, holdsWithin, KIB, orElse, SECOND } from "../../base/mod.ts";
import { packageManifest, roleOf } from "../../package/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import type { ExecApi, ExecControl, ExecEvent, ExecRequest } from "../../service/agent_api/mod.ts";
import { type DeployedServices, unknownServiceError } from "../deployed/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { KILLED, type Task } from "./task.ts";
import type { StartedTask, Tasks } from "./task_table.ts";
import { actingPerson } from "../../service/people/mod.ts";
import { unconfinedError } from "../../service/mod.ts";

/** The maximum size of a command. It is passed in one environment variable, which Linux limits to 128 KiB. */
const COMMAND_BYTES_MAX = 100 * KIB;
/** A command may die a moment before its instance or its lease is seen to have ended. */
const CAUSE_MS_MAX = 1 * SECOND;

type PlacedRequest = ExecRequest & { readonly isInside: boolean; readonly isLimited?: boolean };

/** Answers `cell exec`. */
export class ExecService implements ExecApi {
  readonly #running = new Map<string, Task>();

  constructor(
    private readonly tasks: Tasks,
    private readonly deployed: DeployedServices,
    private readonly log: (line: string) => void,
    /** The package that comes back if the service's roll-out fails; undefined if none is under way. */
    private readonly fallbackOf: (service: string) => string | undefined,
  ) {}

  exec(request: ExecRequest, stdin: AsyncIterable<Uint8Array>): AsyncGenerator<ExecEvent, void, void> {
    return this.#answer({ ...request, isInside: false }, stdin);
  }

  execInside(request: ExecRequest, stdin: AsyncIterable<Uint8Array>): AsyncGenerator<ExecEvent, void, void> {
    return this.#answer({ ...request, isInside: true }, stdin);
  }

  controlExec(id: string, control: ExecControl): Promise<void> {
    return Promise.resolve(this.#running.get(id)?.control(control));
  }

  /** Reads the call's context now, because a generator's body runs later. */
  #answer(request: PlacedRequest, stdin: AsyncIterable<Uint8Array>): AsyncGenerator<ExecEvent, void, void> {
    const { signal, peer, caller } = currentCall()!;
    const who = peer.kind === "instance" ? `node ${peer.nodeName}` : `pid ${caller.pid}`;
    return this.#run({ ...request, isLimited: actingPerson() !== undefined }, stdin, signal, who);
  }

  async *#run(
    { service, command, terminal, isInside, isLimited }: PlacedRequest,
    stdin: AsyncIterable<Uint8Array>,
    gone: AbortSignal,
    caller: string,
  ): AsyncGenerator<ExecEvent, void, void> {
    if (!command[0] || Buffer.byteLength(JSON.stringify(command)) > COMMAND_BYTES_MAX) {
      throw new CellError("INVALID_ARGUMENT", `expected a command of at most ${COMMAND_BYTES_MAX / KIB} KiB`);
    }
    for (let wait; (wait = this.tasks.startWait(service, this.#releaseOf(service))) !== undefined;) await wait;
    gone.throwIfAborted();
    const release = this.#releaseOf(service);
    // The release that comes back if a roll-out fails would get the files that the command has written.
    if (isLimited && ![release.package, this.fallbackOf(service) ?? release.package].every(isConfined)) {
      throw unconfinedError(service, "a command");
    }
    const asked = { command, terminal, isInside, isBeforeRelease: false };
    const started = outsideCalls(() => this.tasks.start(service, release, asked));
    await using task = started.task;
    const id = crypto.randomUUID();
    this.#running.set(id, task);
    // Log only the program's name, if it looks like one. Arguments may hold secrets, as may a first word like
    // PASSWORD=x.
    const name = `${service}: exec of ${/^[\w./+-]{1,100}$/.exec(command[0])?.[0] ?? "a program"} for ${caller}`;
    this.log(`${name} begins, with ${counted(command.length - 1, "argument")}`);
    void task.ended.then((exitCode) => {
      this.#running.delete(id);
      this.log(`${name} ${task.stopReason ?? `exited with code ${exitCode}`}`);
    });
    const hangUp = (): void => task.stopReason === undefined ? task.stop("has lost its caller", "SIGHUP") : undefined;
    gone.addEventListener("abort", hangUp);
    // If the input stream fails, the command gets SIGHUP. Closing its stdin would make the partial input look complete.
    feed(task, stdin).catch(hangUp);
    yield { kind: "started", id, hasTerminal: task.hasTerminal };
    yield* task.output();
    // This is no error of the call, so that the exit code stays the command's.
    if (await task.ended === KILLED) {
      yield { kind: "stderr", bytes: Buffer.from(`cell: ${await whyKilled(started)}\n`) };
    }
    await outsideCalls(started.copied);
    yield { kind: "ended", exitCode: await task.ended };
  }

  #releaseOf(service: string): StoredRelease {
    const release = this.deployed.get(service)?.releases.findLast(({ role }) => role === "active");
    if (release === undefined) throw unknownServiceError("", service, this.deployed);
    if (roleOf(release.package) === undefined) return release;
    throw new CellError("FAILED_PRECONDITION", `${service} is a part of Cell, and runs no commands`);
  }
}

function isConfined(sha256: string): boolean {
  return orElse(() => packageManifest(sha256).isConfined === true, false);
}

async function whyKilled({ task: { id, instance }, hasLease }: StartedTask): Promise<string> {
  await holdsWithin(CAUSE_MS_MAX, () => instance?.hasEnded() === true || !hasLease());
  if (!hasLease()) return `the command was killed, because this node no longer owns ${id.service}`;
  if (instance?.hasEnded()) {
    return `the command was killed, because the instance ${instance.name} has ended. See: cell logs ${id.service}`;
  }
  return `the command has ended with code ${KILLED}, as when another process kills it, or the kernel for lack of memory`;
}

async function feed({ stdin }: Task, input: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const bytes of input) if (!await stdin.write(bytes)) break;
  stdin[Symbol.dispose]();
}
