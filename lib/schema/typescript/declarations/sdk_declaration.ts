import { sdkDeclarations } from "./embed_declarations.ts" with { type: "macro" };

/** Returns the text of sdk/cell.d.ts, the type declarations of the "cell" module. */
export function sdkDeclaration(): string {
  return sdkDeclarations();
}
