import { expect, test } from "bun:test";
import { chmodSync } from "node:fs";
import { dirname } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { ClusterNode } from "../harness/mod.ts";

test.skipIf(process.platform !== "linux")(
  "a join warns if a database server's files may fail over to another C library",
  async () => {
    await using ann = new ClusterNode("ann");
    await using bob = new ClusterNode("bob");
    await ann.up();
    for (const [name, data] of Object.entries({ db: "open_files = true", notes: "" })) {
      ann.write(`${name}/cell.toml`, `[cell]\ncommand = ["sleep", "1000000"]\n[cell.data]\n${data}`);
      await ann.ok(["deploy", name, "--observe", "0"]);
    }
    const getconf = bob.write("bin/getconf", "#!/bin/sh\necho glibc 2.17\n");
    chmodSync(getconf, 0o755);
    const env = { PATH: `${dirname(getconf)}:${process.env["PATH"]}` };
    const { stderr } = await bob.ok(["join", await ann.token()], { env });
    expect(stderr).toMatch(/db: its files can fail over between different machines \(.*glibc 2\.17 on bob/);
    expect(stderr).not.toContain("notes: its files");
  },
  3 * MINUTE,
);
