import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { TestGateway } from "../../gateway/test_gateway.ts";
import { run } from "../../harness/install_tool.ts";
import { ClusterNode } from "../../harness/mod.ts";
import { Running } from "../../harness/running_process.ts";
import { NAMES_SCHEMA } from "../clients/services/awkward_names_schema.ts";

const ROOT = join(import.meta.dir, "../../..");
const GUIDE = readFileSync(join(ROOT, "docs/services/microcontrollers.md"), "utf8");
const STRICT = ["-std=c99", "-Wall", "-Wextra", "-Werror", "-pedantic", "-ffreestanding", "-I."];
const SANITIZED = ["gcc", ...STRICT, "-O1", "-g", "-fsanitize=address,undefined", "-fno-sanitize-recover=all"];
const FUZZ_ROUNDS = Number(process.env["FUZZ_ROUNDS"] ?? 5000);
/** The size of the buffer in board.c. */
const BOARD_BUFFER_BYTES = 256;

const node = new ClusterNode("pi");
let gateway: TestGateway;
let token: string;

const own = (file: string): string => join(import.meta.dir, file);
const inFolder = (...command: string[]): Promise<string> => run(command, node.folder);
const example = (language: string): string => GUIDE.split(`\`\`\`${language}\n`)[1]!.split("```")[0]!;

beforeAll(async () => {
  await node.serve("kinds.ts", readFileSync(own("kinds.ts"), "utf8"));
  await node.serve("sensors.ts", example("ts"));
  gateway = await TestGateway.start(node, ["--tokens"]);
  token = await gateway.token("--service", "*");
  for (const name of ["kinds", "sensors"]) {
    await node.ok(["generate", name, "--language", "c", "--embedded", "--output", `${name}.h`]);
  }
});
afterAll(() => node[Symbol.asyncDispose]());

describe.skipIf(lacksTools("gcc", "g++"))("on the host", () => {
  test("every type, error and stream passes the gateway, also one byte at a time", async () => {
    await inFolder(...SANITIZED, own("host.c"), "-o", "host");
    for (const step of ["4096", "1"]) await inFolder("./host", String(gateway.portOf("http")), token, step);
  });

  test("broken and mutated answers overrun nothing, and numbers convert as in the C library", async () => {
    await inFolder(...SANITIZED, own("fuzz.c"), "-o", "fuzz");
    const sample = await (await gateway.post("/kinds/sample", "true", { authorization: `Bearer ${token}` })).text();
    const accepted = Number(await inFolder("./fuzz", String(FUZZ_ROUNDS), "1", sample.trim()));
    expect(accepted).toBeGreaterThan(FUZZ_ROUNDS / 10);
  });

  test("the guide's program follows its commands", async () => {
    node.write("main.c", example("c"));
    await inFolder("gcc", "-Wall", "-Wextra", "-Werror", "main.c", "-o", "main");
    const program = new Running(["./main", String(gateway.portOf("http")), token], { cwd: node.folder, env: {} });
    expect(await program.exited()).toBe(0);
    expect(program.stdout).toBe("heat to 19.5\n");
  });

  test("two clients and awkward names compile in one file, also as C++", async () => {
    node.write("names.json", JSON.stringify(NAMES_SCHEMA));
    await node.ok(["generate", "names.json", "--embedded", "--output", "names.h"]);
    const parts = ["kinds", "names"].map((name) =>
      `#define ${name.toUpperCase()}_IMPLEMENTATION\n#include "${name}.h"\n`
    );
    node.write("both.c", parts.join(""));
    await inFolder("gcc", ...STRICT, "-fsyntax-only", "both.c");
    await inFolder("g++", ...STRICT.slice(1), "-fsyntax-only", "both.c");
  });
});

test.skipIf(lacksTools("arm-none-eabi-gcc", "qemu-system-arm"))(
  "a Cortex-M0 calls a service and follows a stream, in 10 KB of flash and 1 KB of RAM beside its buffer",
  async () => {
    const target = ["-mcpu=cortex-m0", "-mthumb", "-Os", "-ffunction-sections", "-fdata-sections", "-nostdlib"];
    const link = ["-T", own("board.ld"), "-Wl,--gc-sections", "-lgcc", "-o", "board.elf"];
    await inFolder("arm-none-eabi-gcc", ...STRICT, ...target, `-DTOKEN="${token}"`, own("board.c"), ...link);
    const [text, data, bss] = (await inFolder("arm-none-eabi-size", "board.elf")).match(/\d+/g)!.map(Number);
    const stack = await inFolder(
      ...["timeout", "100", "qemu-system-arm", "-machine", "microbit", "-display", "none", "-monitor", "none"],
      ...["-serial", `tcp:${gateway.status.http}`, "-kernel", "board.elf"],
      ...["-chardev", "stdio,id=out", "-semihosting-config", "enable=on,chardev=out"],
    );
    const flashBytes = text! + data!;
    const ramBytes = data! + bss! - BOARD_BUFFER_BYTES + Number(stack);
    console.log(`flash: ${flashBytes} bytes; RAM beside the buffer: ${ramBytes} bytes, of which ${stack} are stack`);
    expect(Number(stack)).toBeGreaterThan(0);
    expect(flashBytes).toBeLessThan(10_000);
    expect(ramBytes).toBeLessThan(1000);
  },
);

test.skipIf(lacksTools("clang-format-22"))("the C files are formatted", async () => {
  const files = [import.meta.dir, join(ROOT, "lib/codegen/c/embedded/runtime")]
    .flatMap((folder) => readdirSync(folder).filter((file) => /\.[ch]$/.test(file)).map((file) => join(folder, file)));
  await inFolder(
    "clang-format-22",
    "--dry-run",
    "--Werror",
    `--style=file:${ROOT}/lib/codegen/c/.clang-format`,
    ...files,
  );
});
