import { CellError } from "../../lib/base/mod.ts";
import {
  AgentHome,
  type Case,
  compare,
  compileBaseline,
  freePort,
  HelloService,
  skipsWithout,
  takeTurns,
} from "../harness/mod.ts";

const ROUNDS = { warmUps: 5, rounds: 60 };

/** From spawn to exit, with the answer read from a pipe. Every server runs already. */
export const commandLine: Case = {
  name: "command-line",
  summary: "`cell call` from spawn to exit, beside curl to a hono server (needs curl)",
  needsBinary: true,
  async measure(context) {
    const { resources, binary } = context;
    if (skipsWithout(context, "curl")) return [];
    const service = new HelloService(context);
    await service.start();
    const agent = await AgentHome.up(context);
    await agent.cell("deploy", agent.writeHello("hello"));
    const port = freePort();
    await resources.start([compileBaseline("hono_echo.ts", resources), String(port)]).answer();
    const empty = compileBaseline("empty_program.ts", resources);

    const call = [binary, "call", "hello", "greet", "name=World"];
    const request = ["--header", "Content-Type: application/json", "--data", '{"name":"World"}'];
    const curl = ["curl", "--silent", "--noproxy", "*", ...request, `http://127.0.0.1:${port}/hello/greet`];
    const samples = await takeTurns(ROUNDS, {
      run: () => answerMs(call, '{"greeting":"Hello, World!"}\n', service.home),
      deployed: () => answerMs(call, '{"greeting":"Hello, World!"}\n', agent.home),
      curl: () => answerMs(curl, '{"name":"World"}'),
      empty: () => answerMs([empty], ""),
    });
    const run = { metric: "spawn to exit, a service of `cell run`", unit: "ms" };
    const besideCurl = { reference: "curl to a hono server", target: { ratioMax: 2 } };
    return [
      compare({ ours: samples.run, reference: samples.curl }, { ...run, ...besideCurl }),
      compare({ ours: samples.deployed, reference: samples.curl }, {
        metric: "spawn to exit, a deployed service",
        unit: "ms",
        ...besideCurl,
      }),
      compare({ ours: samples.run, reference: samples.empty }, { ...run, reference: "empty compiled Bun program" }),
    ];
  },
};

function answerMs(command: string[], expected: string, home?: string): number {
  const env = { ...process.env, CELL_HOME: home };
  const started = performance.now();
  const { success, stdout, stderr } = Bun.spawnSync(command, { env, stdout: "pipe", stderr: "pipe" });
  const elapsed = performance.now() - started;
  if (success && stdout.toString() === expected) return elapsed;
  throw new CellError("INTERNAL", `expected ${command.join(" ")} to print ${expected}, found:\n${stdout}${stderr}`);
}
