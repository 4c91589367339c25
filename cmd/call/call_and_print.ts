import { CellError, Deadline, jsonText } from "../../lib/base/mod.ts";
import { toJson } from "../../lib/schema/json/mod.ts";
import type { AttemptReport, RemoteCallOptions, RemoteService, RoutingOptions } from "../../lib/rpc/routing/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import { exitCodeOf, isAnswered } from "../command/exit_code.ts";
import { compileAsUsual } from "../process/jit_policy.ts";
import { Invocation } from "./invocation.ts";
import { parseCalledName } from "../options/service_name.ts";
import { printData, StreamOutput } from "../terminal/stdout.ts";

/** The options of `cell call`. */
export interface CallFlags {
  readonly timeoutMs?: number | undefined;
  readonly raw?: true | undefined;
  readonly json?: true | undefined;
  /** Creates the callback that receives a report of each attempt. */
  readonly reporterOf?: ((service: RemoteService) => (report: AttemptReport) => void) | undefined;
  readonly routing?: RoutingOptions;
}

/** `cell call SERVICE METHOD [ARG...]` without any option. */
export function runPlain([serviceName = "", methodName = "", ...words]: readonly string[]): Promise<void> {
  return callAndPrint(parseCalledName(serviceName), methodName, words, {});
}

/** Calls a method with the arguments parsed from `words`, and prints its results. */
export async function callAndPrint(
  serviceName: string,
  methodName: string,
  words: readonly string[],
  { timeoutMs, raw, json, reporterOf, routing = {} }: CallFlags,
): Promise<void> {
  const deadline = new Deadline(timeoutMs);
  await using service = await deadline.within(
    connectService(serviceName, { ...deadline.options, routing }),
    `connecting to ${serviceName}`,
  );
  try {
    const prepared = Invocation.prepare(service, methodName, words);
    const invocation = await deadline.within(prepared, `asking ${serviceName} for its types`);
    await call(invocation, { raw, json }, {
      ...deadline.options,
      ...(reporterOf && { onAttempt: reporterOf(service) }),
    });
  } catch (error) {
    // An error thrown by the method itself, or by a service that it calls, is not a signature mismatch.
    if (json || !(error instanceof CellError) || error.code !== "INVALID_ARGUMENT" || isAnswered(error)) throw error;
    await (await import("./explain_invalid_argument.ts")).explainInvalidArgument(error, service, methodName);
    process.exitCode = exitCodeOf(error);
  }
}

async function call(invocation: Invocation, { raw, json }: CallFlags, options: RemoteCallOptions): Promise<void> {
  const { method, schema } = invocation;
  const isVoid = method.result.kind === "undefined" && !method.resultStream;
  const encode = (value: unknown): string | Uint8Array => {
    if (isVoid) return "null\n";
    if (raw && typeof value === "string") return `${value}\n`;
    if (raw && value instanceof Uint8Array) return value;
    return jsonText(toJson(value, method.result, schema.types)) + "\n";
  };
  const goesOn = method.resultStream === true || invocation.stdin === "calls";
  if (goesOn || invocation.stdin === "stream") compileAsUsual();
  const output = goesOn ? new StreamOutput() : undefined;
  const take = (value: unknown): Promise<void> | void => {
    if (isVoid && !json) return;
    return output === undefined ? printData(encode(value)) : output.writeData(encode(value));
  };
  if (invocation.stdin === "calls") await invocation.forEachInput(take, options);
  else await invocation.once(take, options);
  await output?.end();
}
