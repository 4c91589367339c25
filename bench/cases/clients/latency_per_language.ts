import { join } from "node:path";
import {
  type Case,
  type CaseContext,
  compare,
  grpcCommand,
  HelloService,
  installPeers,
  interleave,
  onOneCore,
  type Program,
} from "../../harness/mod.ts";
import { countBytes } from "../count_wire_bytes.ts";
import { PROGRAMS } from "./build_load_programs.ts";
import { Toolchain } from "./toolchain.ts";

/** The servers and the JVM need some ten thousand calls until their code is compiled. */
const ROUNDS = { warmUps: 20, rounds: 15 };
const CALLS = { fast: 5_000, grpc: 1_000 };

/** One call after the other, every pair of processes on one core. */
export const LANGUAGE_CASES: readonly Case[] = Object.entries(PROGRAMS).map(([language, { reference, build }]) => ({
  name: `clients-${language}`,
  summary: `calls of a generated client in ${language}, one at a time, beside ${reference} (needs the toolchain)`,
  needsBinary: true,
  async measure(context) {
    const { resources } = context;
    const programs = await build(new Toolchain(context, language));
    const service = new HelloService(context, onOneCore);
    const server = await service.start();
    const isEcho = language === "c";
    const target = isEcho ? await startEchoServer(context, service, server) : await startGrpcServer(context);
    const ours = resources.start(onOneCore(programs.ours, "client"), { env: { CELL_HOME: service.home } });
    const theirs = resources.start(onOneCore([...programs.reference, ...target], "client"));
    const comparison = await interleave(
      ROUNDS,
      () => callsPerSecond(ours, CALLS.fast),
      () => callsPerSecond(theirs, isEcho ? CALLS.fast : CALLS.grpc),
    );
    return [compare(comparison, {
      metric: "calls, one after the other",
      unit: "calls/s",
      reference,
      target: { ratioMin: isEcho ? 0.5 : 5 },
    })];
  },
}));

async function callsPerSecond(program: Program, calls: number): Promise<number> {
  const started = performance.now();
  await program.ask(calls);
  return calls * 1_000 / (performance.now() - started);
}

/** Gives the arguments of its client. */
async function startGrpcServer({ resources, progress }: CaseContext): Promise<string[]> {
  await installPeers(progress);
  const socket = join(resources.temporaryDirectory(), "grpc.sock");
  await resources.start(onOneCore(grpcCommand("server", socket), "server")).answer();
  return [socket];
}

/** The raw Bun echo of `unix-latency`. Gives the arguments of its client. */
async function startEchoServer({ resources }: CaseContext, service: HelloService, server: Program): Promise<string[]> {
  const folder = resources.temporaryDirectory();
  const { request, response } = await countBytes(service, server, join(folder, "tap.sock"));
  const args = [join(folder, "echo.sock"), String(request), String(response)];
  const source = join(import.meta.dir, "../../baselines/echo_server.ts");
  await resources.start(onOneCore([process.execPath, source, ...args], "server")).answer();
  return args;
}
