import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PYTHON_VENV } from "../../../../lib/base/testing/mod.ts";
import { generateClient } from "../../../../lib/codegen/generate_client.ts";
import { python as pythonLanguage } from "../../../../lib/codegen/python/mod.ts";
import { finishSchema } from "../../../../lib/schema/mod.ts";
import * as t from "../../../../lib/schema/testing/type_builders.ts";
import { type BuildFolder, CLIENTS, type Driver } from "../suite/driver_interface.ts";

const REQUIREMENTS = join(import.meta.dir, "requirements.txt");
const SOURCES = ["program.py", "own_cases.py"];
/** Without it, pyright asks PyPI for a newer version. */
const NO_UPDATE_CHECK = { PYRIGHT_PYTHON_IGNORE_WARNINGS: "1" };

/** Objects that become keywords in Python alone. */
const KEYWORDS_SCHEMA = finishSchema({
  name: "keywords",
  methods: {
    send: t.method([t.object({ "from": t.string, "from_": t.string, "content-type": t.string })], t.string),
    hide: t.method([t.object({ "list": t.array(t.string), "str": t.string, "Any": t.unknown })], t.string),
    find: t.method([{ type: t.object({ "limit?": t.string }), optional: true }], t.string),
    page: t.method(
      [{ type: t.object({ "kind": t.literal("a"), "after": t.string, "to?": t.string }), optional: true }],
      t.string,
    ),
  },
  types: {},
});

/** The Python of an environment that has the pinned tools. */
async function withTools({ toolsFolder, run }: BuildFolder): Promise<string> {
  const environment = join(toolsFolder, "environment");
  const python = join(environment, "bin/python");
  const installed = join(environment, "installed");
  const wanted = readFileSync(REQUIREMENTS, "utf8") + await run(["python3", "-VV"]);
  if (existsSync(installed) && readFileSync(installed, "utf8") === wanted) return python;
  rmSync(environment, { recursive: true, force: true });
  await run(["python3", "-m", "venv", environment]);
  await run([python, "-m", "pip", "install", "--quiet", "--requirement", REQUIREMENTS]);
  writeFileSync(installed, wanted);
  return python;
}

/** Python: the blocking client with the standard library alone, and the asynchronous one with `msgpack`. */
export const driver: Driver = {
  language: "python",
  tools: [PYTHON_VENV],
  ownCases: [...readFileSync(join(import.meta.dir, "own_cases.py"), "utf8").matchAll(/^def check_(\w+)/gm)]
    .map(([, name]) => name!),
  async build(buildFolder) {
    const { root, run, toolsFolder } = buildFolder;
    const python = await withTools(buildFolder);
    const clients: string[] = [];
    for (const client of CLIENTS) clients.push(await buildFolder.generate(client, `${client}_client.py`));
    clients.push(buildFolder.write("keywords_client.py", generateClient(KEYWORDS_SCHEMA, pythonLanguage).text));
    const sources = SOURCES.map((file) => buildFolder.write(file, readFileSync(join(import.meta.dir, file), "utf8")));
    const generator = join(root, "lib/codegen/python");
    const ruff = (...args: string[]) =>
      run([
        python,
        "-m",
        "ruff",
        ...args,
        "--no-cache",
        "--config",
        join(generator, "ruff.toml"),
        generator,
        import.meta.dir,
      ]);
    const mypy = [
      python,
      "-m",
      "mypy",
      "--strict",
      "--python-version",
      "3.11",
      "--cache-dir",
      join(toolsFolder, "mypy"),
    ];
    return {
      programs: [
        // -S leaves out every installed package.
        { label: "blocking", command: [python, "-S", "-W", "error", sources[0]!, "blocking"] },
        { label: "asyncio, msgpack", command: [python, "-W", "error", sources[0]!, "asyncio"] },
      ],
      checks: {
        "ruff format": () => ruff("format", "--check"),
        "ruff check": () => ruff("check"),
        "pyright": () =>
          run([python, "-m", "pyright", "--pythonversion", "3.11", "--pythonpath", python, ...clients], {
            env: NO_UPDATE_CHECK,
          }),
        "mypy --strict": () => run([...mypy, ...clients, ...sources, join(generator, "runtime")]),
      },
    };
  },
};
