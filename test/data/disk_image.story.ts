import { expect, test } from "bun:test";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";

test.skipIf(process.platform !== "linux")(
  "a follower takes over from an owner that returns with older files",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    const ann = cluster.node("ann");
    const untilPrinted = async (words: string[], expected: RegExp): Promise<void> => {
      let printed = "";
      await until(
        async () => {
          const { exit, stdout, stderr } = await ann.cell(words);
          printed = stdout + stderr;
          return exit === 0 && expected.test(stdout);
        },
        () => `${expected} in: ${printed}`,
        2 * MINUTE,
      );
    };
    cpSync(join(import.meta.dir, "../../examples/orders"), join(ann.folder, "orders"), { recursive: true });
    // The first release puts the data on ann, where the store's only member runs too.
    for (const config of ["", "[cell.data]\ncopies = 2"]) {
      writeFileSync(join(ann.folder, "orders/cell.toml"), config);
      await ann.ok(["deploy", "orders", "--observe", "0"]);
    }
    await untilPrinted(["data", "orders"], /ann +owner.*\nbob +in sync/);
    await ann.ok(["call", "orders", "place", "earlier"]);

    const image = join(ann.folder, "image.tar");
    const folders = ["data/orders", "copies/orders"];
    await ann.ok(["down"]);
    await Bun.$`tar -cf ${image} ${folders}`.cwd(ann.home);
    await ann.up();
    await untilPrinted(["call", "orders", "list"], /earlier/);
    await untilPrinted(["data", "orders"], /ann +owner.*\nbob +in sync/);
    await ann.ok(["call", "orders", "place", "later"]);

    await ann.ok(["down"]);
    await Bun.$`rm -r ${folders} && tar -xf ${image}`.cwd(ann.home);
    await ann.up();
    await untilPrinted(["call", "orders", "list"], /earlier/);
    expect(await ann.call<string>("orders", "list")).toContain("later");
    expect(await Bun.file(join(ann.home, "logs/nucleus.log")).text()).toContain("disk has gone back");
    await untilPrinted(["data", "orders"], /bob +owner.*\nann +in sync/);
    await untilPrinted(["health", "--all"], /./);
  },
  6 * MINUTE,
);
