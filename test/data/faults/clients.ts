import { expect } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../../lib/base/mod.ts";
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import { until } from "../../harness/mod.ts";
import { BankHistory, type Call } from "./bank_history.ts";
import { type DataStage, type Machine, MACHINES, RECOVERY_MS_MAX } from "./data_stage.ts";
import { expectEqualCopies } from "./equal_copies.ts";
import { type Service, SERVICES } from "./services.ts";

const CALL_MS_MAX = 30 * SECOND;
/** Readers do not wait for their answers, so a former owner that holds writes back still gets reads. */
const READ_PAUSE_MS = IS_SOAK ? 400 : 800;
/** A writer's turn takes at least so long. Three machines that share two cores would otherwise lose their leases. */
const TURN_MS_MIN = IS_SOAK ? 250 : 500;
/** The check of a longer history takes too long. */
const TRANSFERS_PER_BANK = 500;
const CHORES = ["VACUUM", ...["PASSIVE", "RESTART", "TRUNCATE"].map((mode) => `PRAGMA wal_checkpoint(${mode})`)];
const TURNS_PER_CHORE = 4;
/** No fault excuses these errors of SQLite. */
const FORBIDDEN = /is locked|locking protocol|malformed|not a database/;

/** On each machine and for each service, a client that writes and one that reads. */
export class Clients {
  /** Why calls of this round have failed. */
  readonly errors: string[] = [];
  readonly #histories: Record<Service, BankHistory[]> = { plain: [], drizzle: [], python: [] };
  readonly #turns = new Map<string, number>();
  #isRunning = false;

  constructor(private readonly stage: DataStage) {}

  /** Runs `round` under load. Then checks the histories of all rounds so far, the uploads and the copies. */
  during(round: () => Promise<void>): Promise<void> {
    return this.stage.explaining(async () => {
      this.#isRunning = true;
      this.errors.length = 0;
      const running = SERVICES.flatMap((service) =>
        MACHINES.flatMap((machine) => [this.#write(machine, service), this.#read(machine, service)])
      );
      try {
        await this.untilAnswered();
        await round();
        await this.untilAnswered();
        await this.stage.untilInSync();
      } finally {
        this.#isRunning = false;
        await Promise.all(running);
      }
      expect(this.errors.filter((error) => FORBIDDEN.test(error))).toEqual([]);
      for (const service of SERVICES) await this.#check(service);
    });
  }

  /** Waits until each service has answered new writes from each of these machines. */
  async untilAnswered(machines: readonly Machine[] = MACHINES): Promise<void> {
    const before = new Map(this.#turns);
    const waiting = (): string[] =>
      SERVICES.flatMap((service) => machines.map((machine) => `${service} at ${machine}`))
        .filter((client) => (this.#turns.get(client) ?? 0) < (before.get(client) ?? 0) + 3);
    const describe = (): string => `answers of ${waiting()}:\n${[...new Set(this.errors.slice(-100))].join("\n")}`;
    await until(() => waiting().length === 0, describe, RECOVERY_MS_MAX);
  }

  async #write(machine: Machine, service: Service): Promise<void> {
    const call = this.#caller(machine, service);
    const client = `${service} at ${machine}`;
    while (this.#isRunning) {
      const history = this.#history(service);
      const turn = (this.#turns.get(client) ?? 0) + 1;
      const paced = Bun.sleep(TURN_MS_MIN);
      try {
        await history.transfer(call);
        await history.write(call);
        await history.read(call);
        this.#turns.set(client, turn);
        const statement = CHORES[turn / TURNS_PER_CHORE % CHORES.length];
        if (statement !== undefined) await call("maintain", { statement });
      } catch {
        // The history and `errors` have the failure.
      }
      await paced;
    }
  }

  async #read(machine: Machine, service: Service): Promise<void> {
    const call = this.#caller(machine, service);
    for (let turn = 0; this.#isRunning; turn++) {
      this.#history(service)[turn % 2 === 0 ? "balances" : "read"](call).catch(() => {});
      await Bun.sleep(READ_PAUSE_MS);
    }
  }

  #caller(machine: Machine, service: Service): Call {
    return <T>(method: string, args: object) =>
      this.stage.call<T>(machine, service, method, args, CALL_MS_MAX).catch((error: Error) => {
        this.errors.push(error.message);
        throw error;
      });
  }

  #history(service: Service): BankHistory {
    const histories = this.#histories[service];
    if ((histories.at(-1)?.answered.length ?? Infinity) >= TRANSFERS_PER_BANK) {
      histories.push(new BankHistory(histories.length));
    }
    return histories.at(-1)!;
  }

  async #check(service: Service): Promise<void> {
    for (const history of this.#histories[service]) {
      expect(await history.findViolation(this.#caller("vps", service)), service).toBeUndefined();
      if (service !== "python") continue;
      const uploads = join(this.stage.folder("vps", service), `uploads/${history.number}`);
      const isWhole = (id: number): boolean => readFileSync(`${uploads}/${id}`, "utf8") === `${id}\n`.repeat(1000);
      expect(history.answered.filter((id) => !isWhole(id)), "damaged uploads").toEqual([]);
    }
    await expectEqualCopies(MACHINES.map((machine) => this.stage.folder(machine, service)));
  }
}
