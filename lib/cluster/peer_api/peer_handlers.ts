import { assert, CellError, notStartedError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { currentCall, type Handler } from "../../rpc/mod.ts";
import type { PeerMethod } from "./peer_method.ts";
import { PEER_ROWS, type PeerArguments, type PeerMethodName, type PeerResult, type PeerValue } from "./peer_schema.ts";

/** A caller that has passed the check of the method's `from` field. */
export interface PeerCaller {
  /** The id of the caller's node, from its certificate. */
  readonly node: string;
  /**
   * Throws PERMISSION_DENIED unless the caller is a manager's agent. For methods that give managers more access than
   * other callers.
   */
  assertManager(): void;
}

/** The handlers of some methods between agents. */
export type PeerAnswers = {
  readonly [Name in PeerMethodName]?: (
    caller: PeerCaller,
    ...args: PeerArguments<Name>
  ) => PeerResult<Name, PeerValue<Name> | Promise<PeerValue<Name>>>;
};

/** Decides which callers may manage this node. */
export interface Managers {
  isManager(node: string): boolean;
  /** Returns the name in a node's certificate, or undefined for an unknown node. */
  nameOf(node: string): string | undefined;
  /** Returns the error for the calls of a node that is too old for the cluster. */
  refusalOf?(node: string): CellError | undefined;
}

/** Collects one handler for each method between agents, and wraps each in an authorization check for the server. */
export class PeerHandlers {
  readonly #answers: PeerAnswers;

  /** Copies the handlers of `inherited`. Handlers that are added to it later are not shared. */
  constructor(inherited?: PeerHandlers) {
    this.#answers = inherited === undefined ? {} : { ...inherited.#answers };
  }

  /** Registers handlers. Throws if a method has one already. */
  answer(answers: PeerAnswers): void {
    for (const name of Object.keys(answers)) assert(!(name in this.#answers), `only one part answers ${name}`);
    Object.assign(this.#answers, answers);
  }

  /** The handlers for a server of `PEER_SCHEMA`. A method without a handler answers UNIMPLEMENTED. */
  guarded(managers: Managers): Record<string, Handler> {
    return Object.fromEntries(PEER_ROWS.map(([name, method]) => {
      const answer = (this.#answers[name] ?? unanswered(name)) as (caller: PeerCaller, ...args: unknown[]) => unknown;
      return [name, { fn: (...args: unknown[]) => answer(admit(name, method, managers), ...args) }];
    }));
  }
}

/** The caller of the running call. Throws PERMISSION_DENIED unless `from` admits it. The port has checked its certificate. */
function admit(method: string, { from, isGossip }: PeerMethod, managers: Managers): PeerCaller {
  const { service, node } = currentCall()!.caller;
  const refusal = isGossip || node === undefined ? undefined : managers.refusalOf?.(node);
  if (refusal !== undefined) throw refusal;
  const agentNode = (): string => {
    if (service === NUCLEUS && node !== undefined) return node;
    const message = `calling ${method} of a node's agent: only agents may, and ${
      service ?? "a command"
    } is not an agent`;
    throw notStartedError("PERMISSION_DENIED", message);
  };
  const assertManager = (): void => {
    const id = agentNode();
    if (!managers.isManager(id)) throw notManager(id, managers.nameOf(id));
  };
  if (from === "manager") assertManager();
  return { node: from === "member" ? node ?? "" : agentNode(), assertManager };
}

function unanswered(method: string): () => never {
  return () => {
    throw new CellError("UNIMPLEMENTED", `calling ${method} of a node's agent: no part of this agent answers it`);
  };
}

function notManager(node: string, name: string | undefined): CellError {
  const id = shortId(node);
  const who = name === undefined ? id : `${name} (${id})`;
  return new CellError(
    "PERMISSION_DENIED",
    `inspecting or managing this node from node ${who}: it is not among the managers in the [network] of this ` +
      "node's node.toml. If that is wrong, add its name there, then cell restart nucleus.",
  );
}
