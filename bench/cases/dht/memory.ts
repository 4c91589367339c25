import { CellError, SECOND } from "../../../lib/base/mod.ts";
import { AgentHome, type Case, compileBaseline, type Measurement, median } from "../../harness/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";

const MEGABYTE = 1_000_000;
const ADDED_MEGABYTES_MAX = 8;
const PAIRS = 3;
/** The runtime gives the garbage of a start back after some seconds. */
const REST_MS = 20 * SECOND;

/** The memory that the role adds to an agent that plays it in its own process. Linux only. */
export const dhtMemory: Case = {
  name: "dht-memory",
  summary: "private memory that an idle DHT role adds to the agent that it lives in",
  needsBinary: false,
  async measure(context) {
    if (process.platform !== "linux") return [];
    const small = { ...context, binary: compileBaseline("cell_with_low_memory.ts", context.resources) };
    const bare = [] as number[];
    const playing = [] as number[];
    for (let pair = 0; pair < PAIRS; pair++) {
      const one = await AgentHome.up(small);
      const other = await AgentHome.up(small);
      await other.cell("deploy", "dht", "--host", "127.0.0.1", "--port", "0");
      const [pid] = await other.pidsUp(1);
      if (pid !== await other.agentPid()) throw new CellError("INTERNAL", "the role has a process of its own");
      bare.push(await one.agentPid());
      playing.push(pid);
    }
    await Bun.sleep(REST_MS);
    const megabytes = (pids: number[]) => median(pids.map((pid) => readOwnCosts(pid).privateBytes / MEGABYTE));
    const referenceValue = megabytes(bare);
    return [
      {
        metric: "added to the agent by an idle role",
        unit: "MB",
        value: megabytes(playing) - referenceValue,
        reference: "the agent alone",
        referenceValue,
        target: { valueMax: ADDED_MEGABYTES_MAX },
      } satisfies Measurement,
    ];
  },
};
