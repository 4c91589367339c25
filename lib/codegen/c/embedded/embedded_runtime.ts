import { joined } from "../c_runtime.ts";
import call from "./runtime/call.h" with { type: "text" };
import decimal from "./runtime/decimal.h" with { type: "text" };
import decode from "./runtime/decode.h" with { type: "text" };
import encode from "./runtime/encode.h" with { type: "text" };
import http from "./runtime/http.h" with { type: "text" };
import shared from "./runtime/public.h" with { type: "text" };
import scalars from "./runtime/scalars.h" with { type: "text" };
import scan from "./runtime/scan.h" with { type: "text" };
import tables from "./runtime/type.h" with { type: "text" };

/** The types and inline functions that users see. */
export function embeddedDeclarations(): string {
  return joined(shared);
}

/** Returns the source of the embedded runtime, each file after those that it includes. All its functions are static. */
export function embeddedRuntime(): string {
  return joined(tables, decimal, encode, scan, scalars, decode, http, call);
}
