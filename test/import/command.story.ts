import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode, CommandMachine } from "../harness/mod.ts";

test("a dry run prints the settings that an import writes, and no import replaces an edit", async () => {
  await using machine = new CommandMachine();
  machine.write("shop/public/index.php", "");
  const file = join(machine.folder, "shop/cell.toml");
  const preview = await machine.cell(["import", "shop", "--dry-run"]);
  expect(preview.stderr).toContain('hosts = ["example.com"]');
  expect(existsSync(file)).toBe(false);

  const { stdout } = await machine.cell(["import", "shop", "--json"]);
  const text = readFileSync(file, "utf8");
  expect(JSON.parse(stdout)).toMatchObject({ kind: "php", files: [{ path: "cell.toml", text, state: "new" }] });
  expect(preview.stdout).toContain(text);

  machine.write("shop/cell.toml", "# mine\n");
  expect(await machine.cell(["import", "shop"])).toMatchObject({ exit: 1, stderr: expect.stringContaining("exist") });
  expect(readFileSync(file, "utf8")).toBe("# mine\n");
});

test("a failed deploy names the import, after which the project runs", async () => {
  await using node = new ClusterNode("node");
  await node.up();
  node.write("shop/Procfile", "jobs: sleep 600\nrelease: echo $WORD >state\n");
  node.write("shop/.env", "WORD=migrated\n");
  expect((await node.cell(["deploy", "shop"])).stderr).toMatch(/ignores Procfile[^]*error: [^]*cell import shop\n$/);
  const cwd = join(node.folder, "shop");
  const { stderr } = await node.ok(["import"], { cwd });
  await node.ok(/cell (secret set .*)/.exec(stderr)![1]!.split(" "), { cwd });
  await node.ok(["deploy", "shop"]);
  expect((await node.ok(["exec", "jobs", "--", "cat", "state"])).stdout).toBe("migrated\n");
});

test("a program that takes its port from a variable of its own gets {port} there", async () => {
  await using node = new ClusterNode("node");
  await node.up();
  node.write(
    "shop/a.cjs",
    'const [host, port] = process.env.LISTEN.split(":");\nrequire("http").createServer((_, r) => r.end()).listen(port, host);',
  );
  node.write(
    "shop/cell.toml",
    '[cell]\ncommand = ["node", "a.cjs"]\nbefore_release = ["printenv", "LISTEN"]\n' +
      '[cell.env]\nLISTEN = "{host}:{port}"\n[cell.http]',
  );
  await node.ok(["deploy", "shop"]);
  expect((await node.ok(["exec", "shop", "--", "printenv", "LISTEN"])).stdout).toBe("127.0.0.1:0\n");
});

test("a migration runs at the first deploy, although its tool is a devDependency", async () => {
  await using node = new ClusterNode("node");
  await node.up();
  const manifest = { scripts: { start: "node a.cjs" }, devDependencies: { "drizzle-kit": "file:../kit" } };
  node.write("shop/package.json", JSON.stringify(manifest));
  node.write(
    "shop/a.cjs",
    'require("http").createServer((_, r) => r.end()).listen(process.env.PORT, process.env.HOST);',
  );
  node.write("shop/drizzle.config.ts", "");
  node.write("shop/drizzle/0000_first.sql", "");
  node.write("kit/package.json", JSON.stringify({ name: "drizzle-kit", version: "1.0.0", bin: "bin.js" }));
  node.write("kit/bin.js", '#!/usr/bin/env node\nrequire("fs").writeFileSync("state", process.argv[2]);');
  await node.ok(["import", "shop"]);
  await node.ok(["deploy", "shop"], { env: { npm_config_offline: "true", npm_config_audit: "false" } });
  expect((await node.ok(["exec", "shop", "--", "cat", "state"])).stdout).toBe("migrate");
});
