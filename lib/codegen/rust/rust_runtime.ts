import absence from "./runtime/absence.rs" with { type: "text" };
import call from "./runtime/call.rs" with { type: "text" };
import carried from "./runtime/carried.rs" with { type: "text" };
import client from "./runtime/client.rs" with { type: "text" };
import codec from "./runtime/codec.rs" with { type: "text" };
import connection from "./runtime/connection.rs" with { type: "text" };
import dialer from "./runtime/dialer.rs" with { type: "text" };
import error from "./runtime/error.rs" with { type: "text" };
import frame from "./runtime/frame.rs" with { type: "text" };
import link from "./runtime/link.rs" with { type: "text" };
import literal from "./runtime/literal.rs" with { type: "text" };
import root from "./runtime/mod.rs" with { type: "text" };
import msgpack from "./runtime/msgpack.rs" with { type: "text" };
import object from "./runtime/object.rs" with { type: "text" };
import owner from "./runtime/owner.rs" with { type: "text" };
import refusal from "./runtime/refusal.rs" with { type: "text" };
import request from "./runtime/request.rs" with { type: "text" };
import session from "./runtime/session.rs" with { type: "text" };
import sockets from "./runtime/sockets.rs" with { type: "text" };
import tuple from "./runtime/tuple.rs" with { type: "text" };
import value from "./runtime/value.rs" with { type: "text" };
import variants from "./runtime/variants.rs" with { type: "text" };
import waiting from "./runtime/waiting.rs" with { type: "text" };
import { indented, lines } from "../model/mod.ts";

const MODULES: Readonly<Record<string, string>> = {
  absence,
  call,
  carried,
  client,
  codec,
  connection,
  dialer,
  error,
  frame,
  link,
  literal,
  msgpack,
  object,
  owner,
  refusal,
  request,
  session,
  sockets,
  tuple,
  value,
  variants,
  waiting,
};

/** The body of the module `runtime`: its files as modules inside it. */
export function rustRuntime(): string {
  return root.trimEnd().replace(
    /^mod (\w+);$/gm,
    (_, name: string) => lines(`mod ${name} {`, indented("    ", MODULES[name]!.trimEnd()), "}", ""),
  ).replaceAll("\n\n\n", "\n\n");
}
