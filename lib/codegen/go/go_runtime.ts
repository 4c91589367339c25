import call from "./runtime/call.go" with { type: "text" };
import carried from "./runtime/carried.go" with { type: "text" };
import channel from "./runtime/channel.go" with { type: "text" };
import collections from "./runtime/collections.go" with { type: "text" };
import connection from "./runtime/connection.go" with { type: "text" };
import errors from "./runtime/errors.go" with { type: "text" };
import frames from "./runtime/frames.go" with { type: "text" };
import handshake from "./runtime/handshake.go" with { type: "text" };
import inbox from "./runtime/inbox.go" with { type: "text" };
import invocation from "./runtime/invocation.go" with { type: "text" };
import json from "./runtime/json.go" with { type: "text" };
import literals from "./runtime/literals.go" with { type: "text" };
import locate from "./runtime/locate.go" with { type: "text" };
import optional from "./runtime/optional.go" with { type: "text" };
import outbox from "./runtime/outbox.go" with { type: "text" };
import reader from "./runtime/reader.go" with { type: "text" };
import refusal from "./runtime/refusal.go" with { type: "text" };
import retries from "./runtime/retries.go" with { type: "text" };
import structs from "./runtime/structs.go" with { type: "text" };
import token from "./runtime/token.go" with { type: "text" };
import unions from "./runtime/unions.go" with { type: "text" };
import unknown from "./runtime/unknown.go" with { type: "text" };
import upload from "./runtime/upload.go" with { type: "text" };
import writer from "./runtime/writer.go" with { type: "text" };

/**
 * The runtime's files in output order: the public API, then the call layers from top to bottom, then the value codecs.
 */
const FILES = [
  ...[
    errors,
    optional,
    channel,
    invocation,
    retries,
    upload,
    locate,
    handshake,
    connection,
    call,
    inbox,
    outbox,
    frames,
  ],
  ...[refusal, writer, token, reader, collections, structs, carried, literals, unions, unknown, json],
];

const PREAMBLE = /^package runtime\n\n(?:import (?:\([^)]*\)|"[^"]*")\n\n)?/;

/** The packages that the runtime imports, quoted and sorted. Generated code needs no others. */
export const RUNTIME_IMPORTS: readonly string[] = [
  ...new Set(FILES.flatMap((file) => PREAMBLE.exec(file)![0].match(/"[^"]*"/g) ?? [])),
].sort();

/** The runtime's declarations, as part of one file. */
export const RUNTIME_TEXT: string = FILES.map((file) => file.replace(PREAMBLE, "")).join("\n");

/** The names that the runtime declares in the package. */
export const RUNTIME_NAMES: readonly string[] = [
  ...RUNTIME_TEXT.match(/(?<=^(?:func|type|var|const) )\w+/gm)!,
  ...RUNTIME_TEXT.match(/^(?:var|const) \([^]*?^\)/gm)!.flatMap((group) => group.match(/(?<=^\t)\w+/gm)!),
];
