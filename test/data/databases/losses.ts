import { expect } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE, MS, retryWithin, toCellError } from "../../../lib/base/mod.ts";
import { Random } from "../../../lib/base/sim/mod.ts";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import type { Mistake } from "../../../lib/data/capture/testing/mistakes.ts";
import { scanFolder } from "../../../lib/data/changes/mod.ts";
import { canInterceptWrites } from "../../../lib/host/sys/file_calls/mod.ts";
import { textIfReadable } from "../../../lib/host/sys/mod.ts";
import { until } from "../../harness/mod.ts";
import { LoopDisk } from "../faults/loop_disk.ts";
import { Copier, writeCopier } from "./copier.ts";
import { type Database, ENV, type Ledger } from "./programs/database.ts";
import { ISOLATED, Server } from "./server.ts";

const WRITERS = 4;
const SIGNAL_MS = 10 * MS;
const LOG_TAIL_BYTES = 4000;

/** The faults that accompany the losses, in turn. After a "crash" of the program alone, the copy must equal the folder. */
const FAULTS = ["crash", "killed agent", "signals", "joining follower", "power cut", "none", "none", "none"] as const;
type Fault = (typeof FAULTS)[number];

/** The number of losses in which each fault occurs. */
export const LOSSES_MIN: number = FAULTS.indexOf("none");

/** Whether tests are skipped because this machine lacks what `loseOwners` needs. */
export function cannotLoseOwners(): boolean {
  const hasLoopDisks = process.geteuid!() === 0 && existsSync("/dev/loop-control");
  return !canInterceptWrites() || lacksTools("mkfs.ext4", "python3", "unshare") ||
    (!hasLoopDisks && skipsWithout("root and loop devices"));
}

/** Loses a database's owner again and again, and goes on from the copy. Throws at the first bad copy. */
export async function loseOwners(database: Database, losses: number, seed: number, mistake?: Mistake): Promise<string> {
  await using parts = new AsyncDisposableStack();
  const top = parts.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  mkdirSync(join(top, "disk/a/data"), { recursive: true });
  const disk = parts.use(new LoopDisk(join(top, "disk")));
  await disk.format();
  await writeCopier(join(top, "copier.js"));
  await Bun.$`${ISOLATED} sh -ec ${database.setUp?.() ?? ":"}`.cwd(join(top, "disk/a/data")).env(ENV).quiet();
  const history = new History(database, top, disk, new Random(seed), mistake);
  for (let loss = 0; loss <= losses; loss++) {
    await history.runOwner(loss < losses ? FAULTS[loss % FAULTS.length] : undefined).catch((cause: unknown) => {
      const log = textIfReadable(join(top, "log"))?.slice(-LOG_TAIL_BYTES);
      throw new Error(`after ${loss} losses with seed ${seed}: ${toCellError(cause).message}\n${log}`, { cause });
    });
  }
  const { acknowledged, heldAnswers, chores } = history;
  return `${losses} losses, ${acknowledged.size} acknowledged writes (${heldAnswers} held at the gate), ${chores} finished chores`;
}

class History {
  readonly acknowledged = new Set<number>();
  heldAnswers = 0;
  chores = 0;
  #machines: [owner: string, follower: string, spare: string];
  #copier!: Copier;
  #epoch = 0;
  #lastId = 0;
  #failure: unknown;

  constructor(
    private readonly database: Database,
    private readonly top: string,
    private readonly disk: LoopDisk,
    private readonly random: Random,
    private readonly mistake: Mistake | undefined,
  ) {
    this.#machines = [join(top, "disk/a"), join(top, "disk/b"), join(top, "disk/c")];
  }

  /** Takes over, checks the ledger, and with a `fault` writes until the loss. The lost owner is the next follower. */
  async runOwner(fault: Fault | undefined): Promise<void> {
    const { database } = this;
    const folder = join(this.#machines[0], "data");
    const port = freePort();
    await using parts = new AsyncDisposableStack();
    parts.defer(() => this.#copier[Symbol.asyncDispose]());
    await this.#startCopier();
    const server = parts.use(
      new Server(
        folder,
        database.command(port),
        join(this.top, "log"),
        () => this.#copier.sync(),
        !database.isUnfiltered,
      ),
    );
    const ledger = await retryWithin(MINUTE, () => database.connect(port), () => !server.hasEnded && !this.#failure)
      .catch((error: unknown) => Promise.reject(this.#failure ?? error));
    parts.defer(() => void ledger.close?.());
    const { ids, sum } = await ledger.read(folder);
    expect([...this.acknowledged.difference(new Set(ids))], "acknowledged writes are lost").toEqual([]);
    expect(sum, "a transaction is torn").toBe(ids.length);
    if (fault === undefined) return;
    const lost = parts.adopt(new AbortController(), (controller) => controller.abort());
    this.#keepBusy(server, ledger, lost.signal);
    if (fault === "signals") parts.adopt(setInterval(() => server.signal(database.signal), SIGNAL_MS), clearInterval);
    await this.#disturb(fault);
    lost.abort();
    await this.#lose(server, fault);
  }

  #startCopier(): Promise<void> {
    const [owner, follower] = this.#machines;
    this.#copier = new Copier(join(this.top, "copier.js"), {
      owner,
      follower,
      epoch: ++this.#epoch,
      mistake: this.mistake,
    }, (error) => this.#failure = error);
    return this.#copier.ready;
  }

  /** The clients go on until the server dies, so an answer that comes after the copier's death counts too. */
  #keepBusy(server: Server, ledger: Ledger, lost: AbortSignal): void {
    const repeat = async (work: () => Promise<void>): Promise<void> => {
      try {
        for (;;) await work();
      } catch (error) {
        if (!lost.aborted) this.#failure ??= error;
      }
    };
    for (let writer = 0; writer < WRITERS; writer++) {
      void repeat(async () => {
        const id = ++this.#lastId;
        await ledger.add(id);
        await retryWithin(MINUTE, () => this.#passGate(server), () => !lost.aborted);
        this.acknowledged.add(id);
      });
    }
    void repeat(async () => {
      await this.random.pick(ledger.chores)();
      // Nothing else makes such a program pause.
      if (this.database.isUnfiltered) await retryWithin(MINUTE, () => this.#passGate(server), () => !lost.aborted);
      this.chores++;
    });
  }

  /** Waits like an answer in a worker. Throws if its sync fails. */
  async #passGate({ gate, trustingGate }: Server): Promise<void> {
    const round = (this.database.isGated ? gate : trustingGate).check();
    if (round === undefined) return;
    await round.ended;
    if (round.outcome !== "synced") throw round.outcome;
    this.heldAnswers++;
  }

  async #disturb(fault: Fault): Promise<void> {
    const { random, acknowledged } = this;
    const [owner, follower, spare] = this.#machines;
    const writes = acknowledged.size + random.integer(5, 60);
    const chores = this.chores + random.integer(1, 2);
    await until(() => this.#failure ?? (acknowledged.size >= writes && this.chores >= chores), "writes and chores");
    if (fault === "killed agent") {
      await this.#copier[Symbol.asyncDispose]();
      await this.#startCopier();
    } else if (fault === "joining follower") {
      rmSync(spare, { recursive: true, force: true });
      await this.#copier.sync(spare);
      this.#machines = [owner, spare, follower];
    }
    const further = acknowledged.size + random.integer(0, 20);
    await until(() => this.#failure ?? acknowledged.size >= further, "further writes");
    // The loss must not always follow an answer.
    await Bun.sleep(random.integer(0, 80) * MS);
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #lose(server: Server, fault: Fault): Promise<void> {
    const [owner, follower, spare] = this.#machines;
    if (fault === "crash") {
      await server.kill();
      await this.#copier.sync();
      expect(await contentsOf(follower), "the copy differs").toEqual(await contentsOf(owner));
    }
    await this.#copier[Symbol.asyncDispose]();
    if (fault === "power cut") await this.disk.cutPower();
    await server.kill();
    if (fault === "power cut") await this.disk.restorePower();
    this.#machines = [follower, owner, spare];
  }
}

async function contentsOf(machine: string): Promise<string[]> {
  const { entries } = await scanFolder(join(machine, "data"));
  return Array.from(entries.values(), (one) => one.kind === "file" ? `${one.path} ${one.size} ${one.sum}` : one.path)
    .sort();
}

function freePort(): number {
  using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  return listener.port;
}
