import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { dirname, join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { ClusterNode } from "../../harness/mod.ts";
import { FIRST, GROWN, OLDER_CALLERS, SWAPPED } from "./services/older_callers.ts";
import { UPGRADED_PROGRAMS } from "./upgraded_programs.ts";

setDefaultTimeout(5 * MINUTE);

const KNOWN = { name: "grace", means: [{ kind: "card", last: "42" }] };
const WHOLE = {
  name: "grace",
  since: "1970-01-01T00:00:00.005Z",
  big: "1099511627776n",
  means: [{ kind: "card", last: "42", pin: "7x7" }],
};

let node: ClusterNode;

beforeAll(async () => {
  node = new ClusterNode("only");
  await node.up();
  await node.deploy("users", GROWN);
  await node.deploy("mail", GROWN);
  await node.deploy("bank", SWAPPED);
});
afterAll(() => node?.[Symbol.asyncDispose]());

async function savedBy(service: string): Promise<unknown> {
  return JSON.parse(JSON.parse((await node.ok(["call", service, "report"])).stdout));
}

for (const { language, tools, file, command } of UPGRADED_PROGRAMS) {
  test.skipIf(lacksTools(...tools))(
    `an older caller in ${language} erases no field, and swaps no arguments`,
    async () => {
      const { client, source } = OLDER_CALLERS[language]!;
      await node.ok(["generate", node.write("first/users.ts", FIRST), "--output", join(language, client)]);
      const cwd = dirname(node.write(join(language, file), source));
      // Compilers find their toolchains and caches through the user's own environment.
      const env = { ...process.env as Record<string, string>, CELL_HOME: node.home };
      const { exit, stdout, stderr } = await node.cell(["-c", command], { command: ["sh"], cwd, env });
      const saved = { users: await savedBy("users"), mail: await savedBy("mail") };
      expect(exit, stderr).toBe(0);
      expect(saved).toEqual({ users: [WHOLE, { ...WHOLE, name: "ada" }], mail: [KNOWN] });
      expect(stdout).toMatch(/grace[^]*^FAILED_PRECONDITION$/m);
      expect(stdout).not.toContain("7x7");
    },
  );
}

test("a deploy that swaps two parameters is refused, on one node and in the cluster", async () => {
  for (const options of [[], ["--keep", "1"]]) {
    await node.ok(["deploy", node.write("till.ts", FIRST), ...options]);
    const { exit, stderr } = await node.cell(["deploy", node.write("till.ts", SWAPPED), ...options]);
    expect(exit).not.toBe(0);
    expect(stderr).toContain("callers send payer as argument 1");
    expect(stderr).toContain("Keep the order");
  }
});
