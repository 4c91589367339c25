import { CellError, compareText, DAY, LEAVE_ANSWERS_MS, tolerating } from "../../base/mod.ts";
import type { ExtensionType, MemberNode } from "../../fleet/mod.ts";
import type { Delegation, GatewayReport, NameServerNode, PublicZone } from "../../service/agent_api/mod.ts";
import {
  assertDelegable,
  DELEGATED_NAME,
  type NameVersion,
  type NodeStatement,
  PUBLIC_ADDRESSES,
  readNameVersion,
  readNodeStatement,
} from "./records.ts";

/** A node has one statement of each type. */
const KEY = "zone";
const WITHDRAWN = new Uint8Array();
/** Keeps a statement within the room of a payload. */
const PROBLEM_LENGTH_MAX = 160;
/**
 * How far a version's number may be ahead of this node's clock. Nothing could replace the highest number, and all nodes
 * would repeat it, even after the removal of the stolen node that wrote it.
 */
const AHEAD_MS_MAX = 1000 * 365 * DAY;

type Node = Pick<MemberNode, "id" | "name" | "isLive" | "startedAtMs"> & { readonly isSuspect: boolean };

/** The parts of the fleet's view that the delegated name needs. */
interface View {
  readonly self: Omit<Node, "isSuspect"> & { readonly spec: { readonly isDrained: boolean } | undefined };
  readonly isListening: boolean;
  readonly extensions: {
    read(type: ExtensionType): { writer: string; body: { payload: Uint8Array } }[];
    write(type: ExtensionType, key: string, payload: Uint8Array): void;
  };
}

/** The dependencies of `DelegatedName`. */
export interface DelegatedNameOptions {
  /** Undefined while the fleet is not in use, and after its end. */
  view(): View | undefined;
  nodes(): readonly Node[];
  /** Whether this node's gateway is set to be public, even if it does not run now. */
  isPublic(): boolean;
  /** This node's public addresses, if its HTTPS listener has this host. */
  addresses(listenHost: string): string[];
  steadyMs(): number;
  wallMs(): number;
}

/** The delegated name on one node. It has no timer: a public gateway's stream asks for the zone each second. */
export class DelegatedName {
  /** The last report of each public gateway that is present. There are two while one replaces the other. */
  readonly #gateways = new Map<object, GatewayReport>();
  #name: string | undefined;
  #addresses: string[] = [];
  #servers: (NameServerNode & { readonly isSelf: boolean })[] = [];
  #isStopping = false;
  #isAnswered = true;
  /** When the answers last had this node. An earlier run of the agent may have been in them. */
  #answeredAtMs: number;

  constructor(private readonly options: DelegatedNameOptions) {
    this.#answeredAtMs = options.steadyMs();
  }

  /** The delegated name; undefined if there is none. */
  get name(): string | undefined {
    return this.#name;
  }

  /** See `Delegation.isAwaited`. */
  get isAwaited(): boolean {
    return this.#gateways.size > 0 && this.#addresses.length > 0 &&
      this.#servers.some(({ isSelf, isServing }) => !isSelf && isServing) &&
      this.options.steadyMs() - this.#answeredAtMs < LEAVE_ANSWERS_MS;
  }

  /** See `DelegationApi.delegation`. */
  status(): Delegation | null {
    this.review();
    if (this.#name === undefined) return null;
    return { name: this.#name, nodes: this.#servers.map(({ isSelf: _, ...node }) => node), isAwaited: this.isAwaited };
  }

  /** See `DelegationApi.setDelegation`. The fleet must be in use. */
  set(name: string | null): void {
    if (name !== null) assertDelegable(name);
    const view = this.options.view()!;
    const before = newestVersion(view, this.options.wallMs());
    if ((before?.name ?? null) === name) return;
    if (name !== null && before?.name) {
      const advice = `A cluster has one such name. First run: cell domains delegate ${before.name} --remove`;
      throw new CellError("ALREADY_EXISTS", `delegating ${name}: ${before.name} is delegated. ${advice}`);
    }
    const number = Math.max(Math.floor(this.options.wallMs()), (before?.number ?? 0) + 1);
    view.extensions.write(DELEGATED_NAME, KEY, payloadOf({ number, name }));
    this.review();
  }

  /** Takes the report of a public gateway, which `id` stands for, and returns its zone; null if no name is delegated. */
  zoneFor(id: object, report: GatewayReport): PublicZone | null {
    this.#gateways.set(id, report);
    this.review();
    if (this.#name === undefined) return null;
    const serving = this.#servers.flatMap(({ isServing, addresses }) => isServing ? addresses : []);
    const hasSuccessor = this.#gateways.entries().some(([other, its]) => other !== id && isReady(its));
    return {
      name: this.#name,
      nameServers: [...new Set(this.#servers.flatMap(({ nameServer }) => nameServer ?? []))],
      addresses: serving.length > 0 ? [...new Set(serving)] : this.#addresses,
      ownAddresses: this.#addresses,
      isAwaited: this.isAwaited && !hasSuccessor,
    };
  }

  /** Forgets a gateway that has gone. */
  detach(id: object): void {
    this.#gateways.delete(id);
    this.review();
  }

  /** Takes this node out of the answers for the rest of the agent's run. */
  leave(): void {
    this.#isStopping = true;
    this.review();
  }

  /** Reads the records, and brings this node's own up to date. Without the fleet, the last state stays. */
  review(): void {
    const view = this.options.view();
    if (view !== undefined) {
      const version = newestVersion(view, this.options.wallMs());
      const name = this.#name = version?.name ?? undefined;
      if (version === undefined) return;
      const statement = name === undefined ? undefined : this.#ownStatement(view);
      tolerating(["RESOURCE_EXHAUSTED"], () => {
        view.extensions.write(DELEGATED_NAME, KEY, payloadOf(version));
        view.extensions.write(PUBLIC_ADDRESSES, KEY, statement === undefined ? WITHDRAWN : payloadOf(statement));
      });
      this.#servers = name === undefined ? [] : this.#readServers(view, name);
    }
    const wasAnswered = this.#isAnswered;
    const serving = this.#servers.filter(({ isServing }) => isServing);
    this.#isAnswered = serving.length === 0 || serving.some(({ isSelf }) => isSelf);
    if (wasAnswered || this.#isAnswered) this.#answeredAtMs = this.options.steadyMs();
  }

  #ownStatement({ self, isListening }: View): NodeStatement | undefined {
    const reports = [...this.#gateways.values()];
    const latest = reports.at(-1);
    if (latest === undefined && !this.options.isPublic()) return undefined;
    this.#addresses = this.options.addresses(latest?.nameServer?.listenHost ?? "::");
    // A node that has not heard from the others may lack their sites.
    const isWilling = !this.#isStopping && !self.spec?.isDrained && !isListening;
    const { problem = "its gateway has not opened port 53" } = latest?.nameServer ?? {};
    return {
      startedAtMs: self.startedAtMs,
      addresses: this.#addresses,
      isServing: isWilling && this.#addresses.length > 0 && reports.some(isReady),
      problem: problem && shortened(problem),
    };
  }

  #readServers({ self, extensions }: View, name: string): (NameServerNode & { isSelf: boolean })[] {
    const nodes = new Map(this.options.nodes().map((node) => [node.id, node]));
    return extensions.read(PUBLIC_ADDRESSES).flatMap(({ writer, body }) => {
      const node = nodes.get(writer);
      const statement = readNodeStatement(body.payload);
      if (node === undefined || statement === undefined) return [];
      const addresses = [...statement.addresses];
      const isSelf = writer === self.id;
      const isThere = isSelf || (node.isLive && !node.isSuspect && node.startedAtMs === statement.startedAtMs);
      return {
        node: node.name,
        nameServer: addresses.length === 0 ? null : nameServerOf(addresses[0]!, name),
        addresses,
        isServing: isThere && statement.isServing && addresses.length > 0,
        problem: isThere ? statement.problem : "it is off, or does not answer this node",
        isSelf,
      };
    }).sort((one, other) => compareText(one.node, other.node));
  }
}

/** The name of a node's server stands beside the delegated name, because few DNS providers can publish glue. */
function nameServerOf(address: string, name: string): string {
  return `ns-${address.replace(/[.:]/g, "-").replace(/-$/, "-0")}${name.slice(name.indexOf("."))}`;
}

/** Cuts a long text after its first sentence, because half of a suggested command would do harm. */
function shortened(problem: string): string {
  const text = problem.replace(/[^ -~]|["\\]/g, "?");
  if (text.length <= PROBLEM_LENGTH_MAX) return text;
  return `${text.split(". ")[0]!.slice(0, PROBLEM_LENGTH_MAX)}. See cell health there`;
}

function isReady({ gateway, loaded, nameServer }: GatewayReport): boolean {
  return loaded !== "" && gateway?.httpsPort !== null && nameServer?.isLeaving !== true;
}

function newestVersion({ extensions }: View, nowMs: number): NameVersion | undefined {
  return extensions.read(DELEGATED_NAME).flatMap(({ body }) => readNameVersion(body.payload) ?? [])
    .filter(({ number }) => number <= nowMs + AHEAD_MS_MAX)
    .sort((one, other) => other.number - one.number || compareText(one.name ?? "", other.name ?? ""))[0];
}

function payloadOf(value: NameVersion | NodeStatement): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}
