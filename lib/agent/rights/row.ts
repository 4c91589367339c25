import type { AgentMethods, Level } from "../../service/agent_api/mod.ts";
import type { ServiceIdentity } from "../../service/people/mod.ts";
import type { Rights } from "./rights.ts";

type AnswerOf<Result> = Result extends AsyncIterable<infer Item> ? Item : Awaited<Result>;

/** The rights that one method requires. An admin passes every row. */
export interface Row<Args extends unknown[], Answer> {
  /** The lowest level that may call it. */
  readonly level: Level;
  /** The services that the call is about. The person has to reach each. */
  readonly on?: (...args: Args) => string | readonly string[];
  /** A further condition. */
  readonly when?: (rights: Rights, ...args: Args) => boolean;
  /** The part of an answer, or of a stream's item, that the person may see. Undefined leaves an item out. */
  readonly shows?: (answer: Answer, rights: Rights) => Answer | undefined;
  /** The service's application and stage after the call. The guard asks before the call; see `ServiceNames.claim`. */
  readonly claims?: (rights: Rights, ...args: Args) => ServiceIdentity;
  /** The sentence for the history, unless `lib/agent/history` has one for the method. True names the method. */
  readonly notes?: true | ((...args: Args) => string);
  /** Commands call it in passing and do without it, so the history leaves its refusal out. */
  readonly isOptional?: true;
  /** Whether the key of `ssh-server --deploy-only` may call it: for any service, or unless `on` names a role. */
  readonly deployOnly?: "any" | "no role";
}

/** A row for each method. So a method without a row does not compile. */
export type Table = {
  readonly [Method in keyof AgentMethods]: Row<
    Parameters<AgentMethods[Method]>,
    AnswerOf<ReturnType<AgentMethods[Method]>>
  >;
};
