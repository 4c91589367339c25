import { addCount } from "./add_count.ts";
import { type CellError, notStartedError } from "./errors.ts";

/** The limits of a `ConnectionQuota`. */
export interface ConnectionQuotaOptions {
  readonly max: number;
  /** The maximum number of connections of one node, so that no node can use up the whole quota. */
  readonly nodeMax: number;
}

/** Counts the connections that other nodes have open here, in total and for each node. */
export class ConnectionQuota {
  #taken = 0;
  /** The number of open connections by node. Nodes without connections have no entry. */
  readonly #byNode = new Map<string, number>();

  constructor(private readonly options: ConnectionQuotaOptions) {}

  get taken(): number {
    return this.#taken;
  }

  /**
   * Counts one connection of `node` until the result is disposed. At a limit, throws RESOURCE_EXHAUSTED with a message
   * that begins with `what`.
   */
  take(node: string, what: string): Disposable {
    const { max, nodeMax } = this.options;
    const own = this.#byNode.get(node) ?? 0;
    if (this.#taken >= max) throw tooMany(`${what}: ${max} such connections are open already`);
    if (own >= nodeMax) throw tooMany(`${what}: this node has ${nodeMax} such connections open already`);
    this.#taken++;
    this.#byNode.set(node, own + 1);
    let isTaken = true;
    return {
      [Symbol.dispose]: () => {
        if (isTaken) this.#leave(node);
        isTaken = false;
      },
    };
  }

  #leave(node: string): void {
    this.#taken--;
    addCount(this.#byNode, node, -1);
  }
}

function tooMany(message: string): CellError {
  return notStartedError("RESOURCE_EXHAUSTED", message, { retryable: true });
}
