/** The files of all samples compile side by side, without a warning. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { sampleFolder } from "./models/sample_folder.ts";

const SLOW_MS = 120_000;
const go = sampleFolder("go");
const rust = sampleFolder("rust");
const java = sampleFolder("java");
const c = sampleFolder("c");

test.skipIf(lacksTools("go"))(
  "Go: one package, as gofmt writes it, whose structs carry the JSON of cell call",
  async () => {
    const json = '{"absent":{"b":null,"c":null,"f":1},"bounds":{"int":1,"big":"18446744073709551615","unique":[],' +
      '"pair":"ab","some":{"123":true},"few":{"a":0}},"literals":{"mixed":["auto",0,1,true,"2"]}}';
    writeFileSync(join(go.folder, "go.mod"), "module models\n\ngo 1.27\n");
    writeFileSync(
      join(go.folder, "main.go"),
      `package main
import ("encoding/json"; "os")
func main() {
	var corners Corners
	if err := json.Unmarshal([]byte(os.Args[1]), &corners); err != nil { panic(err) }
	json.NewEncoder(os.Stdout).Encode(corners)
	var empty Corners
	if err := json.Unmarshal([]byte(os.Args[2]), &empty); err != nil { panic(err) }
	empty.Empty.List = []string(nil)
	json.NewEncoder(os.Stdout).Encode(empty)
}`,
    );
    expect(await run(["gofmt", "-d", ...go.paths], go.folder)).toBe("");
    const nils = '{"empty":{"record":{"a":null},"rows":[null,[null,"AQ=="]]}}';
    const empty =
      '{"empty":{"list":[],"record":{"a":[]},"bytes":"","rows":[[],["","AQ=="]],"nest":[],"nullable":null}}';
    expect(await run(["go", "run", ".", json, nils], go.folder)).toBe(`${json}\n${empty}\n`);
  },
  SLOW_MS,
);

test.skipIf(lacksTools("rustc"))("Rust: modules of one crate", async () => {
  const modules = rust.paths.map((path) => `mod ${path.replace(".rs", "")};\n`).join("");
  const use = "pub fn empty() -> bool { catalogue::Catalogue::default().person.is_none() }\n";
  writeFileSync(join(rust.folder, "lib.rs"), modules + use);
  await run(["rustc", "--edition=2024", "--crate-type=lib", "--emit=metadata", "-Dwarnings", "lib.rs"], rust.folder);
}, SLOW_MS);

test.skipIf(lacksTools("javac"))("Java: classes of one package", async () => {
  await run(["javac", "-J-XX:TieredStopAtLevel=1", "-Xlint:all", "-Werror", ...java.paths], java.folder);
}, SLOW_MS);

test.skipIf(lacksTools("cc"))("C: headers of one file, each included twice", async () => {
  const includes = c.paths.map((path) => `#include "${path}"\n`).join("");
  writeFileSync(join(c.folder, "main.c"), `${includes}${includes}Order order = {.item = {Order_ORDER_ITEM_KIND_B}};\n`);
  await run(
    ["cc", "-std=c23", "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only", "-I.", "main.c"],
    c.folder,
  );
}, SLOW_MS);
