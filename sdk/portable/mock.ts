import type { Mock } from "cell/test";
import { CellError, didYouMean, GrowableBuffer, toCellError } from "../../lib/base/mod.ts";
import type { RemoteCallOptions } from "../../lib/rpc/routing/mod.ts";
import { type Codec, compileMethod, type MethodCodec, type Schema } from "../../lib/schema/mod.ts";
import { assertCalledName, findPinnedSchema } from "../../lib/service/mod.ts";
import { UsedNames } from "./misspelt_mock.ts";
import { withContext } from "./mock_call_context.ts";

type Handlers = { readonly [method: string]: ((...args: never[]) => unknown) | undefined };

/** By service; the last one answers. */
const mocks = new Map<string, MockedService[]>();
/** The services that this process has imported or connected to. */
export const usedServices: UsedNames = new UsedNames(mocks);
/** Where `.cell/types` is looked for from. */
let project: string | undefined;

/** Stands in for a service until the result is restored. Throws NOT_FOUND for a method that its recorded schema lacks. */
export function mock(service: string, handlers: Handlers): Mock {
  const site = new Error();
  Error.captureStackTrace(site, mock);
  const mocked = blaming(site, () => {
    assertCalledName(service);
    return new MockedService(service, handlers, findPinnedSchema(project ?? process.cwd(), service), site);
  });
  mocks.set(service, [...mocks.get(service) ?? [], mocked]);
  const restore = (): void => void mocks.set(service, mocks.get(service)!.filter((other) => other !== mocked));
  return { calls: mocked.calls, restore, [Symbol.dispose]: restore };
}

/** The mock that answers for a service now. */
export function mockOf(service: string): MockedService | undefined {
  return mocks.get(service)?.at(-1);
}

/** Says from which file the recorded schemas are looked for. Without it, it is the working directory. */
export function findSchemasFrom(file: string): void {
  project = file;
}

/** Answers as a service would: values are checked and copied, errors are `CellError`s, deadlines and signals end a call. */
export class MockedService {
  readonly calls: { method: string; args: readonly unknown[] }[] = [];

  constructor(
    readonly service: string,
    private readonly handlers: Handlers,
    private readonly recorded: Schema | undefined,
    private readonly site: Error,
  ) {
    for (const method of Object.keys(handlers)) this.#codecsOf(method);
  }

  async call(method: string, args: readonly unknown[], options: RemoteCallOptions = {}): Promise<unknown> {
    const codecs = this.#codecsOf(method);
    return this.#result(method, await this.#within(method, options, () => this.#invoke(method, args, options)), codecs);
  }

  callSync(method: string, args: readonly unknown[]): unknown {
    return this.#result(method, this.#invoke(method, args, {}), this.#codecsOf(method));
  }

  async *stream(method: string, args: readonly unknown[], options: RemoteCallOptions = {}) {
    const codecs = this.#codecsOf(method);
    const source = this.#invoke(method, args, options) as AsyncIterable<unknown>;
    const items = (async function* () {
      yield* source;
    })();
    try {
      for (;;) {
        const { done, value } = await this.#within(
          method,
          options,
          () => this.#as(method, options, () => items.next()),
        );
        if (done) return;
        yield this.#result(method, value, codecs);
      }
    } finally {
      items.return().catch(() => {});
    }
  }

  isStream(method: string): Promise<boolean> {
    const known = this.recorded?.methods[method];
    const isGenerator = /GeneratorFunction$/.test(this.handlers[method]?.constructor.name ?? "");
    return Promise.resolve(known === undefined ? isGenerator : known.resultStream === true);
  }

  schema(): Promise<{ methods: object }> {
    return Promise.resolve(this.recorded ?? { methods: this.handlers });
  }

  #invoke(method: string, given: readonly unknown[], options: RemoteCallOptions): unknown {
    const codecs = this.#codecsOf(method);
    // A stream cannot be copied, so a call that has one is passed on as it is.
    const args = given.some(isAsyncIterable) ? given : copied([...given], codecs?.args);
    this.calls.push({ method, args });
    const handler = this.handlers[method] as ((...args: unknown[]) => unknown) | undefined;
    if (handler === undefined) {
      throw at(this.site, new CellError("UNIMPLEMENTED", `the mock of ${this.service} has no ${method}`));
    }
    return this.#as(method, options, () => handler(...args));
  }

  #result(method: string, value: unknown, codecs: MethodCodec | undefined): unknown {
    return blaming(this.site, () => copied(value, codecs?.result), `the mock of ${this.service}.${method}: `);
  }

  #as<T>(method: string, options: RemoteCallOptions, action: () => T): T {
    return withContext({ ...options, service: this.service, method }, action);
  }

  /** Ends the wait for an answer when the caller cancels or the time is over. */
  async #within<T>(method: string, { signal, timeoutMs }: RemoteCallOptions, answer: () => T): Promise<Awaited<T>> {
    const what = `calling ${this.service}.${method}`;
    let end = (_: CellError): void => {};
    const ended = new Promise<never>((_, reject) => end = reject);
    const cancel = (): void => end(new CellError("CANCELLED", `${what}: it was cancelled`));
    const timer = timeoutMs === undefined
      ? undefined
      : setTimeout(() => end(new CellError("DEADLINE_EXCEEDED", `${what}: no answer in ${timeoutMs} ms`)), timeoutMs);
    signal?.addEventListener("abort", cancel);
    try {
      if (signal?.aborted) cancel();
      return await Promise.race(signal?.aborted ? [ended] : [ended, answer()]);
    } catch (error) {
      throw toCellError(error);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", cancel);
    }
  }

  #codecsOf(method: string): MethodCodec | undefined {
    if (this.recorded === undefined) return undefined;
    const { methods } = this.recorded;
    if (Object.hasOwn(methods, method)) return compileMethod(this.recorded, method);
    throw new CellError(
      "NOT_FOUND",
      `${this.service} has no method ${method}.${didYouMean(method, Object.keys(methods))}`,
    );
  }
}

/** Runs `action`. Its error gets `prefix` before its message, and the stack of `site`. */
function blaming<T>(site: Error, action: () => T, prefix = ""): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    throw at(site, new CellError(error.code, prefix + error.message, { data: error.data }));
  }
}

/** Gives an error the stack of the call of `mock`, so that a test runner shows the user's line, and not Cell's code. */
function at(site: Error, error: CellError): CellError {
  error.stack = [`${error.name}: ${error.message}`, ...site.stack?.split("\n").slice(1) ?? []].join("\n");
  return error;
}

/** A value as the other side of a call gets it. */
function copied<T>(value: T, codec: Codec<T> | undefined): T {
  if (codec === undefined) return structuredClone(value);
  const writer = new GrowableBuffer();
  codec.encode(value, writer);
  return codec.decode(writer.bytes, 0, writer.length);
}

function isAsyncIterable(value: unknown): boolean {
  return typeof value === "object" && value !== null && Symbol.asyncIterator in value;
}
