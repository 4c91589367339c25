import { existsSync } from "node:fs";
import { CellError, NOT_REACHABLE, toCellError } from "../../base/mod.ts";
import { type Fleet, obeys } from "../../fleet/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { NotifyNode, NotifyPeer } from "../../gateway/notify/mod.ts";
import { notifyFile } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { lazyPart } from "./lazy_part.ts";

/**
 * Connects the alerts of `lib/gateway/notify` with this agent's network. That module is loaded only when a URL is
 * stored, a command needs it, or a manager node syncs with this node.
 */
export class NotifyAdapter {
  /** Answers `NotifyApi`. */
  readonly methods: object = lazyPart("NotifyApi", () => this.#load());
  #node: NotifyNode | undefined;

  constructor(
    private readonly cluster: Cluster,
    private readonly fleet: Fleet,
    private readonly log: (line: string) => void,
  ) {
    cluster.answer({
      exchangeNotify: async (_caller, json) => await (await this.#load()).answer(json),
    });
  }

  /** Starts the periodic checks if a notification URL is set. */
  begin(): void {
    if (!existsSync(notifyFile())) return;
    this.#load().catch((error: unknown) => this.log(`error: notify: ${toCellError(error).message}`));
  }

  async #load(): Promise<NotifyNode> {
    const { cluster, fleet, log } = this;
    if (this.#node !== undefined) return this.#node;
    const [{ NotifyNode }] = await Promise.all([import("../../gateway/notify/mod.ts"), fleet.informed()]);
    if (this.#node !== undefined) return this.#node;
    const node = this.#node = new NotifyNode({
      path: notifyFile(),
      ended: fleet.ended,
      self: () => {
        const self = { id: fleet.view?.self.id ?? "", name: cluster.name };
        return { ...self, managed: fleet.nodes().filter((other) => obeys(other, self)).length };
      },
      peers: () => this.#peers(),
      isOut: () => ["left", "removed"].includes(cluster.condition.state),
      steadyMs: () => performance.now(),
      wallMs: Date.now,
      log,
    });
    void outsideCalls(() => node.run());
    return node;
  }

  #peers(): NotifyPeer[] {
    const self = this.fleet.view?.self;
    const network = this.cluster.network;
    if (self === undefined || network === undefined) return [];
    const unfit = (why: string) => new CellError("FAILED_PRECONDITION", why);
    return this.fleet.nodes().filter(({ id }) => id !== self.id).map((node) => ({
      name: node.name,
      async exchange(json: string): Promise<string> {
        if (!node.isLive) throw unfit(`it is ${NOT_REACHABLE}, and gets the changes when it returns`);
        if (!obeys(self, node)) throw unfit(`it is not among the managers of ${self.name}`);
        if (node.spec && !obeys(node, self)) throw unfit(`${self.name} is not among its managers`);
        return await network.remoteNodes.agentOf(node.id).exchangeNotify(json);
      },
    }));
  }
}
