import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { dirname, join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { ClusterNode } from "../../harness/mod.ts";
import { CLIENT_PROGRAMS, HELLO, PRINTED } from "../fixtures/client_programs.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

const why = whyNoReleasedBinary(NEWEST_RELEASE);

describe.skipIf(why !== undefined)(`a client that ${NEWEST_RELEASE} has generated (${why ?? "built"})`, () => {
  let node: ClusterNode;

  beforeAll(async () => {
    const command = [await releasedBinary(NEWEST_RELEASE)];
    node = new ClusterNode("newer");
    await node.up();
    await node.deploy("hello", HELLO);
    for (const { language, client } of CLIENT_PROGRAMS) {
      await node.ok(["generate", "hello.ts", "--output", join(language, client)], { command });
    }
  });
  afterAll(() => node?.[Symbol.asyncDispose]());

  for (const { language, tools, file, source, command } of CLIENT_PROGRAMS) {
    test.skipIf(lacksTools(...tools))(`in ${language} calls a service that this version runs`, async () => {
      const cwd = dirname(node.write(join(language, file), source));
      // Compilers find their toolchains and caches through the user's own environment.
      const env = { ...process.env as Record<string, string>, CELL_HOME: node.home };
      const { exit, stdout, stderr } = await node.cell(["-c", command], { command: ["sh"], cwd, env });
      expect({ exit, stdout }, stderr).toEqual({ exit: 0, stdout: PRINTED });
    });
  }
});
