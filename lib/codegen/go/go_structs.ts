import { hasField, indented, type Lines, type ObjectShape, type Slot, type TupleShape } from "../model/mod.ts";
import { type GoNames, othersOf } from "./go_names.ts";
import { onlyValue, type SlotSpelling, spell, spellSlot } from "./go_type_expressions.ts";
import { aligned, block, comment, quoted, type Row } from "./go_syntax.ts";

type Struct = ObjectShape | TupleShape;

/** Declares an object or a tuple as a Go struct. `tagOf` returns a field's struct tag. */
export function structType(
  struct: Struct,
  names: GoNames,
  tagOf: (slot: Slot, type: string) => string | undefined = omitAbsent,
): Lines {
  const rows = names.fieldsOf(struct).map((slot): Row => {
    const spelling = spellSlot(slot, names, struct);
    const isSilentlyNilable = (slot.isOptional || slot.shape.kind === "nullable") &&
      !spelling.type.startsWith("*") && !spelling.type.startsWith(`${names.prefix}Maybe[`);
    const note = isSilentlyNilable && `Nil means ${slot.isOptional ? "absent" : "null"}.`;
    return {
      comment: comment(slot.doc, note),
      name: names.of(slot),
      rest: spelling.type,
      tag: tagOf(slot, spelling.type),
    };
  });
  const others = othersOf(struct);
  if (others !== undefined) {
    const [container, what] = struct.kind === "object"
      ? ["map[string]", "other properties"]
      : ["[]", "further elements"];
    const rest = container + spell(others.shape, names).type;
    rows.push({ comment: comment(`${others.field} holds all ${what}.`), name: others.field, rest });
  }
  if (isCarrier(struct)) {
    const about = "carried takes the fields of a newer release back to the service. A copy of the struct keeps them.";
    rows.push({ comment: comment(about), name: "carried", rest: "carriedFields" });
  }
  const head = `type ${names.of(struct)} struct`;
  return [comment(struct.doc), rows.length === 0 ? `${head}{}` : block(head, aligned(rows))];
}

function isCarrier(struct: Struct): boolean {
  return struct.kind === "object" && struct.isCarrier === true;
}

/** Returns the `omitzero` tag for a `Maybe` field. Without it, JSON would turn an absent value into null. */
function omitAbsent(_: Slot, type: string): string | undefined {
  return type.startsWith("Maybe[") ? '`json:",omitzero"`' : undefined;
}

/** The layout of an object or a tuple, and the functions that write and read it. */
export function structCodec(struct: Struct, names: GoNames): Lines[] {
  const layout = names.internal("layout", struct);
  const fields = struct.fields.map(({ name, isOptional, shape }) =>
    `{${quoted(name)}, ${quoted(isOptional ? "" : shape.text)}},`
  );
  const head = `var ${layout} = newLayout(${quoted(struct.text)}, ${othersOf(struct) !== undefined}, `;
  return [
    fields.length === 0 ? `${head}nil)` : [`${head}[]field{`, indented("\t", fields), "})"],
    block(
      `func (v ${names.of(struct)}) encode(w *writer)`,
      struct.kind === "object" ? objectWriter(struct, names) : tupleWriter(struct, names),
    ),
    block(`func ${names.internal("decode", struct)}(r *reader) (v ${names.of(struct)})`, [
      isCarrier(struct)
        ? block(`v.carried = r.carry(r.object(${layout}, func(index int)`, fieldReaders(struct, names), "}))")
        : block(`r.${struct.kind}(${layout}, func(index int)`, fieldReaders(struct, names), "})"),
      "return v",
    ]),
  ];
}

function valueOf(slot: Slot, names: GoNames): string {
  return hasField(slot) ? `v.${names.of(slot)}` : onlyValue(slot.shape);
}

function objectWriter(object: ObjectShape, names: GoNames): Lines {
  return [
    "object := w.begin()",
    object.fields.map((slot) => {
      const { write, isThere } = spellSlot(slot, names, object);
      const value = valueOf(slot, names);
      const statement = `writeProperty(&object, ${quoted(slot.name)}, ${value}, ${write})`;
      return isThere === undefined ? statement : block(`if ${isThere(value)}`, statement);
    }),
    object.index &&
    `writeExtra(&object, ${names.internal("layout", object)}, v.Extra, ${spell(object.index, names).write})`,
    object.isCarrier && "writeCarried(&object, v.carried)",
    "object.endMap()",
  ];
}

function tupleWriter(tuple: TupleShape, names: GoNames): Lines {
  return [
    "tuple := w.beginElements()",
    tuple.fields.map((slot) => elementWriter("&tuple", valueOf(slot, names), spellSlot(slot, names, tuple))),
    tuple.rest && `writeRestElements(&tuple, v.Rest, ${spell(tuple.rest, names).write})`,
    "tuple.endList()",
  ];
}

/** The statement that writes an element of a tuple, or an argument. */
export function elementWriter(list: string, value: string, { write, isThere }: SlotSpelling): string {
  return isThere === undefined
    ? `writeElement(${list}, ${value}, ${write})`
    : `writeOptionalElement(${list}, ${isThere(value)}, ${value}, ${write})`;
}

function fieldReaders(struct: Struct, names: GoNames): Lines {
  const others = othersOf(struct);
  if (struct.fields.length === 0 && others === undefined) return [];
  const read = others && spell(others.shape, names).read;
  return [
    "switch index {",
    struct.fields.map((slot, index) => [
      `case ${index}:`,
      `\t${hasField(slot) ? `v.${names.of(slot)} = ` : ""}${spellSlot(slot, names, struct).read}(r)`,
    ]),
    read !== undefined && [
      "default:",
      struct.kind === "object" ? `\treadExtra(r, &v.Extra, ${read})` : `\tv.Rest = append(v.Rest, ${read}(r))`,
    ],
    "}",
  ];
}
