import type ts from "typescript";
import { compareText } from "../../base/mod.ts";
import type { Type } from "../types/mod.ts";
import { locate, type Problem } from "./problems.ts";
import type { Place } from "./place.ts";

/** The placeholder for a type that could not be read, so that reading continues and finds the other problems. */
export const UNREADABLE: Type = { kind: "unknown" };

/** A path in a message is cut in its middle after this many characters. */
const PATH_LENGTH_MAX = 200;

type Details = Partial<Pick<Problem, "path" | "hint">> & { message: string; missing?: Problem["missing"] };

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
    this.addOn(place.node, { path: place.path, message, hint, missing });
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
    this.addOn(place.node, { path: place.path, message }, this.warnings);
  }

  /** Records a problem that marks a whole node. */
  addOn(node: ts.Node, details: Details, list = this.found): void {
    this.addAt(node.getSourceFile(), node.getStart(), node.getWidth(), details, list);
  }

  addAt(file: ts.SourceFile, offset: number, length: number, details: Details, list = this.found): void {
    const { path = "", message, hint = "", missing } = details;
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
    return [...list.values()].sort((a, b) => compareText(a.file, b.file) || a.line - b.line || a.column - b.column);
  }

  get size(): number {
    return this.found.size;
  }
}

function shortened(path: string): string {
  if (path.length <= PATH_LENGTH_MAX) return path;
  return `${path.slice(0, PATH_LENGTH_MAX / 2)}...${path.slice(-PATH_LENGTH_MAX / 2)}`;
}
