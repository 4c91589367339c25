import { expect, test } from "bun:test";
import { join } from "node:path";
import { ClusterNode } from "../../harness/mod.ts";
import { CLIENT_PROGRAMS, HELLO } from "../previous/client_programs.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../previous/released_binary.ts";

test.skipIf(whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `the clients that ${NEWEST_RELEASE} has generated pass \`cell generate --check\``,
  async () => {
    await using node = new ClusterNode("newer");
    const source = node.write("hello.ts", HELLO);
    for (const { language, client } of CLIENT_PROGRAMS) {
      const generate = ["generate", source, "--output", join(language, client)];
      await node.ok(generate, { command: [await releasedBinary(NEWEST_RELEASE)] });
      expect(await node.cell([...generate, "--check"]), language).toMatchObject({ exit: 0 });
    }
  },
  BUILD_MS_MAX,
);
