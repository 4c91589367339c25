import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, MIB, SECOND } from "../../lib/base/mod.ts";
import { SETTLED_AGE_MS } from "../../lib/package/mod.ts";
import { type Case, condaProgram, type Measurement } from "../harness/mod.ts";
import { KeptCluster } from "./fleet/cluster_fixture.ts";
import { readOwnCosts } from "./read_process_costs.ts";

const PEAK_MEMORY = join(import.meta.dir, "../../test/project/packages/peak_memory.ts");
const FILES = 20_000;
const FILE_BYTES = 10_000;
const FILES_PER_FOLDER = 50;
const DISK_MB_MAX = 10;
/** A quarter of the least that an agent of Cell 0.2.0 needed. */
const AGENT_SECONDS_MAX = 13 / 4;
const COMMAND_MIB_MAX = 200;

/** The costs of one changed line in a large program. */
export const deployLarge: Case = {
  name: "deploy-large",
  summary: "one changed line in a package of 200 MB and 20,000 files on two nodes, beside rsync --link-dest",
  needsBinary: true,
  async measure(context) {
    const { resources, binary } = context;
    const rsync = Bun.which("rsync") ?? await condaProgram("rsync");
    const source = join(resources.temporaryDirectory(), "large");
    const copies = resources.temporaryDirectory();
    writeProgram(source);
    // A build does not remember files that were written a moment ago, and a project's libraries are older than that.
    const [cluster] = await Promise.all([KeptCluster.start(context, 2), Bun.sleep(SETTLED_AGE_MS)]);
    const homes = [...cluster.homes.values()];
    const pids = await Promise.all(homes.map((home) => home.agentPid()));
    const deploy = (): Run => run([binary, "deploy", source, "--keep", "2"], { CELL_HOME: cluster.first.home });
    const agentSeconds = (): number[] => pids.map((pid) => readOwnCosts(pid).cpuMs / SECOND);

    context.progress("the first release");
    deploy();
    run([rsync, "-a", `${source}/`, join(copies, "1")]);
    const before = { disks: homes.map(({ home }) => diskMb(home)), copies: diskMb(copies), seconds: agentSeconds() };
    context.progress("one changed line");
    writeFileSync(join(source, "main.sh"), "exec sleep 200000\n");
    const command = deploy();
    const seconds = agentSeconds();
    const peer = run([rsync, "-a", "--checksum", "--link-dest=../1", `${source}/`, join(copies, "2")]);
    const peerMb = diskMb(copies) - before.copies;
    return [
      ...["building node", "fetching node"].flatMap((node, at) => [
        row(`more disk, ${node}`, "MB", diskMb(homes[at]!.home) - before.disks[at]!, peerMb, DISK_MB_MAX),
        row(`agent's CPU time, ${node}`, "s", seconds[at]! - before.seconds[at]!, peer.cpuSeconds, AGENT_SECONDS_MAX),
      ]),
      row("command's memory", "MiB", command.peakMib, peer.peakMib, COMMAND_MIB_MAX),
      { ...row("command's CPU time", "s", command.cpuSeconds, peer.cpuSeconds), target: { ratioMax: 0.5 } },
    ];
  },
};

interface Run {
  readonly cpuSeconds: number;
  readonly peakMib: number;
}

/** Runs a command from a small process, because Linux counts a parent's memory as its child's. */
function run(command: string[], env: Record<string, string> = {}): Run {
  const { success, stdout, stderr, resourceUsage } = Bun.spawnSync([process.execPath, PEAK_MEMORY, ...command], {
    env: { ...process.env, ...env },
  });
  if (!success) throw new CellError("INTERNAL", `${command.join(" ")} failed: ${stderr}`);
  return { cpuSeconds: Number(resourceUsage.cpuTime.total) / 1e6, peakMib: Number(stdout.toString()) / MIB };
}

function row(metric: string, unit: string, value: number, referenceValue: number, valueMax?: number): Measurement {
  const reference = "rsync --checksum --link-dest";
  return { metric, unit, value, reference, referenceValue, ...valueMax !== undefined && { target: { valueMax } } };
}

function diskMb(folder: string): number {
  return parseInt(Bun.spawnSync(["du", "-s", "--block-size=1", folder]).stdout.toString()) / 1e6;
}

function writeProgram(source: string): void {
  for (let index = 0; index < FILES; index++) {
    const folder = join(source, "node_modules", `library-${Math.floor(index / FILES_PER_FOLDER)}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `module-${index}.js`), randomBytes(FILE_BYTES));
  }
  writeFileSync(join(source, "cell.toml"), '[cell]\ncommand = ["sh", "main.sh"]\n');
  writeFileSync(join(source, "main.sh"), "exec sleep 100000\n");
}
