import { assertNodesHave, CellError, isOlderThan, notStartedError } from "../../base/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { createServer, currentCall, type Handler, outsideCalls } from "../../rpc/mod.ts";
import {
  type AccessApi,
  type Admission,
  AGENT_SCHEMA,
  findMember,
  type Grant,
  type KeepRequest,
  type ListedGrant,
  type Member,
  METHOD_LISTS,
  type SessionAction,
} from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { actingName, bindPerson, PACKING_MS_MAX, serveBytes } from "../../service/people/mod.ts";
import { roleHandlers } from "../../service/role/mod.ts";
import type { GrantStore } from "./grant_store.ts";
import { Guard, type GuardOptions } from "./guard.ts";
import { Rights } from "./rights.ts";
import type { ServiceNames } from "./service_names.ts";
import type { AnyRow } from "./table.ts";

/** The methods of built-in services that a deploy calls. They answer with facts about nodes. */
export const ROLE_QUERIES: ReadonlyMap<string, string> = new Map([["gateway", "status"], ["consensus", "members"]]);

/** The dependencies of `AccessService`. */
export interface AccessOptions extends GuardOptions {
  readonly grants: GrantStore;
  readonly names: ServiceNames;
  readonly fleet: Fleet;
  /** Returns the objects that handle the agent's RPC methods. */
  handlers(): readonly object[];
}

/** Answers `AccessApi`. */
export class AccessService implements AccessApi {
  constructor(private readonly options: AccessOptions) {}

  async grants(): Promise<ListedGrant[]> {
    await this.options.grants.refresh();
    return this.options.grants.list();
  }

  async addGrant(grant: Grant): Promise<Admission | null> {
    const { name, level, apps, stages, dataFrom } = grant;
    const earlier = await this.options.grants.set(name, grant);
    const data = dataFrom === undefined ? "" : `, with the data of ${dataFrom}`;
    this.#note(`${name} may now ${[level === "admin" ? "do everything" : level, ...apps, ...stages].join(" ")}${data}`);
    if (earlier === undefined) return null;
    const kept = new Set(earlier.key === grant.key && level !== "view" ? this.#admission(grant).services : []);
    return { grant: earlier, services: this.#admission(earlier).services.filter((service) => !kept.has(service)) };
  }

  async removeGrant(name: string): Promise<Admission> {
    const grant = await this.options.grants.set(name, undefined);
    if (grant === undefined) throw new CellError("NOT_FOUND", "nobody of this name has access: see cell access");
    this.#note(`the access of ${name} was removed`);
    return this.#admission(grant);
  }

  async admitKey(key: string, isLogin: boolean): Promise<Admission | null> {
    const { grants, fleet } = this.options;
    await (isLogin ? grants.refresh() : fleet.informed());
    const grant = grants.ofKey(key);
    if (grant === undefined) return null;
    // The public key alone makes sshd ask, so only the session itself counts as a visit.
    if (!isLogin) grants.noteLogin(grant);
    return this.#admission(grant);
  }

  async *actAs(key: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const isForwarded = currentCall()!.peer.kind !== "process";
    const { grants, fleet } = this.options;
    await fleet.informed();
    if (grants.ofKey(key) === undefined) await grants.refresh();
    const guard = new Guard(key, this.options);
    const own = roleHandlers(AGENT_SCHEMA, this.options.handlers());
    const all = Object.entries({ ...own, ...acrossNodes(own, key, guard) });
    const server = outsideCalls(() =>
      createServer({
        schema: AGENT_SCHEMA,
        instance: NUCLEUS,
        limits: { keepAliveTimeoutMs: PACKING_MS_MAX },
        handlers: Object.fromEntries(all.map(([method, handler]) => [method, guard.handler(method, handler)])),
        restrict: (_, method) =>
          isForwarded && !METHOD_LISTS.remote.includes(method)
            ? notStartedError("PERMISSION_DENIED", `calling nucleus.${method} from another node is not allowed`)
            : undefined,
      })
    );
    const peer: Peer = { kind: "process", uid: process.getuid!(), pid: 0 };
    // A change that is under way when its grant ends must not become the owner's.
    let last = guard.rights().grant;
    bindPerson(peer, () => new Rights(last = grants.ofKey(key) ?? last, this.options.names));
    yield* serveBytes(server, bytes, peer);
  }

  async assertAllowed(key: string, action: SessionAction): Promise<void> {
    await this.options.fleet.informed();
    const { grant } = await new Guard(key, this.options).decide(...rowOfAction(action), []);
    if (action.kind === "other") {
      this.options.record({ kind: "access", service: NUCLEUS, text: action.what, user: grant.name });
    }
  }

  #admission(grant: Grant): Admission {
    const { names } = this.options;
    const rights = new Rights(grant, names);
    return { grant, services: names.all().filter((service) => grant.level === "admin" || rights.owns(service)) };
  }

  #note(text: string): void {
    const user = actingName();
    this.options.record({ kind: "access", service: NUCLEUS, text, ...user && { user } });
  }
}

/** The handlers that must not leave a limited person's call to a node that knows no grants. */
function acrossNodes(own: Record<string, Handler>, key: string, guard: Guard): Record<"tunnel" | "keep", Handler> {
  const call = (method: string, ...args: unknown[]) => Reflect.apply(own[method]!.fn, own[method]!.self, args);
  const assertKnowGrants = (members: readonly Member[]): void => {
    if (guard.rights().grant.level !== "admin") assertNodesHave("cell access", "0.5.0", members);
  };
  async function* tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const member = findMember(await call("members"), node);
    assertKnowGrants([member]);
    if (isOlderThan(member.version, "0.5.0")) return yield* call("tunnel", node, bytes);
    await using other = await outsideCalls(() => connectToAgent({ node: member }));
    yield* other.actAs(key, bytes);
  }
  async function keep(request: KeepRequest): Promise<unknown> {
    assertKnowGrants(await call("members"));
    return await call("keep", request);
  }
  return { tunnel: { fn: tunnel }, keep: { fn: keep } };
}

function rowOfAction(action: SessionAction): [what: string, row: AnyRow] {
  if (action.kind === "other") return [action.what, { level: "admin" }];
  if (action.kind === "found-store") return ["founding the store", { level: "deploy" }];
  const { service } = action;
  const query = ROLE_QUERIES.get(service);
  if (action.kind === "describe") {
    const when = (rights: Rights): boolean => query !== undefined || rights.describes(service);
    return [`reading the types of ${service}`, { level: "view", when }];
  }
  const what = `calling ${action.method}`;
  if (action.method === query) return [what, { level: "deploy" }];
  return [what, { level: "deploy", on: () => service, when: (rights) => rights.owns(service) }];
}
