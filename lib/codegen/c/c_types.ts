import {
  type Declarations,
  type ListShape,
  type MapShape,
  nameWithin,
  pascalCase,
  Scope,
  type Shape,
  type Slot,
  snakeCase,
  upperSnakeCase,
} from "../model/mod.ts";
import { sharedDeclarations } from "./c_runtime.ts";
import { asciiName, KEYWORDS, MEMBER_MACROS } from "./c_syntax.ts";

/** The C library functions that a generated name could clash with: the service `timer` may have a method `create`. */
const LIBRARY_FUNCTIONS =
  ("aio_cancel aio_error aio_read aio_return aio_suspend aio_write aligned_alloc at_quick_exit " +
    "bsd_signal call_once canonicalize_file_name clock_adjtime clock_getcpuclockid clock_getres " +
    "clock_gettime clock_nanosleep clock_settime close_range copy_file_range explicit_bzero " +
    "get_current_dir_name group_member mq_close mq_notify mq_open mq_receive mq_send mq_unlink " +
    "name_to_handle_at on_exit open_by_handle_at open_memstream quick_exit random_r " +
    "sched_get_priority_max sched_get_priority_min sched_getaffinity sched_getcpu sched_getparam " +
    "sched_getscheduler sched_rr_get_interval sched_setaffinity sched_setparam sched_setscheduler " +
    "sched_yield secure_getenv sem_close sem_destroy sem_init sem_open sem_post sem_unlink sem_wait " +
    "shm_open shm_unlink sync_file_range sysv_signal timer_create timer_delete timer_getoverrun " +
    "timer_gettime timer_settime timespec_get timespec_getres va_arg va_copy va_end va_list va_start").split(" ");

/** Whole families of the C library's functions, types and constants: `pthread_create`, `size_t`. */
const LIBRARY_FAMILIES = /^(?:cnd|epoll|mtx|posix|pthread|thrd|tss)_|^(?:POSIX|PTHREAD)_|_t$/;

/** The functions that every client has. Their names begin with `PREFIX_client_`. */
const OWN_FUNCTIONS = ["new", "with_timeout", "connect", "cancel", "close", "free"];

const SCALAR_TYPES: Readonly<Record<string, string>> = {
  unknown: "cell_value",
  nil: "cell_unit",
  constant: "cell_unit",
  boolean: "bool",
  string: "cell_string",
  bytes: "cell_bytes",
  date: "cell_date",
  bigint: "cell_bigint",
  f32: "float",
  f64: "double",
};

/**
 * The members of a generated C struct that represent one property or tuple element (a slot): its value and its flags.
 */
export interface Member {
  readonly slot: Slot;
  /** The value's shape, without nullability. */
  readonly shape: Shape;
  /** The name of the member that holds the value. Undefined if the shape has only one value. */
  readonly value: string | undefined;
  /** The name of the presence flag of an optional or nullable slot. A pointer needs no flag. */
  readonly has: string | undefined;
  /** The name of the null flag of a slot that is both optional and nullable. */
  readonly isNull: string | undefined;
}

/**
 * Assigns C names to a model's shapes. Functions look like `hello_greet`, types like `HelloRequest`, and constants like
 * `HELLO_COLOR_RED`.
 */
export class CTypes {
  readonly clientName: string;
  /** The requested structs that have no name in the model: lists, maps and nullable values. */
  readonly containers = new Map<string, { readonly name: string; readonly shape: Shape }>();
  /** When generating a single type's file, that type's name. It replaces the prefix in all other names. */
  readonly #root: string | undefined;
  readonly #scope: Scope;
  readonly #globals = new Set<string>();
  readonly #names = new Map<unknown, string>();

  constructor(model: Declarations, readonly prefix: string, readonly warn: (message: string) => void) {
    this.#root = "root" in model ? pascalCase(model.name) : undefined;
    this.clientName = `${pascalCase(prefix)}Client`;
    const own = [
      ...[this.clientName, ...OWN_FUNCTIONS.map((name) => `${prefix}_client_${name}`)],
      ...["CLIENT_H", "CLIENT_C", "IMPLEMENTATION"].map((name) => `${prefix.toUpperCase()}_${name}`),
      ...sharedDeclarations().match(/\bcell_\w+/gi)!,
    ];
    for (const name of own) this.#globals.add(name);
    this.#scope = new Scope(new Set([...KEYWORDS, ...LIBRARY_FUNCTIONS, ...own]), warn);
    for (const method of model.methods) this.functionName(method, method.name);
    for (const declaration of model.declarations) this.typeName(declaration, declaration.name);
  }

  /** Allocates a global identifier. The same key always returns the same name. */
  #global(key: unknown, wanted: string, words: string): string {
    const suffix = LIBRARY_FAMILIES.test(wanted) || MEMBER_MACROS.test(wanted) ? "_" : "";
    const name = this.#names.getOrInsertComputed(key, () => this.#scope.claim(asciiName(wanted) + suffix, words));
    this.#globals.add(name);
    return name;
  }

  functionName(key: unknown, words: string): string {
    return this.#global(key, `${this.prefix}_${snakeCase(words)}`, words);
  }

  typeName(key: unknown, words: string): string {
    const name = pascalCase(words);
    return this.#global(key, this.#root ? nameWithin(this.#root, name) : pascalCase(this.prefix) + name, words);
  }

  /** The constant of an enum's member, or of a union's variant. */
  constantName(owner: { name: string }, member: { name: string }): string {
    const parts = [this.#root ?? this.prefix.toUpperCase(), upperSnakeCase(owner.name), upperSnakeCase(member.name)];
    return this.#global(member, parts.join("_"), `${owner.name} ${member.name}`);
  }

  /** Returns unique identifiers for parameters or members. None shadows a type that a later one needs. */
  localNames(named: readonly { name: string }[], taken: readonly string[]): string[] {
    const scope = new Scope(new Set([...KEYWORDS, ...taken]), this.warn);
    return named.map(({ name }) => {
      const wanted = asciiName(snakeCase(name));
      const isTaken = this.#globals.has(wanted) || MEMBER_MACROS.test(wanted) || /^(?:size|u?int\d+)_t$/.test(wanted);
      return scope.claim(isTaken ? `${wanted}_` : wanted, name);
    });
  }

  /** Returns the C struct members for the properties or tuple elements `slots`. Their names avoid those in `taken`. */
  members(slots: readonly Slot[], taken: readonly string[]): Member[] {
    const values = this.localNames(slots, taken);
    const flags = new Scope(new Set([...values, ...taken]), this.warn);
    return slots.map((slot, index) => {
      const shape = slot.shape.kind === "nullable" ? slot.shape.of : slot.shape;
      const isNullable = shape !== slot.shape;
      const stem = values[index]!.replace(/_$/, "");
      return {
        slot,
        shape,
        value: isUnit(shape) ? undefined : values[index],
        has: (slot.isOptional || isNullable) && !slot.isIndirect ? flags.claim(`has_${stem}`) : undefined,
        isNull: slot.isOptional && isNullable ? flags.claim(`${stem}_is_null`) : undefined,
      };
    });
  }

  /** Returns the C type of a shape. */
  type(shape: Shape): string {
    if ("name" in shape) return this.typeName(shape, shape.name);
    const parts = partsOf(shape);
    if (parts.length === 0) {
      return SCALAR_TYPES[shape.kind] ?? `${shape.kind.replace("i", "int").replace("u", "uint")}_t`;
    }
    const key = [shape.kind, ...parts.map((part) => this.type(part))].join(" ");
    const name = this.typeName(key, wordsOf(shape));
    if (!this.containers.has(key)) this.containers.set(key, { name, shape });
    return name;
  }

  /** The struct of a map's key and value. */
  entryType({ key, value }: MapShape): string {
    return this.typeName(`entry ${this.type(key)} ${this.type(value)}`, `${wordsOf(key)} ${wordsOf(value)} entry`);
  }
}

function partsOf(shape: Shape): Shape[] {
  if (shape.kind === "map") return [shape.key, shape.value];
  return shape.kind === "list" ? [shape.items] : shape.kind === "nullable" ? [shape.of] : [];
}

function wordsOf(shape: Shape): string {
  if ("name" in shape) return shape.name;
  const parts = partsOf(shape).map(wordsOf).join(" ");
  if (shape.kind === "nullable") return `nullable ${parts}`;
  // Name a list of nullable strings `ListOfNullableString`, because `NullableStringList` could also mean a nullable
  // list.
  if (parts !== "") return parts.startsWith("nullable ") ? `${shape.kind} of ${parts}` : `${parts} ${shape.kind}`;
  return SCALAR_TYPES[shape.kind]?.replace("cell_", "") ?? shape.kind;
}

/** Returns the shape of a list of `items`, which holds a tuple's rest elements or a method's rest arguments. */
export function listOf(items: Shape): ListShape {
  return { kind: "list", id: -1, text: "an array", items };
}

/** Returns the only field, `value`, of the C struct that wraps a nullable value. */
export function nullableSlot(shape: Shape): Slot {
  return { name: "value", doc: { lines: [] }, shape, isOptional: false, isIndirect: false };
}

/** Whether a shape has only one value, so that nothing needs to hold it. */
export function isUnit({ kind }: Shape): boolean {
  return kind === "nil" || kind === "constant";
}

/** Whether a shape's values contain no pointers, so that a result need not be freed. */
export function isCopied(shape: Shape): boolean {
  if (shape.kind === "nullable") return isCopied(shape.of);
  return isUnit(shape) || /^(?:[iuf]\d+|bigint|boolean|date|enum)$/.test(shape.kind);
}
