import { CellError, GrowableBuffer, orThrow, succeeds } from "../../lib/base/mod.ts";
import { argumentsFromJson, fromJson, readArguments } from "../../lib/schema/json/mod.ts";
import { compileCodec, type Method, type Schema } from "../../lib/schema/mod.ts";
import type { RemoteCallOptions, RemoteService } from "../../lib/rpc/routing/mod.ts";
import { isAnswered, markAnswered } from "../command/exit_code.ts";
import { findMethod } from "./find_method.ts";
import { stdinJson } from "../terminal/stdin_json.ts";
import { withoutProxyMethods } from "../../lib/service/proxy_protocol/mod.ts";

/** A method of a running service, and the arguments that a command line gives it. */
export class Invocation {
  private constructor(
    private readonly service: RemoteService,
    readonly schema: Schema,
    readonly methodName: string,
    readonly method: Method,
    private readonly args: readonly unknown[],
    readonly stdin: "unused" | "calls" | "stream",
  ) {}

  /**
   * Looks up the method and parses its arguments. Throws NOT_FOUND for an unknown method, and INVALID_ARGUMENT for
   * invalid arguments.
   */
  static async prepare(service: RemoteService, methodName: string, words: readonly string[]): Promise<Invocation> {
    const schema = withoutProxyMethods(await service.schema());
    const method = findMethod(schema, methodName);
    const { args, stdin } = readArguments(words, methodName, method, schema.types);
    return new Invocation(service, schema, methodName, method, args, stdin);
  }

  /** Calls the method once, and passes the result, or each item of a result stream, to `take`. */
  async once(take: (value: unknown) => Promise<void> | void, options: RemoteCallOptions = {}): Promise<void> {
    await this.#call(this.#withStream(this.args), take, options);
  }

  /**
   * Returns a function that makes the call and discards its results, with minimal overhead for benchmarks. Its errors
   * do not pass through `markAnswered`.
   */
  repeated(): () => Promise<unknown> {
    const { service, methodName, method, args } = this;
    const hasStream = method.resultStream === true || method.params.some(({ stream }) => stream);
    if (hasStream) return () => this.once(() => {});
    return () => service.call(methodName, args);
  }

  /** Makes one call for each JSON value on stdin, in sequence. Stops at the first failure. */
  async forEachInput(take: (value: unknown) => Promise<void> | void, options: RemoteCallOptions = {}): Promise<void> {
    for await (const { line, value } of stdinJson()) {
      const place = placeOf(line);
      try {
        await this.#call(argumentsFromJson(value, this.method, this.schema.types, place), take, options);
      } catch (error) {
        throw error instanceof CellError ? atPlace(error, place) : error;
      }
    }
  }

  async #call(
    args: readonly unknown[],
    take: (value: unknown) => Promise<void> | void,
    options: RemoteCallOptions,
  ): Promise<void> {
    try {
      if (this.method.resultStream) {
        for await (const item of this.service.stream(this.methodName, args, options)) await take(item);
      } else await take(await this.service.call(this.methodName, args, options));
    } catch (error) {
      throw markAnswered(error);
    }
  }

  /** Returns the arguments with the stream parameter filled in, from stdin or from the items on the command line. */
  #withStream(args: readonly unknown[]): unknown[] {
    const at = this.method.params.findIndex((param) => param.stream);
    if (at === -1) return [...args];
    const filled = [...args];
    filled[at] = this.stdin === "stream" ? this.#itemsFromStdin(at) : iterate((args[at] ?? []) as unknown[]);
    return filled;
  }

  async *#itemsFromStdin(at: number): AsyncGenerator<unknown, void, void> {
    const { type } = this.method.params[at]!;
    const codec = compileCodec(type, this.schema.types, "item");
    const scratch = new GrowableBuffer();
    const read = (value: unknown, place: string): unknown => {
      const item = fromJson(value, type, this.schema.types, place);
      // The client encodes the item too, but its error would not name the input line.
      orThrow(() => codec.encode(item, scratch), (error) => error instanceof CellError ? atPlace(error, place) : error);
      scratch.reset();
      return item;
    };
    const isItem = (value: unknown): boolean => {
      const fits = succeeds(() => read(value, ""));
      scratch.reset();
      return fits;
    };
    for await (const { line, value } of stdinJson()) {
      const place = placeOf(line);
      const isList = Array.isArray(value) && !isItem(value) && (value.length === 0 || isItem(value[0]));
      if (!isList) yield read(value, place);
      else for (const [index, item] of value.entries()) yield read(item, `${place}, item ${index}`);
    }
  }
}

function placeOf(line: number): string {
  return `stdin, line ${line}`;
}

function atPlace(error: CellError, place: string): CellError {
  if (error.message.startsWith(place)) return error;
  const moved = new CellError(error.code, `${place}: ${error.message}`, {
    retryable: error.retryable,
    data: error.data,
    cause: error,
  });
  if (isAnswered(error)) markAnswered(moved);
  return moved;
}

async function* iterate(items: readonly unknown[]): AsyncGenerator<unknown, void, void> {
  yield* items;
}
