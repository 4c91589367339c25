import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { backoffMs, CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { type ListenAddress, parseHostPort } from "../../host/home/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { Directory } from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../../service/mod.ts";
import type { ClusterState } from "../cluster/mod.ts";
import type { Gateway } from "../context/mod.ts";
import type { Status } from "../role_api.ts";

const ASKED_AT_ONCE = 8;
const ASK_MS_MAX = 5 * SECOND;
/** The first retry delay. It doubles up to `RETRY_MS_MAX`. */
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 1 * MINUTE;

/** One gateway process on another node. */
interface Other {
  readonly instance: CatalogInstance;
  address?: ListenAddress | undefined;
  failures: number;
}

/**
 * The HTTP addresses of the other nodes' gateways. A gateway is an instance in the cluster's catalog like any other, and its
 * address holds for the life of its process. So each process is asked for its `status` once, and nothing is gossiped.
 */
export class PeerGateways {
  /** The known gateways, keyed by instance and endpoints, since a new process has new ports. */
  #known = new Map<string, Other>();
  readonly #due = new Set<string>();
  #asking = 0;
  #directory: Directory | undefined;

  constructor(private readonly gateway: Pick<Gateway, "name" | "stopping">, private readonly onLearned: () => void) {
    gateway.stopping.addEventListener("abort", () => this.#directory?.close?.(), { once: true });
  }

  /** Returns the known gateway addresses, by node id. */
  addresses(): Map<string, ListenAddress> {
    const known = [...this.#known.values()];
    return new Map(known.flatMap(({ instance, address }) => address === undefined ? [] : [[instance.nodeId, address]]));
  }

  /** Forgets the gateways that are gone, and asks each new gateway for its HTTP address. */
  update({ instances, self }: ClusterState): void {
    const before = this.#known;
    this.#known = new Map();
    for (const instance of instances) {
      if (instance.service !== this.gateway.name || instance.nodeId === self.id) continue;
      const key = [instance.nodeId, instance.instance, ...instance.endpoints.toSorted()].join(" ");
      this.#known.set(key, before.get(key) ?? { instance, failures: 0 });
      if (!before.has(key)) this.#schedule(key);
    }
  }

  #schedule(key: string): void {
    this.#due.add(key);
    if (this.#asking < ASKED_AT_ONCE) void this.#askDue();
  }

  async #askDue(): Promise<void> {
    this.#asking++;
    for (const key of this.#due) {
      this.#due.delete(key);
      const other = this.#known.get(key);
      if (other === undefined || this.gateway.stopping.aborted) continue;
      try {
        other.address = await this.#ask(other.instance);
        this.onLearned();
      } catch {
        // Ask that gateway again later. Meanwhile its node's services are listed under this gateway.
        setTimeout(() => this.#schedule(key), backoffMs(++other.failures, RETRY_MS_MIN, RETRY_MS_MAX)).unref();
      }
    }
    this.#asking--;
  }

  async #ask({ service, nodeId, instance }: CatalogInstance): Promise<ListenAddress | undefined> {
    this.#directory ??= chooseDirectory(service, "auto");
    const endpoint = (await this.#directory.list(service)).find(({ id }) => id === `${nodeId}/${instance}`);
    if (endpoint === undefined) throw new CellError("UNAVAILABLE", `${instance} is not in the directory yet`);
    await using client = createClient(await endpoint.dial("auto"), { timeoutMs: ASK_MS_MAX });
    const { http } = await client.call("status", []) as Status;
    return parseHostPort(http ?? "");
  }
}
