import type ts from "typescript";

/** The names that source files use. */
export class MentionedNames {
  readonly identifiers = new Set<string>();
  readonly words = new Set<string>();

  add(file: ts.SourceFile): void {
    // The parser's identifier table is a private API. The fallback is every word of the file, including comments.
    const { identifiers } = file as { identifiers?: ReadonlyMap<string, string> };
    // Skip the comments of declaration files. They contain no types, and packages have megabytes of them.
    const words = file.isDeclarationFile && identifiers !== undefined
      ? identifiers.keys()
      : file.text.match(/[\p{ID_Start}_$][\p{ID_Continue}$]*/gu) ?? [];
    for (const word of words) this.words.add(word);
    for (const name of identifiers?.keys() ?? words) this.identifiers.add(name);
  }
}
