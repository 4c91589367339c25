import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../../lib/base/testing/mod.ts";
import { cClient, type CTypes, isUnit, passingOf, streamNames } from "../../../../lib/codegen/c/mod.ts";
import type { Model, Operation } from "../../../../lib/codegen/mod.ts";
import { type BuildFolder, CLIENTS, type Driver } from "../suite/driver_interface.ts";

const FORMATTER = "clang-format-22";
const WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wpedantic", "-Wshadow", "-Wconversion"];
const GCC = ["gcc", "-std=c23", ...WARNINGS];

/** Functions that call a method with arguments and a place for its result, whatever their types are. */
function adapters(method: Operation, types: CTypes): { code: string; row: string } {
  const name = `adapter_${types.prefix}_${method.index}`;
  const args = method.params.flatMap((param, index) => {
    const { passing, shape } = passingOf(param);
    const value = `call->args[${index}]`;
    if (passing === "value") return `*(${types.type(shape)} *)${value}`;
    return { omitted: [], flag: `${value} != nullptr`, pointer: value, source: `${name}_items, call` }[passing];
  });
  const upload = method.params.find(({ form }) => form === "stream");
  const items = upload && `static cell_next ${name}_items(void *call, ${types.type(upload.shape)} *item) {
return next_item(call, item); }\n`;
  const begun = `${types.functionName(method, method.name)}(${["call->client", ...args].join(", ")}`;
  const ending = `${isUnit(method.result) ? "" : "(void *)&call->result, "}&call->error)`;
  const stream = method.isResultStream ? streamNames(method, types) : undefined;
  const code = stream === undefined ? `static void ${name}(struct call *call) { ${begun}, ${ending}; }` : `
static void ${name}(struct call *call) { call->stream = ${begun}); }
static bool ${name}_next(struct call *call) { return ${stream.next}(call->stream, ${ending}; }
static void ${name}_close(struct call *call) { ${stream.close}(call->stream); }`;
  const functions = stream === undefined ? "nullptr, nullptr" : `${name}_next, ${name}_close`;
  return { code: (items ?? "") + code, row: `{&${types.prefix}__methods[${method.index}], ${name}, ${functions}},` };
}

function dispatcher(model: Model): string {
  const { types } = cClient(model, model.name, () => {});
  const methods = model.methods.map((method) => adapters(method, types));
  return `${methods.map(({ code }) => code).join("\n")}
static const struct adapter adapters_of_${model.name}[] = {\n${methods.map(({ row }) => row).join("\n")}\n{}};
CLIENT_KIND(${model.name})\n`;
}

function sourcesIn(folder: string): string[] {
  return readdirSync(folder).filter((file) => /\.(?:c|h|cpp)$/.test(file)).map((file) => join(folder, file));
}

async function checkFormat({ root, run }: BuildFolder): Promise<void> {
  const own = join(root, "lib/codegen/c");
  const files = [...sourcesIn(join(own, "runtime")), ...sourcesIn(import.meta.dir)];
  await run([FORMATTER, "--dry-run", "--Werror", `--style=file:${join(own, ".clang-format")}`, ...files]);
}

/** The optimizer finds further warnings. Each client has its own runtime here, and one has another prefix. */
async function checkSeparateFiles({ folder, generate, run }: BuildFolder): Promise<void> {
  await generate("suite", "other.h", "--package", "other");
  await run([...GCC, "-O2", "-DSUITE_IMPLEMENTATION", "-x", "c", "-c", "suite.h"]);
  await run(["gcc", ...WARNINGS, "-D_GNU_SOURCE", "-DOTHER_IMPLEMENTATION", "-x", "c", "-c", "other.h"]);
  const source = join(import.meta.dir, "two_clients.cpp");
  await run(["g++", "-std=c++23", ...WARNINGS, "-I.", source, "suite.o", "other.o", "-pthread", "-o", "two_clients"]);
  await run([join(folder, "two_clients")]);
}

/** C, with the sanitizers for addresses, leaks and undefined behaviour. */
export const driver: Driver = {
  language: "c",
  tools: ["gcc", "g++"],
  ownCases: [...readFileSync(join(import.meta.dir, "own_cases.c"), "utf8").matchAll(/^ +\{"(.+)", \w+\},$/gm)]
    .map(([, name]) => name!),
  async build(buildFolder) {
    const { folder, models, generate, write, run } = buildFolder;
    for (const client of CLIENTS) await generate(client, `${client}.h`);
    write("adapters.h", CLIENTS.map((client) => dispatcher(models[client])).join("\n"));
    const sources = ["main.c", "own_cases.c"].map((file) => join(import.meta.dir, file));
    // Where a kernel spreads programs widely, it now and then loads one into the sanitizer's own addresses.
    const sanitizers = ["-g", "-no-pie", "-fsanitize=address,undefined", "-fno-sanitize-recover=all"];
    await run([...GCC, ...sanitizers, "-I.", ...sources, "-o", "program"]);
    return {
      programs: [{ command: [join(folder, "program")] }],
      checks: {
        ...lacksTools(FORMATTER) ? {} : { "clang-format": () => checkFormat(buildFolder) },
        "clients in files of their own, called from C++": () => checkSeparateFiles(buildFolder),
      },
    };
  },
};
