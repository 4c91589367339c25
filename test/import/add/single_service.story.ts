/** `cell add` gives databases to a service that is deployed already. */
import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { ProcessTree } from "../../../lib/host/sys/mod.ts";
import { NodeMachine } from "../../agent/harness/mod.ts";
import { until } from "../../harness/mod.ts";
import { startRegistry } from "../../images/kit/mod.ts";
import { lacksImages, useStandIn } from "./images.ts";

const NOTES = `import { appendFileSync, readFileSync } from "node:fs";
export function note(text: string): string {
  appendFileSync("notes", text);
  return readFileSync("notes", "utf8");
}
export function variable(name: string): string {
  return process.env[name] ?? "";
}
export async function ask(): Promise<string> {
  const [{ version }] = await new Bun.SQL(process.env.DATABASE_URL!)\`SELECT version()\`;
  const [sync] = Object.values(await new Bun.RedisClient(process.env.REDIS_URL).send("CONFIG", ["GET", "appendfsync"]));
  return version + " " + sync;
}`;

test.skipIf(lacksImages())(
  "a single service keeps its name, files and secrets, and reaches its databases",
  async () => {
    await using registry = await startRegistry();
    await using machine = await NodeMachine.up();
    machine.write("notes/index.ts", NOTES);
    const cwd = join(machine.folder, "notes");
    await machine.ok(["deploy", ".", "--env", "COLOUR=green", "--env", "REDIS_URL=redis://old"], { cwd });
    await machine.ok(["secret", "set", "notes", "DATABASE_URL"], { stdin: "postgres://old" });
    await machine.call("notes", "note", "before");

    const { stderr } = await machine.ok(["add", "postgres", "--dry-run"], { cwd });
    expect(stderr).toContain("the secret DATABASE_URL of notes hides the new one");
    expect(existsSync(join(cwd, "cell.toml"))).toBe(false);
    await machine.ok(["add", "postgres"], { cwd });
    const { warnings } = JSON.parse((await machine.ok(["add", "Redis", "--json"], { cwd })).stdout);
    expect(warnings[0]).toContain("notes has its own REDIS_URL");
    for (const name of ["postgres", "redis"]) await useStandIn(registry, join(cwd, "cells", name, "cell.toml"));
    await machine.ok(["deploy", "."], { cwd });

    expect(await machine.call<string>("notes", "note", ", after")).toBe("before, after");
    expect(await machine.call<string>("notes", "variable", "DATABASE_URL")).toBe("postgres://old");
    expect(await machine.call<string>("notes", "variable", "COLOUR")).toBe("green");
    await machine.ok(["secret", "rm", "notes", "DATABASE_URL"]);
    expect(await machine.call<string>("notes", "ask")).toMatch(/^PostgreSQL 18\..* always$/);
    const withoutPassword = await machine.ok([
      "exec",
      "notes-redis",
      "--",
      "env",
      "-u",
      "REDISCLI_AUTH",
      "redis-cli",
      "ping",
    ]);
    expect(withoutPassword.stdout).toContain("NOAUTH");

    // The service is a kept one now, whose variables another request lists.
    await machine.ok(["deploy", "cells/notes", "--env", "SIZE=2"], { cwd });
    const again = JSON.parse((await machine.ok(["add", "postgres", "--json"], { cwd })).stdout);
    expect(again).toMatchObject({ files: [], warnings: [] });
  },
  5 * MINUTE,
);

test.skipIf(lacksImages())(
  "a database that hangs is reported, and the checks leave nothing in its log",
  async () => {
    await using registry = await startRegistry();
    await using machine = await NodeMachine.up();
    machine.write("notes/index.ts", NOTES);
    const cwd = join(machine.folder, "notes");
    for (const name of ["postgres", "redis"]) {
      await machine.ok(["add", name], { cwd });
      const path = join(cwd, "cells", name, "cell.toml");
      await useStandIn(registry, path);
      const pace = '[cell.health]\ninterval = "1s"\ntimeout = "10s"\nretries = 1';
      writeFileSync(path, readFileSync(path, "utf8").replace("[cell.health]", pace));
    }
    await machine.ok(["deploy", "."], { cwd });
    const health = async (): Promise<string> => (await machine.cell(["health", "--all", "--json"])).stdout;
    const workers = [...await machine.pids("notes-postgres"), ...await machine.pids("notes-redis")];
    const serverPids = (): number[] =>
      workers.flatMap((worker) => {
        const all = ProcessTree.below(worker).descendants().filter(({ name }) =>
          /^(?:postgres|redis-server)$/.test(name)
        );
        return all.filter(({ parent }) => !all.some(({ pid }) => pid === parent)).map(({ pid }) => pid);
      });
    const servers = serverPids();
    expect(servers).toHaveLength(2);

    for (const pid of servers) process.kill(pid, "SIGSTOP");
    try {
      for (const checker of ["pg_isready", "redis-cli"]) {
        await until(async () => (await health()).includes(`${checker} took more than`), checker, 2 * MINUTE);
      }
    } finally {
      for (const pid of servers) process.kill(pid, "SIGCONT");
    }
    await until(async () => !(await health()).includes("[cell.health]"), "the checks to pass", 2 * MINUTE);
    expect(serverPids()).toEqual(servers);
    expect((await machine.ok(["logs", "notes-postgres"])).stdout).not.toMatch(/FATAL: +(?:role|password|database)/);
  },
  8 * MINUTE,
);
