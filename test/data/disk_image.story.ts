import { expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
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

const NOTE = `import { readFileSync, writeFileSync } from "node:fs";
export function write(text: string): void { writeFileSync("note", text); }
export function read(): string { return readFileSync("note", "utf8"); }
`;

test.skipIf(process.platform !== "linux").each(["is up", "returns later"])(
  "a recent image of a follower destroys no write while the owner is down, if the other follower %s",
  async (event) => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
    const ann = cluster.node("ann");
    ann.write("notes/notes.ts", NOTE);
    ann.write("notes/cell.toml", "[cell.data]\n");
    await ann.ok(["deploy", "notes"]);
    const nodesInSync = async (): Promise<string[] | undefined> => {
      const members = await ann.json<MemberStatus[]>(["consensus", "members", "--json"]);
      const { copies } = await ann.json<OwnedDataStatus>(["data", "notes", "--json"]);
      const isReady = members.filter(({ role }) => role !== "learner").length === 3 &&
        copies.filter(({ state }) => state === "in sync").length === 2;
      return isReady ? copies.map(({ node }) => node) : undefined;
    };
    const names = await until(() => nodesInSync().catch(() => undefined), "three copies and voters", 2 * MINUTE);
    const [owner, restored, newer] = [cluster.node(names[0]!), cluster.node(names[1]!), cluster.node(names[2]!)];

    // The store cannot reveal an image in the 10 s after the owner has recorded the progress.
    const ticket = (): unknown => JSON.parse(readFileSync(join(owner.home, "copies/notes/state.json"), "utf8")).ticket;
    const recorded = ticket();
    await until(
      async () => {
        await owner.ok(["call", "notes", "write", `earlier ${Date.now()}`]);
        return ticket() !== recorded;
      },
      "new progress",
      MINUTE,
    );
    const image = join(restored.folder, "image.tar");
    const folders = ["data/notes", "copies/notes"];
    await Bun.$`tar -cf ${image} ${folders}`.cwd(restored.home);
    await owner.ok(["call", "notes", "write", "later"]);
    await Promise.all([owner, restored, ...event === "is up" ? [] : [newer]].map((node) => node.kill()));
    await Bun.$`rm -r ${folders} && tar -xf ${image}`.cwd(restored.home);

    await Promise.all([restored, ...event === "is up" ? [] : [owner]].map((node) => node.up()));
    const note = await until(() => restored.call<string>("notes", "read").catch(() => undefined), "a note", 2 * MINUTE);
    if (event === "is up") return expect(note).toBe("later");
    expect(note).toStartWith("earlier");
    await newer.up();
    const copy = join(newer.home, "copies/notes");
    const isReported = async (): Promise<boolean> => (await restored.cell(["health", "--all"])).stderr.includes(copy);
    await until(isReported, "the finding", 2 * MINUTE);
    const kept = readdirSync(copy).filter((name) => name.startsWith("diverged-"));
    expect(kept.map((name) => readFileSync(join(copy, name, "note"), "utf8"))).toEqual(["later"]);
  },
  6 * MINUTE,
);
