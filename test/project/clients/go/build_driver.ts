import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { GoNames } from "../../../../lib/codegen/go/go_names.ts";
import { spell, spellSlot } from "../../../../lib/codegen/go/go_type_expressions.ts";
import type { Model, Parameter } from "../../../../lib/codegen/mod.ts";
import { CLIENTS, type Driver } from "../suite/driver_interface.ts";

const source = (file: string): string => readFileSync(join(import.meta.dir, file), "utf8");

/** For each method the name of its Go method, and the client's own readers and writer. */
function methodTable(model: Model): string {
  const names = new GoNames(model, () => {});
  const paramOf = (param: Parameter): string =>
    param.form === "single"
      ? `suiteValue(${spellSlot(param, names).read})`
      : `${param.form === "rest" ? "suiteValue" : "suiteStream"}(${spell(param.shape, names).read})`;
  const entries = model.methods.map((method) => {
    const parts = [
      `"${names.of(method)}"`,
      `[]SuiteParam{${method.params.map(paramOf).join(", ")}}`,
      method.params.findIndex(({ form }) => form === "stream"),
      `suiteResult(${spell(method.result, names).write})`,
    ];
    return `\t"${method.name}": {${parts.join(", ")}},\n`;
  });
  return `\nvar SuiteMethods = map[string]SuiteMethod{\n${entries.join("")}}\n`;
}

/** Go. With `go 1.27` in go.mod, the compiler refuses newer syntax and `go vet` newer library functions. */
export const driver: Driver = {
  language: "go",
  tools: ["go", "gofmt"],
  ownCases: source("program/own_cases.go").match(/(?<=^\t")[^"]+(?=": func)/gm)!,
  async build({ folder, root, models, generate, write, run }) {
    write("go.mod", "module program\n\ngo 1.27\n");
    for (const file of readdirSync(join(import.meta.dir, "program"))) write(file, source(`program/${file}`));
    const clients = await Promise.all(CLIENTS.map((client) => {
      const bridge = source("bridge/bridge.go").replace("package bridge", `package ${client}`);
      write(`${client}/bridge.go`, bridge + methodTable(models[client]));
      return generate(client, `${client}/client.go`);
    }));
    await run(["go", "build", "-o", "program", "."]);
    const runtime = join(root, "lib/codegen/go/runtime");
    return {
      programs: [{ command: [join(folder, "program")] }],
      checks: {
        "gofmt": async () => assert.equal(await run(["gofmt", "-d", runtime, import.meta.dir, ...clients]), ""),
        "go vet of the clients": () => run(["go", "vet", "./..."]),
        "go vet of the runtime": () => run(["go", "vet", "."], { cwd: runtime }),
      },
    };
  },
};
