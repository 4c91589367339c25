import { CellError } from "../../base/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";

/** The part of a client that the functions of a "cell:NAME" module use. */
export type CalledService = Pick<RemoteService, "service" | "call" | "stream" | "isStream">;

/**
 * Calls a method whose schema is unknown, because its service was not running at import time. The result is both a
 * promise and an async iterable, so `await f()` and `for await (const item of f())` work as they would with a schema.
 */
export function untypedCall(service: CalledService, method: string, args: readonly unknown[]): Promise<unknown> {
  const result = service.isStream(method).then((isStream) =>
    isStream ? { stream: service.stream(method, args) } : { value: service.call(method, args) }
  );
  const promise = result.then((kind) => ("value" in kind ? kind.value : kind.stream));
  const items = async () => {
    // The stream's reader gets any failure from the stream, so the promise must not be an unhandled rejection.
    promise.catch(() => {});
    const kind = await result;
    if ("stream" in kind) return kind.stream;
    await kind.value;
    throw new CellError(
      "INVALID_ARGUMENT",
      `${service.service}.${method} returns a single value: await it instead of iterating over it`,
    );
  };
  return Object.assign(promise, {
    next: async () => (await items()).next(),
    return: async () => (await items()).return(),
    throw: async (error: unknown) => (await items()).throw(error),
    [Symbol.asyncIterator]() {
      return this;
    },
    [Symbol.asyncDispose]: async () => {
      await (await items()).return();
    },
  });
}
