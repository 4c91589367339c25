import type { RpcClient } from "../../rpc/mod.ts";

/** One connection for many users. It opens at its first use, and again after it has ended. */
export class SharedConnection {
  #client: RpcClient | undefined;
  #connecting: Promise<RpcClient> | undefined;

  constructor(private readonly connect: () => Promise<RpcClient>) {}

  async client(): Promise<RpcClient> {
    if (this.#client?.draining === false) return this.#client;
    this.#connecting ??= this.connect().then((client) => this.#client = client)
      .finally(() => this.#connecting = undefined);
    return await this.#connecting;
  }
}
