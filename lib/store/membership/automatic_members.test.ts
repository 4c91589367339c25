import { drainMicrotasks } from "bun:jsc";
import { expect, jest, spyOn, test } from "bun:test";
import { CellError, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { configurationOf } from "../../raft/mod.ts";
import * as agentClient from "../../service/agent_client/mod.ts";
import type { MemberStatus } from "../role_api.ts";
import { AutomaticMembers } from "./automatic_members.ts";
import { GONE_MS } from "./automatic_plan.ts";
import { AUTOMATIC } from "./bootstrap_store.ts";

/** The time in which the leader notices a silent member, gives up on it, and makes the changes that follow. */
const REPLACE_MS = GONE_MS + 10 * SECOND;

/** Runs `AutomaticMembers` on a virtual clock. Node "a" leads, "b" votes, and a newly deployed member votes at once. */
class ManagedStore implements Disposable {
  readonly members = new Map<string, Pick<MemberStatus, "role" | "is_reachable">>([
    ["a.1", { role: "leader", is_reachable: true }],
    ["b.1", { role: "voter", is_reachable: true }],
  ]);
  /** The nodes that have a deployment of the store. */
  readonly deployed = new Set("abc");
  readonly errors = new Set<string>();
  readonly replica = {
    isLeader: true,
    status: () => ({ configuration: { ...configurationOf(this.voters), learners: this.learners } }),
  };
  readonly silentAgents = new Set<string>();
  readonly deadNodes = new Set<string>();
  agentsFailToRemove = false;
  readonly #automatic: AutomaticMembers;
  readonly #connect = spyOn(agentClient, "connectToAgent");

  /** `nodes` has a letter for each node. `third` is the member on node "c". */
  constructor(private readonly nodes: string, third: Pick<MemberStatus, "role" | "is_reachable">) {
    jest.useFakeTimers();
    this.members.set("c.1", third);
    this.#connect.mockImplementation((options) => {
      const node = String(options?.node ?? "a");
      if (this.silentAgents.has(node)) return Promise.reject(new CellError("UNAVAILABLE", "the agent does not answer"));
      return Promise.resolve(this.#agentOf(node) as never);
    });
    const links = { isAnswering: (id: string) => this.members.get(id)?.is_reachable };
    const { replica } = this;
    const leader = { id: "a.1", service: "consensus", hasReplica: true, conflicts: {}, replica, links };
    const membership = {
      members: () => [...this.members].map(([member, state]) => ({ member, ...state })),
      remove: (id: string) => this.members.delete(id),
    };
    this.#automatic = new AutomaticMembers(leader as never, membership as never, {}, async () => {}, () => {});
    this.#automatic.start((error) => this.errors.add(toCellError(error).message));
  }

  get learners(): string[] {
    return [...this.members].filter(([, { role }]) => role === "learner").map(([id]) => id);
  }

  get voters(): string[] {
    return [...this.members.keys()].filter((id) => !this.learners.includes(id)).sort();
  }

  get findings(): string[] {
    return this.#automatic.findings().map(({ code, text }) => `${code}: ${text}`);
  }

  run(durationMs: number): void {
    for (let passedMs = 0; passedMs < durationMs; passedMs += SECOND) {
      jest.advanceTimersByTime(SECOND);
      drainMicrotasks();
    }
  }

  [Symbol.dispose](): void {
    this.#automatic.stop();
    this.#connect.mockRestore();
    jest.useRealTimers();
  }

  #agentOf(node: string): object {
    const nodes = [...this.nodes].map((id) => {
      const isLive = !this.deadNodes.has(id);
      return { id, name: id, state: isLive ? "alive" : "dead", isLive, managers: ["*"] };
    });
    return {
      members: () => nodes,
      fleet: () => ({ nodes, services: [{ copies: {}, holders: [{ nodeId: "a", up: 1 }], unfit: [] }] }),
      cluster: () => ({ node }),
      intermittentNodes: () => Promise.resolve([]),
      status: () => ({ services: this.deployed.has(node) ? [{ name: "consensus", releases: [{}] }] : [] }),
      previewDeploy: () => ({ turnsOff: [AUTOMATIC] }),
      deploy: () => {
        this.deployed.add(node);
        this.members.set(`${node}.1`, { role: "voter", is_reachable: true });
      },
      remove: () => {
        if (this.agentsFailToRemove) throw new CellError("UNAVAILABLE", "the agent does not answer");
        this.deployed.delete(node);
      },
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }
}

test("another node gets the member after a learner has failed", () => {
  using store = new ManagedStore("abcd", { role: "learner", is_reachable: false });
  store.run(REPLACE_MS);
  expect(store.voters).toEqual(["a.1", "b.1", "d.1"]);
  expect(store.deployed).toEqual(new Set("abd"));
});

test("the node of a failed learner is tried again after a minute", () => {
  using store = new ManagedStore("abc", { role: "learner", is_reachable: false });
  store.run(GONE_MS + MINUTE - SECOND);
  expect(store.deployed.has("c")).toBe(false);
  store.run(10 * SECOND);
  expect(store.voters).toEqual(["a.1", "b.1", "c.1"]);
});

test("a learner that has ended with its deployment is replaced on its node without a pause", () => {
  using store = new ManagedStore("abc", { role: "learner", is_reachable: false });
  store.deployed.delete("c");
  store.run(REPLACE_MS);
  expect(store.voters).toEqual(["a.1", "b.1", "c.1"]);
});

test("a silent voter without a deployment is replaced", () => {
  using store = new ManagedStore("abc", { role: "voter", is_reachable: false });
  store.deployed.delete("c");
  store.run(GONE_MS - SECOND);
  expect(store.deployed.has("c")).toBe(false);
  store.run(10 * SECOND);
  expect(store.members.get("c.1")).toEqual({ role: "voter", is_reachable: true });
});

test.each(["has its deployment", "does not answer"])("a silent voter stays if its node %s", (kind) => {
  using store = new ManagedStore("abcd", { role: "voter", is_reachable: false });
  if (kind === "does not answer") store.silentAgents.add("c");
  store.run(10 * MINUTE);
  expect(store.members.get("c.1")?.is_reachable).toBe(false);
  expect(store.deployed).toEqual(new Set("abc"));
});

test("a deployment that outlives its member does not keep another node from getting one", () => {
  using store = new ManagedStore("abcd", { role: "learner", is_reachable: false });
  store.agentsFailToRemove = true;
  store.run(REPLACE_MS);
  expect(store.deployed.has("c")).toBe(true);
  expect(store.voters).toEqual(["a.1", "b.1", "d.1"]);
});

test.each(["joins again", "is removed"])("three nodes get their members when a leftover deployment %s", (end) => {
  using store = new ManagedStore("abc", { role: "learner", is_reachable: false });
  store.members.delete("c.1");
  store.run(10 * MINUTE);
  expect(store.voters).toEqual(["a.1"]);
  expect([...store.errors].join()).toContain("cell rm consensus --on c");
  if (end === "is removed") store.deployed.delete("c");
  else store.members.set("c.1", { role: "voter", is_reachable: true });
  store.run(2 * MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1", "c.1"]);
});

test("a node that keeps refusing a member is a finding, until the store is complete", () => {
  using store = new ManagedStore("abc", { role: "learner", is_reachable: false });
  store.members.delete("c.1");
  store.run(4 * MINUTE);
  expect(store.findings).toEqual([]);
  store.run(3 * MINUTE);
  expect(store.findings).toEqual([expect.stringMatching(/^store-incomplete: .*cell rm consensus --on c$/)]);
  store.deployed.delete("c");
  store.run(2 * MINUTE);
  expect([store.voters.length, store.findings]).toEqual([3, []]);
});

test("a refused replacement of a lost voter is a finding", () => {
  using store = new ManagedStore("abcd", { role: "voter", is_reachable: false });
  store.deadNodes.add("c");
  store.silentAgents.add("d");
  store.run(7 * MINUTE);
  expect(store.findings).toEqual([expect.stringMatching(/^store-incomplete: .*node d gets no member/)]);
});

test("a learner that answers but does not catch up stays, and another node gets a member", () => {
  using store = new ManagedStore("abcde", { role: "learner", is_reachable: true });
  store.run(10 * MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1"]);
  store.run(10 * MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1", "d.1"]);
  expect(store.learners).toEqual(["c.1"]);
});

test("two slow learners get twice the time before another node gets a member", () => {
  using store = new ManagedStore("abcde", { role: "learner", is_reachable: true });
  store.members.set("d.1", { role: "learner", is_reachable: true });
  store.run(20 * MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1"]);
  store.run(MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1", "e.1"]);
  expect(store.learners).toEqual(["c.1", "d.1"]);
});

test("a leader that is elected again gives a learner its whole time", () => {
  using store = new ManagedStore("abcde", { role: "learner", is_reachable: true });
  store.run(MINUTE);
  store.replica.isLeader = false;
  store.run(20 * MINUTE);
  store.replica.isLeader = true;
  store.run(5 * MINUTE);
  expect(store.voters).toEqual(["a.1", "b.1"]);
});

test("the removal of a silent learner does not end the voter on its node", () => {
  using store = new ManagedStore("abc", { role: "voter", is_reachable: true });
  store.members.set("b.2", { role: "learner", is_reachable: false });
  store.run(REPLACE_MS);
  expect(store.learners).toEqual([]);
  expect(store.deployed).toEqual(new Set("abc"));
});
