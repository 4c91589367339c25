import { createKeyPair } from "../../net/identity/mod.ts";
import { MultihomedDht } from "../network/multihomed_dht.ts";
import { DhtService, type DhtServiceOptions } from "../service/dht_service.ts";
import type { DhtSettings } from "../network/dht_settings.ts";

/** Nodes of this process on the loopback interface, closed at the end of the scope. */
export class LoopbackNodes implements Disposable {
  readonly all: DhtService[] = [];
  readonly logged: string[] = [];

  /** So many nodes, each of which has entered by the first. */
  static async start(count: number): Promise<LoopbackNodes> {
    const nodes = new LoopbackNodes();
    for (let index = 0; index < count; index++) await nodes.add();
    return nodes;
  }

  /** Starts a node and waits until it has entered, by default through the first one. */
  async add(options: Partial<DhtSettings & DhtServiceOptions> = {}): Promise<DhtService> {
    const bootstrapNodes = options.bootstrapNodes ?? this.all.slice(0, 1).map(listenOf);
    const network = await MultihomedDht.open({
      hosts: ["127.0.0.1"],
      port: 0,
      isReadOnly: false,
      limited: "remote",
      ...options,
    });
    const log = (line: string): void => void this.logged.push(line);
    const node = new DhtService(network, {
      key: createKeyPair(),
      sources: [async () => bootstrapNodes],
      log,
      ...options,
    });
    this.all.push(node);
    await node.ready();
    return node;
  }

  [Symbol.dispose](): void {
    for (const node of this.all) node.close();
  }
}

/** HOST:PORT of a node. */
export function listenOf({ network }: DhtService): string {
  return network.sockets[0]!.listen;
}
