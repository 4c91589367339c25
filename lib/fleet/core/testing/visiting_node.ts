import { sha256OfText } from "../../sha256_of_text.ts";
import { Extensions } from "../extensions.ts";
import { RecordExchange } from "../record_exchange.ts";
import { RecordStore } from "../record_store.ts";
import type { SimulatedAgent } from "./simulated_agent.ts";
import type { SimulatedFleet } from "./simulated_fleet.ts";

/** A member that only exchanges records with a simulated fleet, which may be that of an earlier release. */
export class VisitingNode {
  readonly records: RecordStore;
  readonly extensions: Extensions;

  constructor(world: SimulatedFleet, name: string) {
    const keys = world.authority.keysOf(sha256OfText(name).toHex().slice(0, 32), name);
    const options = { keys, sha256: sha256OfText, wallMs: () => world.nodes[0]!.gossip.machine.clock.nowMs };
    this.records = new RecordStore({ ...options, store() {}, onChange() {}, onWritten() {} }, []);
    this.extensions = new Extensions(this.records, { ...options, self: keys.self, isManager: () => true });
  }

  /** Runs one exchange, and returns the number of its requests: 1 if both nodes had the same records. */
  exchangeWith({ core }: SimulatedAgent): number {
    const exchange = new RecordExchange(this.records, (batch) => batch.forEach((bytes) => this.records.take(bytes)));
    let requests = 0;
    for (let request: Uint8Array | undefined = exchange.begin(); request !== undefined; requests++) {
      request = exchange.next(core.spreader.answer(request));
    }
    return requests;
  }
}
