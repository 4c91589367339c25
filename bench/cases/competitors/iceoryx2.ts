import { join } from "node:path";
import { CellError } from "../../../lib/base/mod.ts";
import {
  buildIceoryx2,
  type Case,
  type CaseContext,
  compare,
  HelloService,
  interleave,
  LoadClient,
  runTool,
  skipsWithout,
  takeTurns,
} from "../../harness/mod.ts";
import { figure } from "../shm/shm_and_socket_setup.ts";
import { countBytes } from "../count_wire_bytes.ts";

const LATENCY_ROUNDS = { warmUps: 5, rounds: 21 };
const CALLS_PER_ROUND = 50_000;
const RATE_ROUNDS = { warmUps: 0, rounds: 7 };
/** Half of the default of `cell bench`. Each of our rounds is a new process, which has to compile its code. */
const RATE_ROUND_MS = 1_000;
const reference = "iceoryx2, Rust, untyped";

/** One caller over shared memory. iceoryx2 carries as many bytes as our call has on the wire. */
export const iceoryx2: Case = {
  name: "peers-iceoryx2",
  summary: "a typed call over shared memory beside a round trip of iceoryx2 (needs Linux and cargo)",
  needsBinary: true,
  async measure(context) {
    const { resources } = context;
    if (process.platform !== "linux") {
      context.progress("skipped: this case needs Linux");
      return [];
    }
    if (skipsWithout(context, "cargo")) return [];
    const program = await buildIceoryx2(context);
    const service = new HelloService(context);
    const folder = resources.temporaryDirectory();
    const { request, response } = await countBytes(service, await service.start(), join(folder, "tap.sock"));
    const theirs = new LoadClient(resources.start([program, folder, String(request), String(response)]));
    await theirs.program.answer();
    const ours = await service.startClient("cell_client.ts", "auto");

    const latencies = await takeTurns(LATENCY_ROUNDS, {
      ours: () => ours.latency(CALLS_PER_ROUND),
      reference: () => theirs.latency(CALLS_PER_ROUND),
    });
    ours.assertTransport("shm");
    await ours.program.stop();
    const rates = await interleave(
      RATE_ROUNDS,
      () => cellBench(context, service),
      () => theirs.callsPerSecond(1, RATE_ROUND_MS),
    );
    const micros = { unit: "us", reference };
    return [
      compare(figure(latencies, (one) => one.p50Micros), {
        ...micros,
        metric: "p50 of a call",
        target: { ratioMax: 1 },
      }),
      compare(figure(latencies, (one) => one.p99Micros), { ...micros, metric: "p99 of a call" }),
      compare(rates, { metric: "one caller of `cell bench`", unit: "calls/s", reference, target: { ratioMin: 1 } }),
    ];
  },
};

/** The calls a second that `cell bench` reports for one caller. */
async function cellBench({ binary }: CaseContext, { home }: HelloService): Promise<number> {
  const options = ["--concurrency", "1", "--duration", `${RATE_ROUND_MS}ms`, "--json"];
  const printed = await runTool([binary, "bench", "hello", "greet", "name=World", ...options], home, {
    CELL_HOME: home,
  });
  const [row]: { transport: string; errors: number; callsPerSecond: number }[] = JSON.parse(printed);
  if (row?.transport === "shm" && row.errors === 0) return row.callsPerSecond;
  throw new CellError("FAILED_PRECONDITION", `expected calls over shared memory without errors, found ${printed}`);
}
