/** Prints the times that `cell dev` reports for saves in each service of examples/shop, while the live feed is open. */
import { appendFileSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../lib/base/mod.ts";
import { Laptop } from "../test/shop/laptop.ts";
import { copyShop } from "../test/shop/shop_copy.ts";

const ROUNDS = 5;
/** The process of the round before has ended by then. */
const REST_MS = SECOND / 2;
const FILES = ["orders/products.ts", "billing/index.ts", "pdf/app.py", "web/server.ts"];

await using laptop = new Laptop({ CELL_HOME: ".cell/dev" });
copyShop(laptop);
const cwd = laptop.project;
copyFileSync(join(cwd, ".env.example"), join(cwd, ".env"));
const dev = laptop.start(["dev"], { cwd });
try {
  await dev.until(() => dev.stderr.includes("4 services up"), "the shop");
  for (const file of FILES) {
    const ready = new RegExp(`(?<=^${file.split("/")[0]} +\\| ready in )\\d+`, "gm");
    const times = (): string[] => dev.stderr.match(ready) ?? [];
    const first = times().length;
    for (let round = 0; round < ROUNDS; round++) {
      const feed = laptop.start(["call", "orders", "sales"], { cwd, env: { CELL_HOME: join(cwd, ".cell/dev") } });
      await feed.until(() => feed.stdout !== "", "the live feed");
      appendFileSync(join(cwd, file), `${file.endsWith(".py") ? "print" : "console.log"}(${round});\n`);
      await dev.until(() => times().length > first + round, `the release of ${file}`);
      await feed.kill();
      await Bun.sleep(REST_MS);
    }
    console.log(`${file}: ${times().slice(first).join(", ")} ms`);
  }
} finally {
  process.kill(dev.pid, "SIGINT");
  await dev.exited();
}
