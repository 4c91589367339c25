import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "../../../lib/base/mod.ts";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { fromJson, parseJson, toJson } from "../../../lib/schema/json/mod.ts";
import { type MacroInput, randomValue } from "../../../lib/schema/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { MYPY_CACHE, PYTHON } from "./install_tools.ts";
import { PATTERNS, samplesFor } from "./models/samples.ts";
import { sampleFolder } from "./models/sample_folder.ts";

const SLOW_MS = 120_000;
const VALUES_OF_A_TYPE = 25;
const pydantic = sampleFolder("pydantic");
const dataclass = sampleFolder("dataclass");
const jsonSchema = sampleFolder("jsonschema");

/** For each class and JSON text, the JSON that the Pydantic model writes, or its error. */
function roundTrips(cases: (readonly [string, string])[]): { written?: string; refused?: string }[] {
  const { stdout, stderr } = Bun.spawnSync([PYTHON, "-W", "error", join(import.meta.dir, "models/round_trip.py")], {
    cwd: pydantic.folder,
    stdin: Buffer.from(JSON.stringify(cases)),
  });
  expect(stderr.toString()).toBe("");
  return JSON.parse(stdout.toString());
}

/** Random values as `cell call` prints them, one property at a time. Python has only the years 1 to 9999. */
function printedValues({ type, types }: MacroInput): string[] {
  const random = seededRandom(1);
  const printed = Object.entries(type.properties).flatMap(([name, property]) =>
    Array.from(
      { length: VALUES_OF_A_TYPE },
      () => JSON.stringify(toJson({ [name]: randomValue(property.type, types, random) }, type, types)),
    )
  );
  return [...new Set(printed.map((text) => text.replace(/"(?:[+-]\d{6}|0000)-\d\d-\d\dT/g, '"1999-12-31T')))];
}

/** JSON that the types refuse. */
const REFUSED = {
  Catalogue: [
    ...[{ text: 5 }, { amount: "5" }, { flag: 1 }, { huge: "18446744073709551616" }, { bytes: "*" }, {
      moment: "soon",
    }],
    ...[{ moment: 1e300 }, { direction: "up" }, { setting: 2 }, { answer: "43" }, { room: "room-x" }, { tuple: [1] }],
    ...[{ tuple: [1, 2, "a", 3] }, { dictionary: { a: -1 } }, { attributes: { id: "a", b: 1 } }, { keyed: { y: "a" } }],
    ...[{ shape: { kind: "circle" } }, { element: { street: "a" } }, { map: [[1, 0], [1, 0]] }, { countdown: 256 }],
    ...[{ slug: "ab" }, { slug: "abc\n" }, { quantity: 0 }, { quantity: 1.5 }, { price: 0 }, { price: 0.071 }]
      .map((wrong) => ({ order: { slug: "abc", quantity: 1, price: 0.07, tags: ["a"], ...wrong } })),
  ],
  Corners: [
    { literalBesidePattern: "some" },
    { absent: { f: 1 } },
    { absent: { a: null, b: null, f: 1 } },
    ...[{ longer: { id: "a", extra: "x" } }, { either: { a: "x", b: 1 } }].map((overlapping) => ({ overlapping })),
    ...[{ one: true }, { yes: 1 }, { level: false }, { mixed: [false] }].map((literals) => ({ literals })),
    ...[
      { int: 0 },
      { int: 10 },
      { big: "11" },
      { unique: [1, 1] },
      { pair: "🦑🦑" },
      { some: {} },
      { digits: { a: true } },
      { few: {} },
      { few: { a: 1, b: 1, c: 1 } },
    ]
      .map((wrong) => ({
        bounds: { int: 1, big: "10", unique: [1, true], pair: "🦑", some: { "123": true }, few: { a: 1 }, ...wrong },
      })),
  ],
};

describe.skipIf(lacksTools(PYTHON))("Python", () => {
  test.each(samplesFor("pydantic").slice(0, 3).map((sample) => [sample.name, sample] as const))(
    "the Pydantic model of %s reads what cell call prints, and writes what it takes",
    (name, sample) => {
      const printed = printedValues(sample);
      const read = (text: string) => fromJson(parseJson(text, "the model"), sample.type, sample.types, "value");
      const again = (text: string) =>
        JSON.parse(
          JSON.stringify(toJson(read(text), sample.type, sample.types)),
          (_, value) => value === 0 ? 0 : value,
        );
      roundTrips(printed.map((text) => [name, text])).forEach(({ written, refused }, index) => {
        expect(refused, printed[index]).toBeUndefined();
        expect(again(written!)).toEqual(again(printed[index]!));
      });
    },
    SLOW_MS,
  );

  test("a Pydantic model refuses what the service refuses, for one reason", () => {
    const cases = Object.entries(REFUSED).flatMap(([name, values]) =>
      values.map((value) => [name, JSON.stringify(value)] as const)
    );
    roundTrips(cases).forEach(({ refused }, index) => {
      const [, text] = cases[index]!;
      expect(refused ?? "taken", text).toMatch(
        /"(?:order|bounds)"/.test(text) ? /^1 validation error/ : /validation error/,
      );
    });
  });

  test("a Pydantic model skips a Python name in JSON, and a property of a member that a literal rules out", async () => {
    const names = { class: "a", class_: 1, _id: "b", model_config: "c", model_name: "d", json: true, register: "e" };
    const written = { names: { ...names, "content-type": "f", dict: {} }, overlapping: { result: { ok: true } } };
    const given = {
      names: { ...written.names, from_: 5, copy_: "x" },
      overlapping: { result: { ok: true, error: "" } },
    };
    const program = "import corners, sys; print(corners.Corners.model_validate_json(sys.argv[1]).model_dump_json())";
    expect(JSON.parse(await run([PYTHON, "-c", program, JSON.stringify(given)], pydantic.folder))).toEqual(written);
  });

  test("a pattern matches the same texts as in JavaScript", () => {
    const texts = [
      "",
      "1",
      "1\n",
      "١",
      "x",
      "xx",
      "xy",
      "y",
      "éx",
      "é",
      "a-b",
      "a1",
      "\r",
      "\n",
      "\b",
      "\ufeff",
      "\x85",
      "🦑",
      "a b",
      "a.b",
      ",&~|[",
      "\"#'",
      `${"x".repeat(40)}!`,
    ];
    const cases = PATTERNS.flatMap((pattern, index) =>
      texts.map((text) => ({ pattern, text, json: JSON.stringify({ [`p${index}`]: text }) }))
    );
    const results = roundTrips(cases.map(({ json }) => ["Patterns", json]));
    const matches = ({ pattern, text }: typeof cases[number]) =>
      new RegExp(pattern.replace("(x+)+", "x+"), "u").test(text);
    expect(cases.filter((one, index) => matches(one) !== (results[index]!.refused === undefined))).toEqual([]);
  });

  test("a program sets properties by their Python names, and absent differs from null", async () => {
    const program = `
import datetime
from catalogue import Catalogue, Address, Person
from corners import Corners, CornersAbsent, CornersNames
print(CornersAbsent(b=None, f=1).model_dump_json())
print(CornersAbsent(a=None, b=None, c=None, f=1).model_dump_json())
names = CornersNames(class_2="a", class_=1, id_="b", model_config_="c", model_name="d", json_=True, register_="e", content_type="f", dict_={})
print(names.model_dump_json())
print(Person(name="Ada", born=datetime.datetime(2026, 1, 31, tzinfo=datetime.UTC), addresses=[]).model_dump_json())
print(Catalogue.model_validate({"moment": 1500}).moment)
print(Address.model_json_schema()["properties"]["city"]["description"])
_ = Catalogue.model_json_schema(), Corners.model_json_schema(), Catalogue.model_json_schema(mode="serialization")
`;
    writeFileSync(join(pydantic.folder, "program.py"), program);
    expect((await run([PYTHON, "-W", "error", "program.py"], pydantic.folder)).trimEnd().split("\n")).toEqual([
      '{"b":null,"f":1}',
      '{"b":null,"c":null,"f":1}',
      '{"class":"a","class_":1,"_id":"b","model_config":"c","model_name":"d","json":true,"register":"e","content-type":"f","dict":{}}',
      '{"name":"Ada","born":"2026-01-31T00:00:00Z","addresses":[]}',
      "1970-01-01 00:00:01.500000+00:00",
      "Missing where it is not known.",
    ]);
  });

  test("a model takes the instances of another file's class of the same name", async () => {
    const cases = printedValues(samplesFor("pydantic")[0]!);
    writeFileSync(join(pydantic.folder, "cases.json"), JSON.stringify(cases));
    const program = `
import catalogue, json, pydantic, twin
for text in json.load(open("cases.json")):
    own = catalogue.Catalogue.model_validate_json(text)
    fields = {name: getattr(own, name) for name in own.model_fields_set}
    # A type without a name is called after the tagged one.
    assert "Catalogue" in repr(fields) or twin.Twin(**fields).model_dump_json() == own.model_dump_json(), text
try: twin.Address.model_validate(pydantic.create_model("Other", street=str, country=None)(street="a", country=None))
except pydantic.ValidationError: print("refused")`;
    expect(await run([PYTHON, "-W", "error", "-c", program], pydantic.folder)).toBe("refused\n");
  }, SLOW_MS);

  test("mypy --strict takes the Pydantic models and the dataclasses", async () => {
    for (const { folder } of [pydantic, dataclass]) {
      await run([PYTHON, "-m", "mypy", "--strict", "--cache-dir", MYPY_CACHE, "."], folder);
    }
  }, SLOW_MS);

  test("dataclasses can be imported and made", async () => {
    const program = "import catalogue, corners, names; print(catalogue.Address(street='a', country=None))";
    expect(await run([PYTHON, "-W", "error", "-c", program], dataclass.folder))
      .toBe("Address(street='a', city=None, country=None)\n");
  });

  test("a validator takes the JSON Schemas, and follows their references", async () => {
    const program = `
import json, sys
from jsonschema import Draft202012Validator as Validator
for path in sys.argv[1:]: Validator.check_schema(json.load(open(path)))
validator = Validator(json.load(open("catalogue.schema.json")))
print([validator.is_valid({"tree": {"label": "a", "children": children}}) for children in ([], [{}])])
validator = Validator(json.load(open("corners.schema.json")))
twice = {"dates": "1970-01-01T00:00:00.000Z", "objects": {"a": 1}, "texts": "a"}
print([validator.is_valid({"sets": {name: [item, item]}}) for name, item in twice.items()])`;
    expect(await run([PYTHON, "-c", program, ...jsonSchema.paths], jsonSchema.folder)).toBe(
      "[True, False]\n[True, True, False]\n",
    );
  }, SLOW_MS);
});
