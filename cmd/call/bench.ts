import { Option } from "@commander-js/extra-typings";
import { MS, SECOND, TIMER_MS_MAX, toCellError, UsageError } from "../../lib/base/mod.ts";
import { type LoadResult, measureLoad } from "../../lib/rpc/load_generator/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import { isFailure, type TransportInUse } from "../../lib/rpc/routing/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { markAnswered } from "../command/exit_code.ts";
import { BenchTable } from "./bench_table.ts";
import { durationWithin } from "../options/duration.ts";
import { Invocation } from "./invocation.ts";
import { priorityOption, routingOf, strategyOption } from "../options/routing_flags.ts";
import { parseCalledName } from "../options/service_name.ts";
import { printJson } from "../terminal/stdout.ts";
import { parseTransportOption, TRANSPORT_OPTION_TEXT } from "../options/transport_option.ts";
import { whichMethod, whichService } from "./missing_operand_errors.ts";

const CALLERS_DEFAULT = [1, 8, 64, 512];
const CALLERS_MAX = 4096;
const DURATION_MS_DEFAULT = 2 * SECOND;
/** The minimum duration of one `cell bench` measurement. In less time, a slow method would answer no call. */
const DURATION_MS_MIN = 10 * MS;
/**
 * The limits on retrying the test call that `cell bench` makes before it measures: the attempts, and their total time.
 */
const FIRST_CALLS = { count: 10, ms: 1 * SECOND };
/**
 * The number of decimal places in the JSON output. Latencies are in microseconds, so they are rounded to a nanosecond.
 */
const DECIMALS = 3;

/** `cell bench` */
export function command(): AnyCommand {
  return createCommand("bench", {
    description: "Measure how fast a method answers, and how many calls a second it takes.",
    examples: [
      ["cell bench hello greet name=World", "1, 8, 64 and 512 callers"],
      ["cell bench math add 1 2 --transport uds -c 1,256", "by socket, 1 and 256"],
    ],
    notes: "Each caller waits for its answer. Calls are really made, perhaps millions.\n" +
      "A warm-up of up to 1 s precedes each row. stderr names the transport.",
  })
    .usage("<service> <method> [args...] [options]")
    .argument("[service]", "the service's name", parseCalledName)
    .argument("[method]", "the method's name")
    .argument("[args...]", "arguments as for `cell call`")
    .addOption(
      new Option("-d, --duration <duration>", "how long for each number of callers")
        .argParser(durationWithin(DURATION_MS_MIN, TIMER_MS_MAX)).default(
          DURATION_MS_DEFAULT,
          `${DURATION_MS_DEFAULT / SECOND}s`,
        ),
    )
    .addOption(
      new Option("-c, --concurrency <list>", "numbers of callers")
        .argParser(parseCallers).default(CALLERS_DEFAULT, CALLERS_DEFAULT.join(",")),
    )
    .addOption(new Option("--transport <name>", TRANSPORT_OPTION_TEXT).argParser(parseTransportOption))
    .addOption(strategyOption())
    .addOption(priorityOption())
    .option("--json", "print an array of objects")
    .action(async (serviceName, methodName, words, { duration, concurrency, transport, json, ...flags }) => {
      if (serviceName === undefined) throw await whichService();
      if (methodName === undefined) throw await whichMethod(serviceName);
      await using service = await connectService(serviceName, { ...routingOf(flags), ...(transport && { transport }) });
      const invocation = await Invocation.prepare(service, methodName, words);
      if (invocation.stdin !== "unused") throw new UsageError('"-" reads stdin once; give the arguments themselves');
      // The trial call reveals invalid arguments before anything is measured.
      await firstCall(invocation);
      const call = invocation.repeated();
      const table = json ? undefined : new BenchTable(`${serviceName}.${methodName}`, duration);
      const measured: (LoadResult & { transport: TransportInUse | undefined })[] = [];
      for (const callers of concurrency) {
        const load = { concurrency: callers, durationMs: duration, call, isCold: measured.length === 0 };
        // Connections switch to shared memory during the warm-up.
        const onWarm = () => table?.announce(service.transport());
        const result = await measureLoad({ ...load, onWarm }).catch((error: unknown) => {
          throw markAnswered(error);
        });
        measured.push({ transport: service.transport(), ...result });
        await table?.add(result);
      }
      table?.end(service.transport());
      if (json) {
        await printJson(measured.map((row) => ({ service: serviceName, method: methodName, ...rounded(row) })));
      }
    });
}

/**
 * Makes a trial call, and throws its error if retries fail too. A service that fails only some calls is worth
 * measuring.
 */
async function firstCall(invocation: Invocation): Promise<void> {
  const until = performance.now() + FIRST_CALLS.ms;
  for (let calls = 1;; calls++) {
    try {
      return await invocation.once(() => {});
    } catch (error) {
      if (calls === FIRST_CALLS.count || performance.now() > until || !isFailure(toCellError(error))) throw error;
    }
  }
}

/** Returns the row with its numbers rounded to DECIMALS places. */
function rounded(row: object): object {
  return Object.fromEntries(
    Object.entries(row).map((
      [name, value],
    ) => [name, typeof value === "number" ? Number(value.toFixed(DECIMALS)) : value]),
  );
}

function parseCallers(text: string): number[] {
  const numbers = text.split(",").map(Number);
  const isFine = (count: number): boolean => Number.isInteger(count) && count >= 1 && count <= CALLERS_MAX;
  if (!numbers.every(isFine)) {
    throw new UsageError(
      `--concurrency: expected numbers of callers from 1 to ${CALLERS_MAX} such as 1,8,64, found "${text}"`,
    );
  }
  return numbers;
}
