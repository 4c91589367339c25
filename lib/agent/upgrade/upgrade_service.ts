import { existsSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { zstdDecompressSync } from "node:zlib";
import { CellError, holdsWithin, MIB, MINUTE, toCellError } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { sha256OfFile } from "../../host/sys/mod.ts";
import { ownPlatform, roleOf } from "../../package/mod.ts";
import type { AgentApi, Progress, UpgradeApi, UpgradeRequest, UpgradeStatus } from "../../service/agent_api/mod.ts";
import { restartWhenUp, runsOtherProgram } from "../services/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import { checkBuild } from "./builds.ts";
import { failingBefore } from "./guard.ts";
import { readCondition } from "./node_health.ts";
import {
  assertSpace,
  explainedIfFull,
  isReplaceable,
  isUpgrading,
  keepPrevious,
  lastFailure,
  lockUpgrade,
  previousPath,
  recordFailure,
  stagedPath,
} from "./upgrade_files.ts";

const BINARY_BYTES_MAX = 1024 * MIB;
const PIECE_BYTES_MAX = 4 * MIB;
/** The running binary, even after its file was replaced. */
const OWN_BINARY = "/proc/self/exe";

/** The parts of the agent that restart workers. */
export interface UpgradeDependencies extends Pick<AgentApi, "follow"> {
  readonly supervisor: Supervisor;
  holdsLease(service: string): boolean;
  /** See `UpgradeStatus.rememberedNodes`. */
  rememberedNodes(): readonly { readonly id: string; readonly name: string }[];
  /** Resolves when the agent has begun to restart the built-in services (roles) that still run the old binary. */
  rolesRenewed(): Promise<void>;
}

/** The agent's side of `cell upgrade`. */
export class UpgradeService implements UpgradeApi {
  #sha256: Promise<string> | undefined;

  /** `binary` is the file that the agent was started from. */
  constructor(private readonly binary: string, private readonly agent: UpgradeDependencies) {}

  async upgradeStatus(): Promise<UpgradeStatus> {
    return {
      platform: ownPlatform(),
      sha256: await this.#ownHash(),
      isReplaceable: isReplaceable(this.binary),
      isUpgrading: isUpgrading(),
      failure: lastFailure(),
      path: this.binary,
      failingBefore: failingBefore(),
      rememberedNodes: this.agent.rememberedNodes().map(({ id, name }) => ({ id, name })),
    };
  }

  async *beginUpgrade(
    { sha256, allowsDowngrade, sizeBytes = 0 }: UpgradeRequest,
    pieces: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<number, void, void> {
    using lock = lockUpgrade();
    const staged = stagedPath(this.binary);
    const previous = previousPath(this.binary);
    using cleanup = new DisposableStack();
    cleanup.defer(() => rmSync(staged, { force: true }));
    // Check the disk space and the node's health before the binary's transfer, which can take minutes.
    rmSync(staged, { force: true });
    assertSpace(this.binary, this.#running, sizeBytes);
    await readCondition().catch((error: unknown) => {
      throw new CellError("FAILED_PRECONDITION", `${toCellError(error).message}\nNothing was changed`, {
        cause: error,
      });
    });
    try {
      yield* receive(staged, pieces);
      cleanup.defer(() => rmSync(previous, { force: true }));
      keepPrevious(this.binary, this.#running);
    } catch (error) {
      throw explainedIfFull(error, this.binary, this.#running, sizeBytes);
    }
    const found = await sha256OfFile(staged);
    if (found !== sha256) {
      throw new CellError("INVALID_ARGUMENT", `receiving the binary: expected the hash ${sha256}, found ${found}`);
    }
    await checkBuild(staged, previous, allowsDowngrade);
    recordFailure({ sha256, reason: "the upgrade was interrupted on the node. Run cell upgrade again" });
    // Start the process that supervises the upgrade. It inherits the upgrade lock as its stdin.
    Bun.spawn([previous, "__upgrade", "guard", this.binary], {
      cwd: "/",
      env: { ...process.env, CELL_HOME: home() },
      stdio: [lock.fd, "ignore", "inherit"],
      detached: true,
    }).unref();
    cleanup.move();
  }

  async *renewWorkers(service: string): AsyncGenerator<Progress, void, void> {
    const { supervisor, holdsLease, rolesRenewed, follow } = this.agent;
    await rolesRenewed();
    const release = supervisor.deployed.get(service)?.releases.at(-1);
    if (release === undefined) return;
    // A restarted agent can start an `exactly-one` service's worker only after the Raft store has confirmed the lease.
    const isReady = (): boolean =>
      !release.marks.isLeased || holdsLease(service) || !runsOtherProgram(service, supervisor);
    if (!await holdsWithin(MINUTE, isReady)) throw new CellError("ABORTED", `the agent gets no lease for ${service}`);
    if (!runsOtherProgram(service, supervisor)) return;
    // Skip built-in services (roles), because the new agent restarts them by itself. A second restart of the gateway
    // would close its ports.
    if (roleOf(release.package) === undefined) await restartWhenUp(service, supervisor);
    yield* follow(service);
  }

  /** Hashes the running binary once, however many calls arrive meanwhile. */
  #ownHash(): Promise<string> {
    return this.#sha256 ??= sha256OfFile(this.#running).catch((error: unknown) => {
      this.#sha256 = undefined;
      throw error;
    });
  }

  get #running(): string {
    return existsSync(OWN_BINARY) ? OWN_BINARY : this.binary;
  }
}

async function* receive(path: string, pieces: AsyncIterable<Uint8Array>): AsyncGenerator<number, void, void> {
  await using file = await open(path, "wx", 0o700);
  let receivedBytes = 0;
  for await (const piece of pieces) {
    const bytes = zstdDecompressSync(piece, { maxOutputLength: PIECE_BYTES_MAX });
    receivedBytes += bytes.length;
    if (receivedBytes > BINARY_BYTES_MAX) throw new CellError("RESOURCE_EXHAUSTED", "the binary is larger than 1 GiB");
    await file.writeFile(bytes);
    yield receivedBytes;
  }
}
