import { expect } from "bun:test";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { textIfReadable } from "../../../../lib/host/sys/mod.ts";
import { until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

const FILES = {
  "cell.toml": '[cell]\ncommand = ["sh", "run.sh"]\n[cell.capsid]\n',
  "run.sh": "[ -e views/own ] || { printf own >views/own; printf + >>app.db; printf photo >uploads/a; }\n" +
    "while :; do cat views/page >seen; sleep 1; done",
  "views/page": "first",
  "views/gone": "",
  "uploads/.gitkeep": "",
  "app.db": "seed",
};

/** A program's data folder, whose links lead directly into its package. */
export const linkedFiles: StoredThing = {
  title: "a program finds its packed files and its data, in the next release and after a rollback too",
  async make(node) {
    for (const [name, text] of Object.entries(FILES)) node.write(`linked/${name}`, text);
    await node.ok(["deploy", "./linked"]);
    const at = (name: string): string => join(node.home, "data/linked", name);
    const expectRelease = async (page: string, views: string): Promise<void> => {
      rmSync(at("seen"), { force: true });
      await until(() => textIfReadable(at("seen")) === page, `the program reads the ${page} page`);
      await until(() => readdirSync(at("views")).sort().join() === views, `the names ${views}`);
      expect(["views/page", "views/own", "app.db", "uploads/a"].map((name) => readFileSync(at(name), "utf8")))
        .toEqual([page, "own", "seed+", "photo"]);
    };
    await expectRelease("first", "gone,own,page");

    return async () => {
      await expectRelease("first", "gone,own,page");
      node.write("linked/views/page", "second");
      rmSync(join(node.folder, "linked/views/gone"));
      await node.ok(["deploy", "./linked", "--observe", "0"]);
      await expectRelease("second", "own,page");
      await node.ok(["rollback", "linked"]);
      await expectRelease("first", "gone,own,page");
    };
  },
};
