import { join } from "node:path";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import { type Case, type CaseContext, compare, type Measurement, takeTurns } from "../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const ROUND_MS = 400;
const OURS = [process.execPath, join(import.meta.dir, "../load/udp_sender_and_receiver.ts")];

/** The result of one round of a program. */
interface Count {
  readonly count: number;
  readonly cpuMicros: number;
}

/** Datagrams of 200 bytes on loopback, beside a C program with recvmmsg and sendmmsg. Linux only. */
export const udp: Case = {
  name: "udp",
  summary: "datagrams a second and CPU for each, received by the runtime's socket and io_uring and sent, beside C",
  needsBinary: false,
  async measure(context) {
    const { resources, progress } = context;
    const floor = compileC(context);
    if (floor === undefined) return [];
    const send = (command: string[], mode: string, port: number) =>
      resources.start([...command, mode, `${port}`, `${ROUND_MS}`]).answer() as Promise<Count>;
    const receiver = async (command: string[], kind?: string) => {
      const program = resources.start([...command, "receive"], { env: { CELL_UDP: kind ?? "" } });
      const listening = await program.answer() as { port: number; kind?: string };
      if (listening.kind !== kind) progress("io_uring is not allowed here: its rows show the runtime's socket");
      return async (): Promise<Count> => {
        await program.ask("begin");
        await send(floor, "send", listening.port);
        return await program.ask("end") as Count;
      };
    };
    progress("receiving");
    const runtime = await receiver(OURS, "runtime");
    const uring = await receiver(OURS, "uring");
    const c = await receiver(floor);
    const received = await takeTurns(ROUNDS, { runtime, uring, c });
    progress("sending");
    const { port } = await resources.start([...floor, "receive"]).answer() as { port: number };
    const sent = await takeTurns(ROUNDS, {
      single: () => send(OURS, "send", port),
      joined: () => send(OURS, "flood", port),
      c: () => send(floor, "send", port),
    });
    return [
      ...figures("received, runtime's socket", received.runtime, received.c, "C, recvmmsg"),
      ...figures("received, io_uring", received.uring, received.c, "C, recvmmsg"),
      ...figures("sent apart", sent.single, sent.c, "C, sendmmsg"),
      ...figures("sent joined", sent.joined, sent.c, "C, sendmmsg"),
    ];
  },
};

function figures(what: string, ours: readonly Count[], floor: readonly Count[], reference: string): Measurement[] {
  const of = (figure: (round: Count) => number) => ({ ours: ours.map(figure), reference: floor.map(figure) });
  return [
    compare(of(({ count }) => count * SECOND / ROUND_MS), { metric: what, unit: "1/s", reference }),
    compare(of(({ count, cpuMicros }) => cpuMicros / count), { metric: `${what}, CPU each`, unit: "us", reference }),
  ];
}

/** The command of the C program; undefined where it cannot be built. */
function compileC({ resources, progress }: CaseContext): string[] | undefined {
  const compiler = process.platform === "linux" ? Bun.which("cc") : null;
  if (compiler === null) return void progress("skipped: the floor needs Linux and a C compiler (cc)");
  const executable = join(resources.temporaryDirectory(), "udp");
  const { success, stderr } = Bun.spawnSync([
    compiler,
    "-std=gnu23",
    "-O2",
    "-o",
    executable,
    join(import.meta.dir, "../baselines/udp.c"),
  ]);
  if (!success) throw new CellError("INTERNAL", `compiling bench/baselines/udp.c failed:\n${stderr}`);
  return [executable];
}
