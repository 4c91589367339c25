import { join } from "node:path";
import { toCellError } from "../../../lib/base/mod.ts";
import type { CaseContext, Program } from "../../harness/mod.ts";
import type {
  FillRequest,
  LoadAnswer,
  LoadRequest,
  OutageAnswer,
  OutageRequest,
  PressRequest,
  StoreSide,
} from "../../load/store/stdin_protocol.ts";
import { CellGroup } from "./cell_group.ts";
import { EtcdGroup } from "./etcd_group.ts";
import type { StoreGroup } from "./store_group_interface.ts";

const CLIENT = join(import.meta.dir, "..", "..", "load", "store", "client.ts");

/** A program that has not answered for a minute counts as hanging. */
const KEYS_AT_ONCE = 20_000;

export type GroupSide = Exclude<StoreSide, "floor">;

/** A group of ours and one of etcd's, and the program that is the client of both. */
export class Stores {
  private constructor(readonly groups: Readonly<Record<GroupSide, StoreGroup>>, readonly client: Program) {}

  /** Undefined, with a word why, where there is no etcd. */
  static async start(context: CaseContext): Promise<Stores | undefined> {
    let etcd: EtcdGroup;
    try {
      etcd = await EtcdGroup.start(context);
    } catch (error) {
      if (toCellError(error).code !== "UNAVAILABLE") throw error;
      context.progress(`skipped: ${toCellError(error).message}`);
      return undefined;
    }
    const ours = await CellGroup.start(context);
    const command = [process.execPath, CLIENT, context.resources.temporaryDirectory(), ...etcd.endpoints];
    const client = context.resources.start(command, { env: { CELL_HOME: ours.home } });
    await client.answer();
    return new Stores({ ours, etcd }, client);
  }

  async load(side: StoreSide, request: LoadRequest): Promise<LoadAnswer> {
    return await this.client.ask({ side, ...request }) as LoadAnswer;
  }

  async fill(side: GroupSide, keys: number): Promise<void> {
    for (let from = 0; from < keys; from += KEYS_AT_ONCE) {
      const to = Math.min(keys, from + KEYS_AT_ONCE);
      await this.client.ask({ side, action: "fill", from, to } satisfies { side: StoreSide } & FillRequest);
    }
  }

  /** Has so many writes done, also while a member stands still. */
  async press(side: GroupSide, writes: number, valueBytes: number): Promise<void> {
    await this.client.ask({ side, action: "press", writes, valueBytes } satisfies { side: StoreSide } & PressRequest);
  }

  /** Kills members, which are started again; gives the milliseconds until writes flow again. */
  async outage(side: GroupSide, pids: readonly number[]): Promise<number> {
    const request = { side, action: "outage", pids } satisfies { side: StoreSide } & OutageRequest;
    const [answer] = await Promise.all([this.client.ask(request), this.groups[side].revive(pids)]);
    await this.groups[side].untilWhole();
    return (answer as OutageAnswer).outageMs;
  }
}
