import { join } from "node:path";
import {
  type CaseContext,
  findEtcd,
  freePort,
  installPeers,
  PEERS_DIRECTORY,
  type Program,
} from "../../harness/mod.ts";
import { MEMBERS, type StoreGroup, until } from "./store_group_interface.ts";

interface Member {
  readonly name: string;
  readonly command: string[];
  readonly endpoint: string;
  program: Program;
}

/** etcd with its defaults: it syncs each group of writes, too. */
export class EtcdGroup implements StoreGroup {
  private constructor(private readonly context: CaseContext, private readonly members: readonly Member[]) {}

  static async start(context: CaseContext): Promise<EtcdGroup> {
    const { resources, progress } = context;
    const etcd = findEtcd(resources);
    await installPeers(progress);
    const folder = resources.temporaryDirectory();
    const places = Array.from({ length: MEMBERS }, (_, index) => {
      return { name: `member-${index}`, endpoint: `127.0.0.1:${freePort()}`, peer: `http://127.0.0.1:${freePort()}` };
    });
    const cluster = places.map(({ name, peer }) => `${name}=${peer}`).join(",");
    const members = places.map(({ name, endpoint, peer }): Member => {
      const command = [etcd, "--name", name, "--data-dir", join(folder, name), "--initial-cluster", cluster];
      command.push("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--log-level", "error");
      command.push("--listen-client-urls", `http://${endpoint}`, "--advertise-client-urls", `http://${endpoint}`);
      return { name, command, endpoint, program: resources.start(command) };
    });
    const group = new EtcdGroup(context, members);
    await group.untilWhole();
    return group;
  }

  get endpoints(): string[] {
    return this.members.map(({ endpoint }) => endpoint);
  }

  async untilWhole(): Promise<void> {
    await until("all members of etcd to answer", async () => {
      const answers = await this.#leads();
      return (answers.includes(true) && !answers.includes(undefined)) || undefined;
    });
  }

  async pids(): Promise<number[]> {
    const leader = await until("a leader of etcd", async () => {
      const index = (await this.#leads()).indexOf(true);
      return index === -1 ? undefined : index;
    });
    const pids = this.members.map(({ program }) => program.pid);
    return [pids[leader]!, ...pids.filter((_, index) => index !== leader)];
  }

  keeper(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async revive(pids: readonly number[]): Promise<void> {
    for (const member of this.members.filter(({ program }) => pids.includes(program.pid))) {
      await member.program.exited;
      member.program = this.context.resources.start(member.command);
    }
  }

  async #leads(): Promise<(boolean | undefined)[]> {
    const { leads } = await import(join(PEERS_DIRECTORY, "etcd.mjs"));
    return await Promise.all(this.members.map(({ endpoint }) => leads(endpoint)));
  }
}
