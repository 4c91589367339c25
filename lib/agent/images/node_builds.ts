import { availableParallelism } from "node:os";
import { CellError, formatSize, KeyedMutex, MIB, SECOND, succeeds, toCellError } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import { hideSecrets, withoutSecrets } from "../../host/logs/mod.ts";
import type { Limiter } from "../../host/sandbox/mod.ts";
import { tightestMemory } from "../../host/sys/mod.ts";
import {
  type BuildahOrder,
  buildProblem,
  buildWithBuildah,
  pruneBuildCaches,
  secretsNamedIn,
  tidyCache,
} from "../../image/build/mod.ts";
import { summaryOf } from "../../image/format/mod.ts";
import { assertRoom } from "../../image/store/mod.ts";
import { REGISTRY_LOGIN_SECRET } from "../../package/mod.ts";
import type { Builder, BuildOrder, BuiltImage } from "../../service/agent_api/mod.ts";
import { parseLogin } from "./registry_login.ts";

/** A build gets this share of the processors, and of the memory that is available at its start. */
const SHARE = { cpu: 0.9, memory: 0.8 };
const PROCESSES_MAX = 4096;
/** A build ends when less than this is left of the disk, besides the store's reserve. It may write that between two checks. */
const ROOM_BYTES_MIN = 256 * MIB;
const ROOM_CHECK_MS = 0.5 * SECOND;
/** The build's name among the limiter's instances. */
const INSTANCE = "cell.build@0";

/** The dependencies of `NodeBuilds`. */
export interface NodeBuildsOptions {
  /** Undefined if this agent has no sandboxes. */
  limiter(): Limiter | undefined;
  /** Returns one of a service's newest secrets, or of those that wait for its first deploy. */
  secretOf(service: string, name: string): Promise<string | undefined>;
  /** See `LocalServices.makeRoom`. */
  makeRoom(isShort: boolean): Promise<void>;
  log(line: string): void;
}

/** Builds Dockerfiles, one at a time, and under limits that spare the services. */
export class NodeBuilds {
  readonly #turns = new KeyedMutex();
  #builds = 0;

  constructor(private readonly options: NodeBuildsOptions, private readonly closed: AbortSignal) {}

  /** See `ImagesApi.builder`. */
  describe(): Builder {
    const problem = buildProblem();
    return { ...problem !== undefined && { problem }, memoryBytes: tightestMemory().bytes };
  }

  /**
   * Throws FAILED_PRECONDITION if the build fails, and RESOURCE_EXHAUSTED if it exceeds a limit. The build does not reach
   * the `closed` networks.
   */
  async build(
    order: BuildOrder,
    onLine: (line: string) => Promise<void>,
    cancelled: AbortSignal,
    closed?: readonly string[],
  ): Promise<BuiltImage> {
    const { service } = order;
    assertServiceName(service);
    const { problem } = this.describe();
    if (problem !== undefined) throw new CellError("FAILED_PRECONDITION", problem);
    const complete = await this.#withSecrets(order, onLine);
    await this.options.makeRoom(!hasRoom());
    if (this.#builds > 0) await onLine("waiting for another build on this node");
    this.#builds++;
    const built = this.#turns.run("", () => this.#buildLimited(complete, onLine, cancelled, closed)).finally(() =>
      this.#builds--
    );
    // The deploy need not wait for this, but the next build does.
    this.#later(`tidying the build cache of ${service}`, async () => {
      await tidyCache(service, await built.then(({ layers }) => layers, () => []), this.closed);
    });
    const { image } = await built;
    return { summary: summaryOf(image), manifestBytes: image.platforms[0]!.manifest.size };
  }

  /** See `pruneBuildCaches`. It does nothing during a build, which may take an hour. */
  async prune(isUrgent: boolean): Promise<void> {
    if (this.#builds > 0) return;
    this.#later("pruning the caches of builds", async () => {
      for (const service of await pruneBuildCaches(isUrgent)) this.options.log(`removed the build cache of ${service}`);
    });
    await this.#turns.settled();
  }

  #later(what: string, work: () => Promise<void>): void {
    this.#turns.run("", work).catch((error) => this.options.log(`warn: ${what}: ${toCellError(error).message}`));
  }

  async #withSecrets(
    { secrets: given, ...order }: BuildOrder,
    onLine: (line: string) => Promise<void>,
  ): Promise<BuildahOrder> {
    const valueOf = async (name: string): Promise<string | undefined> =>
      given === undefined ? await this.options.secretOf(order.service, name) : new Map(Object.entries(given)).get(name);
    const secrets = new Map<string, string>();
    for (const id of secretsNamedIn(order.dockerfile)) {
      const name = id.toUpperCase().replace(/\W/g, "_");
      // Cell's own secrets, such as the backup key, are not for the service's code.
      if (name.startsWith("CELL_")) continue;
      const value = await valueOf(id) ?? await valueOf(name);
      if (value !== undefined) secrets.set(id, value);
      else await onLine(`warning: the secret ${id} is not set: cell secret set ${order.service} ${name} --new`);
    }
    hideSecrets(Object.fromEntries(secrets), [...secrets.keys()]);
    const login = await valueOf(REGISTRY_LOGIN_SECRET);
    return { ...order, secrets, login: login === undefined ? undefined : parseLogin(login) };
  }

  async #buildLimited(
    order: BuildahOrder,
    onLine: (line: string) => Promise<void>,
    cancelled: AbortSignal,
    closed: readonly string[] | undefined,
  ): ReturnType<typeof buildWithBuildah> {
    const limiter = this.options.limiter();
    const memoryBytes = Math.floor(SHARE.memory * tightestMemory().availableBytes);
    const limits = { memoryBytes, cpuShare: SHARE.cpu * availableParallelism(), processes: PROCESSES_MAX };
    const plan = { instance: INSTANCE, level: "bubblewrap", limits, isRequired: false } as const;
    const full = new AbortController();
    using _check = setInterval(() => {
      if (!hasRoom()) {
        full.abort(new CellError("RESOURCE_EXHAUSTED", "it would fill the disk. Make room, and try again"));
      }
    }, ROOM_CHECK_MS);
    const signal = AbortSignal.any([this.closed, cancelled, full.signal]);
    const [outcome] = await Promise.allSettled([
      buildWithBuildah(order, {
        start: (spawn) => limiter?.start(plan, spawn) ?? spawn({}),
        signal,
        closed,
        onLine: (line) => onLine(withoutSecrets(line)),
      }),
    ]);
    const overLimit = limiter?.end(INSTANCE, false);
    if (outcome.status === "fulfilled") return outcome.value;
    if (overLimit === undefined) throw outcome.reason;
    const spared = `${formatSize(memoryBytes)} of memory or the ${PROCESSES_MAX} processes that the node can spare`;
    const advice = "Free some memory there, or install docker or podman on the machine that deploys";
    throw new CellError("RESOURCE_EXHAUSTED", `it needs more than the ${spared}. ${advice}`);
  }
}

function hasRoom(): boolean {
  return succeeds(() => assertRoom(ROOM_BYTES_MIN));
}
