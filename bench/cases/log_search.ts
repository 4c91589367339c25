import { renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, DAY, MINUTE, MS, pollWithin } from "../../lib/base/mod.ts";
import { AgentHome, type Case, compare, skipsWithout, takeTurns } from "../harness/mod.ts";
import { readOwnCosts } from "./read_process_costs.ts";

const LOG_BYTES = 1e9;
const BURST_BYTES = 40e6;
const ROUNDS = { warmUps: 1, rounds: 5 };
const TEXT = "order 17 failed";
const PEER = "zstdcat | grep";

interface Sample {
  readonly realMs: number;
  readonly cpuMs: number;
  readonly lines: number;
}

/** `cell logs --grep` in an archive that an agent has written, beside `zstdcat | grep` on the same files. */
export const logSearch: Case = {
  name: "log-search",
  summary: "`cell logs --grep` in 1 GB of lines, beside `zstdcat | grep`",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "zstdcat")) return [];
    const node = await AgentHome.up(context);
    const agentPid = await node.agentPid();
    context.progress("writing 1 GB of lines");
    await fillArchive(join(node.home, "logs"));
    const run = (command: string[]): Promise<Sample> => timed(command, node.home, agentPid);
    const search = JSON.stringify({ logs: ["shop"], limit: 100_000, grep: TEXT });
    const samples = await takeTurns(ROUNDS, {
      command: () => run([context.binary, "logs", "shop", "--since", "14d", "--grep", TEXT]),
      // This is what a command of another node asks for.
      agent: () => run([context.binary, "call", "nucleus", "searchLogs", search]),
      peer: () => run(["sh", "-c", `zstdcat logs/archive/shop@1/*.zst | grep -F "${TEXT}"`]),
    });
    const counts = new Set(Object.values(samples).flat().map(({ lines }) => lines));
    if (counts.size > 1) throw new CellError("INTERNAL", `the sides have found ${[...counts].join(" and ")} lines`);
    return (["command", "agent"] as const).flatMap((side) =>
      ([["realMs", "time"], ["cpuMs", "processor time"]] as const).map(([key, title]) =>
        compare({ ours: samples[side].map((one) => one[key]), reference: samples.peer.map((one) => one[key]) }, {
          metric: `in the ${side}, ${title}`,
          unit: "ms",
          reference: PEER,
          target: { ratioMax: 2 },
        })
      )
    );
  },
};

/** Hands the agent one rotated file after the other, as a worker does. The lines are those of a web shop over a week. */
async function fillArchive(folder: string): Promise<void> {
  const old = join(folder, "shop@1.log.1");
  const startMs = Date.now() - 7 * DAY;
  const paths = ["/", "/cart", "/api/orders", "/api/products", "/checkout", "/assets/app.js", "/login"];
  writeFileSync(join(folder, "shop@1.log"), "");
  for (let [bytes, number] = [0, 0]; bytes < LOG_BYTES;) {
    const lines: string[] = [];
    for (const end = bytes + BURST_BYTES; bytes < end; number++) {
      const hash = Bun.hash.crc32(String(number));
      const text = number % 10_000 === 0
        ? `${TEXT}: card declined`
        : `GET ${paths[hash % paths.length]} 200 ${hash % 300}ms user=${hash % 50_000} order ${hash % 99_991} paid`;
      const time = new Date(startMs + Math.floor(7 * DAY * bytes / LOG_BYTES)).toISOString();
      const line = `${time} o ${text}\trequest=${Bun.hash(String(number >> 2)).toString(16).padStart(16, "0")}\n`;
      bytes += line.length;
      lines.push(line);
    }
    writeFileSync(`${old}.new`, lines.join(""));
    renameSync(`${old}.new`, old);
    const modifiedMs = await pollWithin(MINUTE, () => statSync(old).mtimeMs, (ms) => ms === 0, { intervalMs: 50 * MS });
    if (modifiedMs !== 0) throw new CellError("DEADLINE_EXCEEDED", "the agent has not archived the log");
  }
}

/** Runs a command. Its processor time includes that of its children, and what the agent has used meanwhile. */
async function timed(command: string[], home: string, agentPid: number): Promise<Sample> {
  const agentMs = readOwnCosts(agentPid).cpuMs;
  const startedMs = performance.now();
  const child = Bun.spawn(command, { cwd: home, env: { ...process.env, CELL_HOME: home }, stderr: "pipe" });
  const [stdout, stderr, exit] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  const realMs = performance.now() - startedMs;
  if (exit !== 0) throw new CellError("INTERNAL", `${command.join(" ")} failed:\n${stderr}`);
  const cpuMs = Number(child.resourceUsage()!.cpuTime.total) / 1000 + readOwnCosts(agentPid).cpuMs - agentMs;
  return { realMs, cpuMs, lines: stdout.split(TEXT).length - 1 };
}
