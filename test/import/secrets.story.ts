/** The secrets of a Compose file reach a server with one command from a laptop. */
import { expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { ClusterNode, CommandMachine, type Finished, lacksSsh, SshServer } from "../harness/mod.ts";
import { busyboxImage, lacksRegistry, startRegistry } from "../images/kit/mod.ts";

const COMPOSE_FILE = `
services:
  web:
    image: $IMAGE
    command: sleep 600
    restart: always
    environment: [STRIPE_KEY, SESSION_SECRET, "SHELL_TOKEN=\${SHELL_TOKEN:?}"]
    secrets: [license]
secrets:
  license: { file: ../license.txt }
`;
const SHOW = "echo $STRIPE_KEY $SESSION_SECRET $SHELL_TOKEN $(cat /run/secrets/license)";

test.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox") || lacksRegistry() || lacksSsh())(
  "import, one command and a deploy give the services the values that Compose gave them",
  async () => {
    await using registry = await startRegistry();
    await using vps = new ClusterNode("vps");
    await using laptop = new CommandMachine();
    await vps.up();
    await using ssh = SshServer.of(vps);
    const image = await registry.push(busyboxImage(join(laptop.folder, "image")), "public/tools:1");
    const writeEnv = (key: string): void =>
      void laptop.write("shop/.env", `IMAGE=${image}\r\nSTRIPE_KEY=${key}\r\nSESSION_SECRET=old-session\r\n`);
    writeEnv("old-stripe");
    laptop.write("shop/compose.yaml", COMPOSE_FILE);
    laptop.write("license.txt", "old-license\n");
    const cell = async (line: string, exit = 0, env: Record<string, string> = {}): Promise<Finished> => {
      const finished = await laptop.cell([...line.split(" "), "--remote", "vps"], { env: { ...ssh.env, ...env } });
      expect(finished.exit, finished.stderr).toBe(exit);
      expect(finished.stdout + finished.stderr).not.toMatch(/(?:old|new)-(?:stripe|session|license|token)/);
      return finished;
    };
    const shown = async (...options: string[]): Promise<string> =>
      (await vps.ok(["exec", "shop-web", ...options, "--", "sh", "-c", SHOW])).stdout;
    const shell = { SHELL_TOKEN: "old-token" };

    expect((await laptop.cell(["import", "shop"])).stderr).toContain("Next:\n  cell secret import shop --remote");
    appendFileSync(join(laptop.folder, "shop/cell.toml"), "prefix = true\n");
    expect((await cell("deploy shop", 1)).stderr).toContain("\n  cell secret import shop");

    expect((await cell("secret import shop", 2)).stderr).toMatch(/outside of the project:\n.*license.txt/);
    expect((await cell("secret ls --json")).stdout.trim()).toBe("[]");
    expect((await cell("secret import shop --yes", 1)).stderr).toContain("cell secret set shop-web SHELL_TOKEN --new");
    expect(JSON.parse((await cell("secret import shop --yes --json", 0, shell)).stdout)).toEqual(
      expect.arrayContaining([
        { service: "shop-web", name: "SHELL_TOKEN", state: "set", from: "the shell" },
        { service: "shop-web", name: "STRIPE_KEY", state: "kept", from: null },
      ]),
    );
    await cell("deploy shop");
    expect(await shown()).toBe("old-stripe old-session old-token old-license\n");

    writeEnv("new-stripe");
    expect((await cell("secret import shop")).stderr).toContain("add --replace");
    await cell("secret import shop --yes --stage test", 0, shell);
    await cell("deploy shop --stage test");
    expect(await shown("--stage", "test")).toMatch(/^new-stripe [\da-f]{64} old-token old-license\n$/);
    expect(await shown()).toStartWith("old-stripe");
    expect(JSON.parse((await cell("secret import shop --yes --replace --json")).stdout)).toHaveLength(4);
    expect(await shown()).toBe("new-stripe old-session old-token old-license\n");
  },
  3 * MINUTE,
);
