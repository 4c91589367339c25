import { expect, test } from "bun:test";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { generateClient } from "../../../lib/codegen/generate_client.ts";
import { go } from "../../../lib/codegen/go/mod.ts";
import { finishSchema } from "../../../lib/schema/mod.ts";
import * as t from "../../../lib/schema/testing/type_builders.ts";
import { run } from "../../harness/install_tool.ts";
import { Machine } from "../../harness/mod.ts";

const NAMES = t.map(t.number, t.string);
const SCHEMA = finishSchema({
  name: "staff",
  methods: { all: t.method([], t.tuple(["Team", "Keys", "Either", "Tree", "Point"].map(t.ref))) },
  types: t.definitions({
    Team: t.object({ "names": NAMES, "older?": t.union(t.array(NAMES), t.nothing) }),
    Key: t.union(t.number, t.string),
    Keys: t.object({ flags: t.map(t.boolean, t.bytes), mixed: t.map(t.ref("Key"), t.bigint) }),
    Either: t.union(t.date, NAMES),
    Tree: t.map(t.number, t.ref("Tree")),
    Point: t.object({ x: t.number }),
  }),
});

/** Each value in Go, and its JSON. The maps have Go's plain types, as programs spell them. */
const MARSHALED = [
  [
    'Team{Names: map[float64]string{7: "Ann", 1e6: "Bob"}, Older: Null[[]map[float64]string]()}',
    '{"Names":{"1000000":"Bob","7":"Ann"},"Older":null}',
  ],
  ['[]Team{{Older: Some([]map[float64]string{{math.NaN(): "x"}})}}', '[{"Names":null,"Older":[{"NaN":"x"}]}]'],
  [
    "Keys{map[bool][]byte{true: {1}}, map[Key]*big.Int{KeyNumber(1): big.NewInt(2)}}",
    '{"Flags":{"true":"AQ=="},"Mixed":[{"Key":1,"Value":2}]}',
  ],
  ['Either(EitherMap{0.5: "half"})', '{"0.5":"half"}'],
  ["Tree{1: Tree{}}", '{"1":{}}'],
  ['struct{ Point; Label string }{Point{1}, "a"}', '{"X":1,"Label":"a"}'],
];
const BY_FUNCTION = [
  ['map[float64]string{7: "Ann"}', '{"7":"Ann"}'],
  ['struct{ N int `json:"n"`; M map[bool]int `json:",omitempty"` }{}', '{"n":0}'],
  ["[]any{Point{math.Inf(-1)}, nil}", '[{"X":"-Infinity"},null]'],
  ["EitherDate{time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)}", '"10000-01-01T00:00:00Z"'],
];

test.skipIf(lacksTools("go"))("the values of a Go client can be written as JSON", async () => {
  await using machine = new Machine();
  machine.write("go.mod", "module program\n\ngo 1.27\n");
  machine.write("staff/staff.go", generateClient(SCHEMA, go).text);
  machine.write(
    "main.go",
    `package main
    import ("encoding/json"; "fmt"; "math"; "math/big"; "time"; . "program/staff")
    func show(text []byte, err error) { fmt.Println(string(text), err) }
    func main() {
      ${MARSHALED.map(([value]) => `show(json.Marshal(${value}))`).join("\n")}
      ${BY_FUNCTION.map(([value]) => `show(MarshalAnyJSON(${value}))`).join("\n")}
    }`,
  );
  expect((await run(["go", "run", "."], machine.folder)).trimEnd().split("\n"))
    .toEqual([...MARSHALED, ...BY_FUNCTION].map(([, json]) => `${json} <nil>`));
}, 300_000);
