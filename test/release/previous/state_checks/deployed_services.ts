import { expect } from "bun:test";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

const NOTES = `
import { Database } from "bun:sqlite";
import { readFileSync, writeFileSync } from "node:fs";
const database = new Database("notes.db");
database.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (text TEXT)");
export function add(text: string): void {
  database.run("INSERT INTO notes VALUES (?)", [text]);
  writeFileSync("last.txt", text);
}
export function read(): { owner: string; city: string; rows: string[]; last: string } {
  const rows = database.query("SELECT text FROM notes").values().map(([text]) => String(text));
  return { owner: process.env["OWNER"]!, city: process.env["CITY"]!, rows, last: readFileSync("last.txt", "utf8") };
}
`;
const READ = { owner: "Ada = 1 ü", city: "Bern", rows: ["one", "two"], last: "two" };

/** A released agent calls a service degraded for some seconds after a pause of the machine. */
function statusOf(node: ClusterNode): Promise<unknown> {
  return until(async () => {
    const { services } = await node.status();
    return services.find(({ name, state }) => name === "notes" && state !== "degraded");
  }, "notes not to be degraded");
}

/** `state.db`, `packages/` and `data/`. */
export const deployedServices: StoredThing = {
  title: "a deployed service has its release, its variables and its data files",
  async make(node) {
    node.write("notes/cell.toml", '[cell.env]\nCITY = "Bern"\n');
    node.write("notes/index.ts", NOTES);
    await node.ok(["deploy", "./notes", "--env", `OWNER=${READ.owner}`, "--max", "3", "--idle", "2h"]);
    for (const text of READ.rows) await node.call("notes", "add", text);
    const before = await statusOf(node);
    expect(before).toMatchObject({ up: 1, maxReplicas: 3 });

    return async () => {
      expect(await statusOf(node)).toEqual(before);
      expect(await node.call<object>("notes", "read")).toEqual(READ);
      // The next release names no variables, so it inherits them.
      await node.deploy("notes", `${NOTES}export const more = (): string => "more";`, ["--observe", "0"]);
      expect(await statusOf(node)).toMatchObject({ releases: [{ number: 2 }] });
      expect(await node.call<object>("notes", "read")).toEqual(READ);
    };
  },
};
