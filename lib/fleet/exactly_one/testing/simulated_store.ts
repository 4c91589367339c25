import { MS } from "../../../base/mod.ts";
import { type Action, type Answer, encodeCommand, type KeyValueStore } from "../../../store/kv/mod.ts";
import { RetryingClient, type StoreGroup } from "../../../store/kv/testing/retrying_client.ts";
import { SimulatedLeaseExpirers } from "../../../store/kv/testing/simulated_lease_expirers.ts";
import { type OwnerKey, REQUEST_MS_MAX, type StoreReply, type StoreRequest } from "../lease_renewer.ts";

type Condition = Extract<Action, { kind: "transaction" }>["conditions"][number];

const KEY = "holder";
const EXPIRY_TICK_MS = 200 * MS;
const WAY_MS = 3 * MS;

/** Carries the requests of agents to the real Raft and key-value store in the simulator, step by step as `askStore` does. */
export class SimulatedStore {
  readonly #asker: RetryingClient;
  readonly #expirers: SimulatedLeaseExpirers;

  /** `passes` says whether a message gets from one machine to another now. */
  constructor(private readonly group: StoreGroup, private readonly passes: (from: string, to: string) => boolean) {
    this.#asker = new RetryingClient(group);
    this.#expirers = new SimulatedLeaseExpirers(this.#asker, EXPIRY_TICK_MS);
  }

  /** Asks a member that takes itself for the leader, also a deposed one. `done` is called once. */
  ask(node: string, request: StoreRequest, done: (reply: StoreReply) => void): void {
    const { timeline, chance, up } = this.group;
    let isDone = false;
    const finish = (reply: StoreReply): void => {
      if (!isDone) done(reply);
      isDone = true;
    };
    timeline.after(REQUEST_MS_MAX, () => finish({ failure: "silence" }));
    const leader = chance.pick(up.filter(({ id, raft }) => raft.isLeader && this.passes(node, id)))?.id;
    if (leader === undefined) return;
    const reply = (store: KeyValueStore, lease?: number): void => {
      const key = keyIn(store);
      const found = lease === undefined ? undefined : store.lease(lease);
      const granted = found && { lease: found.id, leaseMs: found.ttlMs };
      // Some answers are held up on their way.
      const wayMs = chance.withProbability(0.02) ? chance.next() * REQUEST_MS_MAX : WAY_MS;
      timeline.after(wayMs, () => this.passes(leader, node) && finish({ key, granted }));
    };
    this.#serve(leader, node, request, reply);
  }

  #serve(
    leader: string,
    node: string,
    request: StoreRequest,
    reply: (store: KeyValueStore, lease?: number) => void,
  ): void {
    const read = (done: (store: KeyValueStore) => void): void =>
      this.#asker.on(leader, (member) => member.read((machine) => machine && done(machine.store)));
    const command = (action: Action, done: (store: KeyValueStore, answer: Answer) => void): void =>
      this.#asker.on(leader, (member) =>
        member.propose(encodeCommand({ caller: "nucleus", action }), (index) => {
          if (index !== undefined) done(member.machine.store, member.machine.answer!);
        }));
    switch (request.kind) {
      case "look":
        return read(reply);
      case "claim":
        return command({ kind: "grant_lease", ttlMs: request.leaseMs }, (_, answer) => {
          if (answer.kind !== "lease") return;
          const claim = putIf({ kind: "exists", key: KEY, expected: false }, node, answer.lease);
          command(claim, (store) => reply(store, answer.lease));
        });
      case "grant":
        return command({ kind: "grant_lease", ttlMs: request.leaseMs }, (store, answer) => {
          if (answer.kind === "lease") reply(store, answer.lease);
        });
      case "renew": {
        const { lease, keyFence } = request;
        const attach = (store: KeyValueStore): void => {
          const [item] = store.range("nucleus", { key: KEY }).items;
          if (item?.createRevision !== keyFence || item.lease === lease) return reply(store, lease);
          const moving = putIf({ kind: "mod_revision", key: KEY, is: "equal", number: item.modRevision }, node, lease);
          // The agent's write may arrive after it has given up.
          const { chance, timeline } = this.group;
          timeline.after(
            chance.withProbability(0.2) ? chance.next() * 4 * REQUEST_MS_MAX : WAY_MS,
            () => command(moving, (moved) => reply(moved, lease)),
          );
        };
        return read((store) => {
          if (store.lease(lease) === undefined) reply(store);
          else this.#expirers.keepAlive(leader, lease, attach);
        });
      }
      case "revoke":
        return command({ kind: "end_leases", leases: [request.lease] }, (store) => reply(store));
    }
  }
}

function putIf(condition: Condition, node: string, lease: number): Action {
  const put = { kind: "put", key: KEY, value: new TextEncoder().encode(node), isText: true, lease } as const;
  return { kind: "transaction", conditions: [condition], success: [put], failure: [] };
}

function keyIn(store: KeyValueStore): OwnerKey | undefined {
  const [item] = store.range("nucleus", { key: KEY }).items;
  return item && { lease: item.lease, fence: item.createRevision, owner: new TextDecoder().decode(item.value) };
}
