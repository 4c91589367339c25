import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { claimInstance, dataDirectory, HERE_SUFFIX } from "../../host/home/mod.ts";
import { hostRole } from "../../service/role/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { chooseDirectory, connectService, type RunningService } from "../../service/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { ConsensusRole } from "../consensus_role.ts";
import type * as Api from "../role_api.ts";
import document from "../role_schema.json" with { type: "json" };

const SERVICE = "consensus";

/** Members of one store, as instances of a deployed service that all live in this process, with a home of their own. */
export class TestMembers implements AsyncDisposable {
  /** What the members have logged. */
  readonly log: string[] = [];
  readonly #home = new TestHome();
  readonly #running = new Map<number, RunningService>();
  readonly #clients: { close(): Promise<void> }[] = [];

  constructor(private readonly env: Readonly<Record<string, string>> = {}) {}

  /** Members 1 to `count`, all with a vote. */
  static async start(count: number, env?: Readonly<Record<string, string>>): Promise<TestMembers> {
    const members = new TestMembers(env);
    for (let number = 1; number <= count; number++) await members.start(number);
    await members.untilVoters(count);
    return members;
  }

  async start(number: number): Promise<void> {
    const schema = { ...document as unknown as Schema, name: SERVICE };
    const claim = await claimInstance(SERVICE, number, { species: schema.species, release: 1 });
    const log = (line: string): void => void this.log.push(`${number}: ${line}`);
    const role = new ConsensusRole(() => Promise.resolve());
    this.#running.set(number, await hostRole(role, { schema, claim, log, env: this.env }));
  }

  async stop(number: number, graceMs?: number): Promise<void> {
    await this.#running.get(number)!.drain(graceMs);
    this.#running.delete(number);
  }

  /** The folder that the member of this number has if they were started one after another. */
  folder(number: number): string {
    return join(dataDirectory(SERVICE), `member-${number}`);
  }

  /** Makes their folders what a restore of a backup leaves; all of them have to be stopped. */
  restoreAll(): void {
    const folder = dataDirectory(SERVICE);
    const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
    for (const name of names) if (name.endsWith(HERE_SUFFIX)) rmSync(join(folder, name));
  }

  /** A client that may call any member. */
  async connect(): Promise<RemoteService> {
    const client = await connectService(SERVICE);
    this.#clients.push(client);
    return client;
  }

  /** A client that calls one instance, such as "consensus@2". By default it is at a shell. */
  async connectTo(instance: string, callerService = "cell"): Promise<RpcClient> {
    const directory = chooseDirectory(SERVICE, "auto");
    const endpoint = (await directory.list(SERVICE)).find(({ id }) => id === instance)!;
    directory.close?.();
    const schema = { ...document as unknown as Schema, name: SERVICE };
    const client = createClient(await endpoint.dial("auto"), { schema, service: SERVICE, callerService });
    this.#clients.push(client);
    return client;
  }

  /** Waits until there are so many members, all with a vote and in reach. */
  async untilVoters(count: number): Promise<Api.MemberStatus[]> {
    const client = await this.connect();
    for (;;) {
      const members = await client.call("members", []).catch(() => []) as Api.MemberStatus[];
      const isWhole = members.length === count && members.some(({ role }) => role === "leader") &&
        members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
      if (isWhole) return members;
      await Bun.sleep(10);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all([...this.#running.values()].map((service) => service.drain()));
    await this.#home[Symbol.asyncDispose]();
  }
}
