/** Follows the manual through a major upgrade of PostgreSQL, and back. Its commands and its setting come from the page. */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { NodeMachine } from "../../agent/harness/mod.ts";
import { startRegistry } from "../../images/kit/mod.ts";
import { lacksImages, useStandIn } from "./images.ts";

const PAGE = readFileSync(join(import.meta.dir, "../../../docs/services/databases.md"), "utf8");
const SECTION = PAGE.slice(PAGE.indexOf("## A major upgrade of PostgreSQL"));
const SHOP = `export async function query(text: string): Promise<string> {
  await using sql = new Bun.SQL(process.env.DATABASE_URL!);
  return String((await sql.unsafe(text).values())[0]);
}`;
const STATE = "SELECT current_setting('server_version_num')::int / 10000, count(*), max(id) FROM orders";

test.skipIf(lacksImages())("the rows go from PostgreSQL 15 to 18, and a rollback finds those of 15", async () => {
  await using registry = await startRegistry();
  await using machine = await NodeMachine.up();
  machine.write("shop/index.ts", SHOP);
  const cwd = join(machine.folder, "shop");
  const file = join(cwd, "cells/postgres/cell.toml");
  const query = (text: string): Promise<string> => machine.call("shop", "query", text);
  const follow = async (block: string): Promise<void> => {
    for (const line of block.trim().split(/\n */)) {
      const [command, redirection, name] = line.split(/ ([<>]) /);
      const stdin = redirection === "<" ? readFileSync(join(cwd, name!), "utf8") : "";
      const { stdout, stderr } = await machine.ok(command!.split(" ").slice(1), { cwd, stdin });
      if (redirection === ">") writeFileSync(join(cwd, name!), stdout);
      expect(stderr).not.toMatch(/ERROR:(?!.*already exists)/);
    }
  };
  const [dump, load, back] = SECTION.match(/(?:^ +cell .*\n)+/gm)!;
  await machine.ok(["add", "postgres"], { cwd });
  const written = readFileSync(file, "utf8");
  writeFileSync(file, written.replace("postgres:18", "postgres:15"));
  await useStandIn(registry, file);
  await machine.ok(["deploy", "."], { cwd });
  await query("CREATE TABLE orders (id serial PRIMARY KEY, item text)");
  await query("INSERT INTO orders (item) SELECT md5(n::text) || 'ä' FROM generate_series(1, 50000) n");

  await follow(dump);
  writeFileSync(file, written.replace("[cell.env]\n", `$&${/PGDATA = .*\n/.exec(SECTION)![0]}`));
  await useStandIn(registry, file);
  await follow(load!);
  await query("INSERT INTO orders (item) VALUES ('new')");
  expect(await query(STATE)).toBe("18,50001,50001");

  await follow(back!);
  expect(await query(STATE)).toBe("15,50000,50000");
}, 6 * MINUTE);
