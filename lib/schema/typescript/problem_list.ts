import type ts from "typescript";
import type { Type } from "../types/mod.ts";
import { locate, type Problem } from "./problems.ts";
import type { Place } from "./place.ts";

/** The placeholder for a type that could not be read, so that reading continues and finds the other problems. */
export const UNREADABLE: Type = { kind: "unknown" };

/** A path in a message is cut in its middle after this many characters. */
const PATH_LENGTH_MAX = 200;

/** Collects problems, without duplicates. */
export class ProblemList {
  /** Whether a type was unresolved. Loading more declarations might resolve it. */
  hasUnknownType = false;
  /** Whether an import was unresolved. An ambient module declaration might still cover it. */
  hasUnknownModule = false;
  /** Whether a type exceeded the nesting limit, as an infinitely nested type does. */
  isTooDeep = false;
  /** Diagnostics that do not prevent the file from being a service. */
  readonly warnings = new Map<string, Problem>();
  /** For each problem about an `any` that nobody has written, the offsets of the declaration that has that type. */
  readonly inferredAny = new Map<Problem, { start: number; end: number }>();
  private readonly found = new Map<string, Problem>();

  add(place: Place, message: string, hint: string, missing?: Problem["missing"]): void {
    const file = place.node.getSourceFile();
    const start = place.node.getStart(file);
    this.addAt(file, start, place.node.getEnd() - start, {
      path: place.path,
      message,
      hint,
      ...missing && { missing },
    });
  }

  /** Records that the compiler has inferred `any`, which a type error may have caused. */
  addInferredAny(place: Place, message: string, hint: string): void {
    const count = this.found.size;
    this.add(place, message, hint);
    const { pos: start, end } = place.node.parent ?? place.node;
    if (this.found.size > count) this.inferredAny.set([...this.found.values()].at(-1)!, { start, end });
  }

  /** Records that a type cannot be read, and returns the placeholder for it. */
  refuse(place: Place, message: string, hint: string): Type {
    this.add(place, message, hint);
    return UNREADABLE;
  }

  /** Records a warning at a location. */
  warn(place: Place, message: string): void {
    const file = place.node.getSourceFile();
    const start = place.node.getStart(file);
    this.addAt(file, start, place.node.getEnd() - start, { path: place.path, message }, this.warnings);
  }

  addAt(
    file: ts.SourceFile,
    offset: number,
    length: number,
    { path = "", message, hint = "", missing }: Partial<Problem> & { message: string },
    list = this.found,
  ): void {
    const key = `${file.fileName}:${offset}:${message}`;
    if (list.has(key)) return;
    list.set(key, {
      file: file.fileName,
      ...locate(file.text, offset, length),
      path: shortened(path),
      message,
      hint,
      ...missing && { missing },
    });
  }

  /** Returns the problems in source order. */
  sorted(list: ReadonlyMap<string, Problem> = this.found): Problem[] {
    const order = (a: Problem, b: Problem): number =>
      a.file < b.file ? -1 : a.file > b.file ? 1 : a.line - b.line || a.column - b.column;
    return [...list.values()].sort(order);
  }

  get size(): number {
    return this.found.size;
  }
}

function shortened(path: string): string {
  if (path.length <= PATH_LENGTH_MAX) return path;
  return `${path.slice(0, PATH_LENGTH_MAX / 2)}...${path.slice(-PATH_LENGTH_MAX / 2)}`;
}
