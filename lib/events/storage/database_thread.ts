/** The thread that owns the database of events: a flush of a busy disk takes 100 ms and more, which the agent must not wait for. */
import { EventDatabase } from "./event_database.ts";

/**
 * This module's URL, for `new Worker`. It cannot be a second entry point, which the compiled binary would run as the
 * main program.
 */
export const url = import.meta.url;

/** A method of `EventDatabase` with its arguments, or "open" with the path. */
export type DatabaseRequest = readonly [method: keyof EventDatabase | "open", ...args: unknown[]];
/** The result or error of a `DatabaseRequest`. Answers arrive in request order. */
export type DatabaseAnswer = { readonly value: unknown } | { readonly code: string; readonly message: string };

let database: EventDatabase | undefined;

function answer([method, ...args]: DatabaseRequest): DatabaseAnswer {
  try {
    if (method !== "open") return { value: (database![method] as (...args: unknown[]) => unknown)(...args) };
    database ??= new EventDatabase(args[0] as string);
    return { value: undefined };
  } catch (error) {
    const { code, message } = error as { code?: unknown; message: string };
    return { code: String(code), message };
  }
}

if (!Bun.isMainThread) {
  const thread = globalThis as unknown as Worker;
  thread.onmessage = ({ data }) => thread.postMessage(answer(data));
}
