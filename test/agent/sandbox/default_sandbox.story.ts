/** The shortest story of the sandbox with a real agent. The `*.story.ts` beside it try each level and each limit. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { landlockAbi } from "../../../lib/host/sys/mod.ts";
import { NodeMachine } from "../harness/mod.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";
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
