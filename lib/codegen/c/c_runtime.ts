import call from "./runtime/call.h" with { type: "text" };
import connection from "./runtime/connection.h" with { type: "text" };
import decode from "./runtime/decode.h" with { type: "text" };
import dialer from "./runtime/dialer.h" with { type: "text" };
import encode from "./runtime/encode.h" with { type: "text" };
import error from "./runtime/error.h" with { type: "text" };
import frame from "./runtime/frame.h" with { type: "text" };
import link from "./runtime/link.h" with { type: "text" };
import memory from "./runtime/memory.h" with { type: "text" };
import pool from "./runtime/pool.h" with { type: "text" };
import shared from "./runtime/public.h" with { type: "text" };
import reader from "./runtime/reader.h" with { type: "text" };
import refusal from "./runtime/refusal.h" with { type: "text" };
import session from "./runtime/session.h" with { type: "text" };
import sockets from "./runtime/sockets.h" with { type: "text" };
import system from "./runtime/system.h" with { type: "text" };
import token from "./runtime/token.h" with { type: "text" };
import tables from "./runtime/type.h" with { type: "text" };
import variants from "./runtime/variants.h" with { type: "text" };
import writer from "./runtime/writer.h" with { type: "text" };

/** The runtime's files, each after the files that it includes. */
const PARTS = [
  system,
  memory,
  error,
  refusal,
  token,
  reader,
  writer,
  tables,
  encode,
  variants,
  decode,
  frame,
  session,
  link,
  sockets,
  pool,
  connection,
  dialer,
  call,
];

/** Concatenates runtime files, without their local includes and `#pragma once`. */
export function joined(...files: string[]): string {
  return files.map((file) => file.replace(/^(?:#pragma once|#include ".*")\n/gm, "").trimEnd()).join("\n\n")
    .replace(/\n{3,}/g, "\n\n");
}

/** The types and inline functions that users see. */
export function sharedDeclarations(): string {
  return joined(shared);
}

/** Returns the source of the C runtime. All its functions are static. */
export function cRuntime(): string {
  return joined(...PARTS);
}
