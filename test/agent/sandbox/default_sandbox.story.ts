/** The shortest story of the sandbox with a real agent. The `*.story.ts` beside it try each level and each limit. */
import { expect, test } from "bun:test";
import { chmodSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { landlockAbi } from "../../../lib/host/sys/mod.ts";
import { NodeMachine } from "../harness/mod.ts";
import { lacksLevel, LEVELS } from "./skip_unsupported_levels.ts";
import { tenant } from "./tenant_service.ts";

test.skipIf(landlockAbi() <= 0 && lacksLevel("bubblewrap"))(
  "a deployed service writes its own files and cannot read the node's keys",
  async () => {
    await using machine = await NodeMachine.up();
    const key = join(machine.home, "keys/secret.pem");
    writeFileSync(key, "the key", { mode: 0o600 });
    await machine.ok(tenant(machine, "confined"));
    await machine.ok(tenant(machine, "free", ['sandbox = "off"']));

    expect(await machine.call<string>("confined", "sh", "echo kept > own.txt && cat own.txt")).toBe("kept");
    expect(await machine.call<string>("free", "read", key)).toBe("the key");
    expect(await machine.cell(["call", "confined", "read", key])).toMatchObject({
      exit: 1,
      stderr: expect.stringMatching(/ENOENT|EACCES/),
    });
  },
);

test.skipIf(lacksLevel("bubblewrap"))(
  "a service finds its interpreter in the home folder, and no file beside it",
  async () => {
    await using machine = new NodeMachine();
    const version = ".nvm/versions/node/v22";
    const node = machine.write(`${version}/bin/node`, '#!/bin/sh\ncat "${0%/*}/../lib/version"\n');
    chmodSync(node, 0o755);
    machine.write(`${version}/lib/version`, "v22");
    const secrets = [`${version}/etc/npmrc`, ".ssh/id_ed25519"].map((name) => machine.write(name, "secret"));
    await machine.ok(["up"], { env: { PATH: `${dirname(node)}:${process.env["PATH"]}` } });
    await machine.ok(tenant(machine, "plain"));
    expect(await machine.call<string>("plain", "sh", `node; cat ${secrets.join(" ")} 2>/dev/null`)).toBe("v22");
  },
);

test.skipIf(lacksLevel("bubblewrap"))(
  "a program that crashes on a hidden file names the line that allows it",
  async () => {
    await using machine = await NodeMachine.up();
    const settings = machine.write("settings/shop.ini", "");
    const toml = `[cell]\ncommand = ["sh", "-c", "cat ${settings} && sleep 1000"]\n`;
    const line = `read = ["${settings}"]`;
    machine.write("shop/cell.toml", toml);
    expect(await machine.cell(["deploy", "shop"])).toMatchObject({ exit: 1, stderr: expect.stringContaining(line) });
    machine.write("shop/cell.toml", `${toml}[cell.capsid]\n${line}\n`);
    await machine.ok(["deploy", "shop", "--observe", "0s", "--yes"]);
  },
);

for (const level of LEVELS) {
  test.skipIf(lacksLevel(level) || lacksTools("python3", "git"))(
    `Python's processes and git work under ${level}`,
    async () => {
      await using machine = await NodeMachine.up();
      await machine.ok(tenant(machine, "tools", [`sandbox = "${level}"`]));
      const python = "from multiprocessing import Pool; print(Pool(2).map(abs, [-1, -2]))";
      expect(await machine.call<string>("tools", "sh", `git init -q -b main . && python3 -c '${python}'`)).toBe(
        "[1, 2]",
      );
    },
  );
}
