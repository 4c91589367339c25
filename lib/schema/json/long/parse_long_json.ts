import { KIB, setBounded } from "../../../base/mod.ts";
import { cutJson, type LongValue, type Piece, unexpected } from "./cut_json.ts";
import { KeyIndex } from "./key_index.ts";
import { parsePiece } from "./parse_piece.ts";
import { listView, objectView } from "./views.ts";

/**
 * The maximum length of JSON text that is parsed at once instead of lazily. That is faster, and takes no more memory
 * than the garbage between two collections.
 */
const WHOLE_LENGTH_MAX = 512 * KIB;
const VALUES_PER_PIECE = 2048;
/** The number of most recently read pieces of a long JSON text that are cached in parsed form. */
const PARSED_PIECES_MAX = 4;
/**
 * The parser forces a garbage collection after this many values, where a key and an object count as three. Otherwise
 * the runtime lets the heap grow by 100 MiB or more before it collects.
 */
const VALUES_PER_COLLECTION = 40 * VALUES_PER_PIECE;
/**
 * The string that replaces a large array or object while the JSON around it is parsed. It is random, so no client can
 * send it.
 */
const PLACEHOLDER = crypto.randomUUID();

/** The parsed elements of one piece of a long JSON array or object. `keys` is empty for an array. */
interface ParsedPiece {
  readonly keys: readonly string[];
  readonly values: unknown[];
}

/**
 * Parses JSON like `parseJson`. In a long text, large arrays and objects become read-only views that parse their
 * elements on access.
 */
export function parseLongJson(text: string, what: string): unknown {
  return text.length <= WHOLE_LENGTH_MAX
    ? parsePiece(text, what)
    : new PieceReader(text, what, VALUES_PER_PIECE).read();
}

/** Reads one text in pieces of about `valuesPerPiece` values. */
export class PieceReader {
  readonly #parsed = new Map<Piece, ParsedPiece>();
  readonly #views = new Map<LongValue, unknown>();
  #last: { readonly piece: Piece; readonly parsed: ParsedPiece } | undefined;
  #uncollected = 0;

  constructor(private readonly text: string, private readonly what: string, private readonly valuesPerPiece: number) {}

  /** Throws INVALID_ARGUMENT unless the whole text is JSON. */
  read(): unknown {
    const whole = cutJson(this.text, this.what, this.valuesPerPiece);
    const json = parsePiece(this.#textOf(whole), this.what);
    return whole.long === undefined ? json : this.#viewOf(whole.long);
  }

  #viewOf(long: LongValue): unknown {
    const { pieces } = long;
    const isList = this.text[long.start] === "[";
    const index = isList ? undefined : new KeyIndex();
    /** The position of each piece's first member, and the number of members. */
    const firsts = [0];
    for (const piece of pieces) {
      if (piece.long !== undefined) this.#views.set(piece.long, this.#viewOf(piece.long));
      const { keys, values } = this.#parse(piece, isList);
      if (values.length === 0) throw unexpected(this.text, piece.end, this.what);
      const first = firsts.at(-1)!;
      keys.forEach((key, at) => index!.set(key, first + at));
      firsts.push(first + values.length);
    }
    let current = 0;
    const memberAt = <Member>(position: number, of: (piece: ParsedPiece) => readonly Member[]): Member => {
      while (position < firsts[current]!) current--;
      while (position >= firsts[current + 1]!) current++;
      return of(this.#parse(pieces[current]!, isList))[position - firsts[current]!]!;
    };
    const count = firsts.at(-1)!;
    const valueAt = (position: number) => memberAt(position, ({ values }) => values);
    if (index === undefined) return listView(count, valueAt);
    return objectView({ count, index, valueAt, keyAt: (position) => memberAt(position, ({ keys }) => keys) });
  }

  #parse(piece: Piece, isList: boolean): ParsedPiece {
    if (piece !== this.#last?.piece) {
      this.#last = { piece, parsed: this.#parsed.get(piece) ?? this.#parseAnew(piece, isList) };
    }
    return this.#last.parsed;
  }

  #parseAnew(piece: Piece, isList: boolean): ParsedPiece {
    if (this.#uncollected > VALUES_PER_COLLECTION) {
      Bun.gc(true);
      this.#uncollected = 0;
    }
    const text = this.#textOf(piece);
    const json = parsePiece(isList ? `[${text}]` : `{${text}}`, this.what) as object;
    const values = isList ? json as unknown[] : Object.values(json);
    if (piece.long !== undefined) values[values.indexOf(PLACEHOLDER)] = this.#views.get(piece.long);
    const parsed = { keys: isList ? [] : Object.keys(json), values };
    setBounded(this.#parsed, piece, parsed, PARSED_PIECES_MAX);
    const objectCount = values.reduce((count: number, value) => count + Number(typeof value === "object"), 0);
    this.#uncollected += piece.valueCount + 2 * (parsed.keys.length + objectCount);
    return parsed;
  }

  #textOf({ start, end, long }: Piece): string {
    const { text } = this;
    if (long === undefined) return text.slice(start, end);
    const after = text.slice(long.end, end).search(/[^ \t\r\n]/);
    if (after !== -1) throw unexpected(text, long.end + after, this.what);
    return `${text.slice(start, long.start)}"${PLACEHOLDER}"`;
  }
}
