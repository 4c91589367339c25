/** Clients of every language follow the stage of their process, and a sandboxed service answers none that it cannot place. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { dirname, join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { stageVariables } from "../../lib/host/home/mod.ts";
import type { InstanceSandbox } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { UPGRADED_PROGRAMS } from "../project/clients/upgraded_programs.ts";
import { HELLO, PRINTED } from "../release/fixtures/client_programs.ts";

setDefaultTimeout(4 * MINUTE);

const FRONT = `import { connect } from "cell";
export const ask = async (): Promise<string> => JSON.stringify(await (await connect("hello")).call("greet", [{ name: "Ada" }]));`;

let node: ClusterNode;

beforeAll(async () => {
  node = new ClusterNode("ann");
  await node.up();
  node.write("hello/index.ts", HELLO);
  await node.ok(["deploy", "./hello", "--stage", "pr-17"]);
  node.write("hello/index.ts", HELLO.replace("Hello", "Welcome"));
  node.write("hello/cell.toml", "[cell.capsid]\n");
  await node.ok(["deploy", "./hello"]);
  const prefixed = node.write("blog-hello.ts", HELLO.replace("Hello", "Howdy"));
  await node.ok(["deploy", prefixed, "--stage", "pr-17"]);
});
afterAll(() => node[Symbol.asyncDispose]());

for (const { language, tools, client, file, source, command } of UPGRADED_PROGRAMS) {
  test.skipIf(lacksTools(...tools))(
    `a client in ${language} calls its stage, unless the service is shared, and adds a prefix`,
    async () => {
      await node.ok(["generate", "hello", "--output", join(language, client)]);
      const cwd = dirname(node.write(join(language, file), source));
      const stage = stageVariables({ name: "pr-17", shared: ["hello-again"] });
      const env = { ...process.env as Record<string, string>, CELL_HOME: node.home, ...stage };
      const again = ["CELL_STAGE_SHARED=dht,hello", "CELL_APP=blog CELL_APP_SERVICES=api,hello"]
        .map((variables) => `${variables} ${command.split(" && ").at(-1)}`);
      const { stdout, stderr } = await node.cell(["-c", [command, ...again].join(" && ")], {
        command: ["sh"],
        cwd,
        env,
      });
      expect(stdout, stderr).toBe(PRINTED + PRINTED.replace("Hello", "Welcome") + PRINTED.replace("Hello", "Howdy"));
    },
  );
}

test("without the agent, a service with pids of its own answers only callers that name their service", async () => {
  const sandboxes = await node.ask<InstanceSandbox[]>("sandboxes");
  const hasOwnPids = sandboxes.find(({ instance }) => instance.startsWith("hello@"))!.level === "bubblewrap";
  // A command could not call front in a sandbox either.
  node.write("bare/cell.toml", '[cell.capsid]\nsandbox = "off"\n');
  await node.deploy("bare/front", FRONT);
  await node.killAgent();
  expect(await node.call<string>("front", "ask")).toContain("Welcome");
  const { stdout, stderr } = await node.cell(["call", "hello", "greet", "name=Ada"]);
  expect(stdout + stderr).toContain(hasOwnPids ? "whether a stage calls" : "Welcome");
  await node.up();
  await node.call("hello", "greet", "name=Ada");
});
