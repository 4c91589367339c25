import { CellError, type Code, headerOf } from "../../base/mod.ts";
import { currentActiveCall, type Handler, ownRefusal } from "../../rpc/mod.ts";
import {
  ADDRESS_CHECKED_HEADER,
  isProxyMethod,
  PASSWORD_HEADER,
  PROXY_METHODS,
  type RequestHead,
} from "../proxy_protocol/mod.ts";
import { Reply } from "./reply.ts";

/** A visitor's address and proofs, as the gateway has sent them. */
export interface Visitor {
  readonly address: string;
  /** The value of `PASSWORD_HEADER`. */
  readonly proof: string | undefined;
  readonly isAddressChecked: boolean;
}

/** A response that a guard gives in place of the site. */
export interface GuardAnswer {
  readonly status: number;
  readonly text: string;
  readonly headers?: readonly string[];
}

/** Keeps some visitors away from one instance of a site. */
export interface SiteGuard {
  /** The error of a typed call that it refuses. */
  readonly refusal: { readonly code: Code; readonly message: string };
  /** Returns undefined if the site may answer. */
  answerTo(visitor: Visitor): GuardAnswer | undefined;
}

/** Puts the guards, in their order, before the handlers of HTTP requests and before the typed methods. */
export function guarded(handlers: Record<string, Handler>, guards: readonly SiteGuard[]): Record<string, Handler> {
  return Object.fromEntries(
    Object.entries(handlers).map(([name, handler]) => {
      const fn = (...args: never[]): unknown => {
        const refusal = isProxyMethod(name) ? replyTo(guards, name, args[0]!) : assertCall(guards);
        return refusal ?? handler.fn.apply(handler.self, args);
      };
      return [name, { ...handler, fn }];
    }),
  );
}

function replyTo(guards: readonly SiteGuard[], method: string, head: RequestHead): Reply | undefined {
  const { answer } = firstRefusal(guards, head.address, (name) => headerOf(head.headers, name)) ?? {};
  if (answer === undefined) return undefined;
  const reply = new Reply(method === PROXY_METHODS.webSocket);
  // Errors would roll the release back, perhaps to one without a guard.
  reply.mayCountAsError = false;
  reply.sendText(head.method, answer.status, answer.text, ["cache-control", "no-store", ...answer.headers ?? []]);
  return reply;
}

/** Throws if a visitor whom a guard refuses has caused the current call. */
function assertCall(guards: readonly SiteGuard[]): undefined {
  const call = currentActiveCall();
  if (call?.http === undefined) return;
  const { headers, address = "" } = call.request ?? {};
  const { guard } = firstRefusal(guards, address, (name) => headers?.get(name) ?? undefined) ?? {};
  if (guard !== undefined) throw ownRefusal(new CellError(guard.refusal.code, guard.refusal.message));
  headers?.delete(PASSWORD_HEADER);
  headers?.delete(ADDRESS_CHECKED_HEADER);
}

function firstRefusal(
  guards: readonly SiteGuard[],
  address: string,
  header: (name: string) => string | undefined,
): { guard: SiteGuard; answer: GuardAnswer } | undefined {
  const proof = header(PASSWORD_HEADER);
  if (proof === "trusted") return undefined;
  const visitor = { address, proof, isAddressChecked: header(ADDRESS_CHECKED_HEADER) !== undefined };
  for (const guard of guards) {
    const answer = guard.answerTo(visitor);
    if (answer !== undefined) return { guard, answer };
  }
  return undefined;
}
