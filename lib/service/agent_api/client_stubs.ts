import type { Hello } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";

/** A connection to an agent. `RemoteService` implements it. */
export interface AgentConnection {
  hello(): Promise<Hello>;
  call(method: string, args: readonly unknown[], options?: { timeoutMs?: number }): Promise<unknown>;
  stream(method: string, args: readonly unknown[]): AsyncGenerator<unknown, void, void>;
  /** Closes the connection, and cancels the calls in flight. */
  close(): Promise<void>;
}

/** The methods of `schema` as functions that call them through `connection`. `Api` declares them. */
export function agentCalls<Api>(schema: Schema, connection: Pick<AgentConnection, "call" | "stream">): Api {
  const calls = Object.entries(schema.methods).map(([name, { resultStream }]) => [
    name,
    resultStream === true
      ? (...args: unknown[]) => connection.stream(name, given(args))
      : (...args: unknown[]) => connection.call(name, given(args)),
  ]);
  return Object.fromEntries(calls) as Api;
}

/** The arguments without the optional ones at the end that the caller left out. */
function given(args: readonly unknown[]): readonly unknown[] {
  return args.slice(0, args.findLastIndex((arg) => arg !== undefined) + 1);
}
