import { expect, test } from "bun:test";
import { cpSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { Machine } from "../../harness/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { PYTHON } from "./install_tools.ts";

const EXAMPLE = join(import.meta.dir, "../../../examples/macros");
const MAKE_ORDER = "from order import Order; order = Order(item='tea', changedAt=0, changedBy='ada')";

test.skipIf(lacksTools(PYTHON))(
  "the example's orders are the same to Python and to the shop, by either Pydantic macro",
  async () => {
    await using machine = new Machine();
    const source = readFileSync(join(EXAMPLE, "shop.ts"), "utf8");
    const cwd = dirname(machine.write("example/shop.ts", source));
    for (const name of ["audit.ts", "tsconfig.json"]) cpSync(join(EXAMPLE, name), join(cwd, name));
    const cell = (...args: string[]) => machine.cell(args, { cwd });
    const python = (program: string) => run([PYTHON, "-B", "-c", program], cwd);

    await cell("up");
    expect((await cell("expand", ".")).stderr).toContain("run `cell expand` without any");
    expect(await cell("deploy", "audit.ts")).toMatchObject({
      exit: 0,
      stderr: expect.stringContaining("Try: /** @expand"),
    });
    expect((await cell("describe", "codegen")).stderr).toContain("@expand codegen.pydantic");
    expect((await cell("describe", "audit")).stdout).toContain("and when. */\n@expand audit.stamped\n");
    expect((await cell("expand", "shop.ts")).stdout)
      .toBe("Order: changedAt, changedBy from audit.stamped\norder.py: from audit.pydantic\n");
    expect((await cell("expand", "shop.ts")).stdout).toBe("shop.ts: nothing has changed\n");
    expect(await python(`${MAKE_ORDER}; print(order.changedBy)`)).toBe("ada\n");
    expect(await cell("check", "audit.ts", "shop.ts")).toMatchObject({ exit: 0 });

    await cell("stop", "audit");
    expect(await cell("deploy", "shop.ts")).toMatchObject({ exit: 0 });
    expect((await cell("call", "shop", "place", "item=tea")).stderr).toContain(
      "args[0].changedAt: missing, expected Date",
    );

    expect((await cell("expand", "--update", "shop.ts")).stderr).toContain(
      "is needed, because --update calls every macro",
    );

    machine.write("example/shop.ts", source.replace("item:", "name:"));
    expect(await cell("expand", "shop.ts")).toMatchObject({
      exit: 3,
      stderr: expect.stringMatching(/is stopped[^]*is needed, because Order/),
    });

    machine.write("example/shop.ts", source.replace("audit.pydantic", "codegen.pydantic"));
    expect((await cell("expand", "shop.ts")).stdout).toContain("order.py: from codegen.pydantic\n");
    const written = await python(`${MAKE_ORDER}; print(order.model_dump_json())`);
    const { stdout: printed } = await cell("call", "shop", "place", written.trim());
    expect(await python(`${MAKE_ORDER}; print(order == Order.model_validate_json('''${printed}'''))`)).toBe("True\n");
  },
  60_000,
);
