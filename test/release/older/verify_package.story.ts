/** @network Cell downloads the earlier Bun from npm. */
import { expect, test } from "bun:test";
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { GitServer } from "../../../lib/registry/git/testing/mod.ts";
import { AuthorMachine } from "../../registry/author_machine.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

const SHOP = `import { Hono } from "hono";
export const page = (): string => String(<b>{new Hono().routes.length}</b>);
`;

test.skipIf(whyNoReleasedBinary("cfcee229") !== undefined)(
  "a package that an earlier bundler printed differently is verified",
  async () => {
    await using server = new GitServer();
    await using alice = new AuthorMachine();
    alice.write("shop/cell.toml", '[cell]\nentry = "shop.tsx"\n');
    alice.write("shop/shop.tsx", SHOP);
    alice.write("shop/tsconfig.json", '{ "compilerOptions": { "jsx": "react-jsx", "jsxImportSource": "hono/jsx" } }');
    const hono = "node_modules/hono";
    cpSync(join(import.meta.dir, "../../..", hono), join(alice.folder, "shop", hono), { recursive: true });
    const { path } = server.create("shop.git");
    const { authority } = await alice.publish("shop", [path], { command: [await releasedBinary("cfcee229")] });

    await using bob = new AuthorMachine();
    await bob.cell(["registry", "trust", "alice", authority, "--mirror", path]);
    const offline = await bob.cell(["registry", "verify", "shop"], {
      env: { NPM_CONFIG_REGISTRY: "http://127.0.0.1:1" },
    });
    expect(offline.stderr).toMatch(/getting Bun 1\.4\.5 for \S+ from npm/);

    bob.write("bunfig.toml", 'preload = ["./preload.ts"]');
    bob.write("preload.ts", 'await Bun.write(import.meta.dir + "/ran", "");');
    const verified = await bob.cell(["registry", "verify", "shop"]);
    expect(verified).toEqual({ exit: 0, stdout: expect.stringContaining("shop 1: same bytes"), stderr: "" });
    expect(existsSync(join(bob.folder, "ran"))).toBe(false);
  },
  BUILD_MS_MAX,
);
