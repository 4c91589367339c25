import cellCall from "./runtime/CellCall.java" with { type: "text" };
import cellChannel from "./runtime/CellChannel.java" with { type: "text" };
import cellConnection from "./runtime/CellConnection.java" with { type: "text" };
import cellError from "./runtime/CellError.java" with { type: "text" };
import cellFrame from "./runtime/CellFrame.java" with { type: "text" };
import cellHandshake from "./runtime/CellHandshake.java" with { type: "text" };
import cellLocator from "./runtime/CellLocator.java" with { type: "text" };
import cellMethod from "./runtime/CellMethod.java" with { type: "text" };
import cellOptions from "./runtime/CellOptions.java" with { type: "text" };
import cellRetries from "./runtime/CellRetries.java" with { type: "text" };
import cellRunDirectory from "./runtime/CellRunDirectory.java" with { type: "text" };
import cellSignature from "./runtime/CellSignature.java" with { type: "text" };
import cellSocket from "./runtime/CellSocket.java" with { type: "text" };
import cellStream from "./runtime/CellStream.java" with { type: "text" };
import cellThreads from "./runtime/CellThreads.java" with { type: "text" };
import cellUpload from "./runtime/CellUpload.java" with { type: "text" };
import maybe from "./runtime/Maybe.java" with { type: "text" };
import wireCarried from "./runtime/WireCarried.java" with { type: "text" };
import wireCodec from "./runtime/WireCodec.java" with { type: "text" };
import wireCodecs from "./runtime/WireCodecs.java" with { type: "text" };
import wireField from "./runtime/WireField.java" with { type: "text" };
import wireLiterals from "./runtime/WireLiterals.java" with { type: "text" };
import wirePartFinder from "./runtime/WirePartFinder.java" with { type: "text" };
import wireReader from "./runtime/WireReader.java" with { type: "text" };
import wireRow from "./runtime/WireRow.java" with { type: "text" };
import wireStruct from "./runtime/WireStruct.java" with { type: "text" };
import wireToken from "./runtime/WireToken.java" with { type: "text" };
import wireTrail from "./runtime/WireTrail.java" with { type: "text" };
import wireUnion from "./runtime/WireUnion.java" with { type: "text" };
import wireUnknown from "./runtime/WireUnknown.java" with { type: "text" };
import wireWriter from "./runtime/WireWriter.java" with { type: "text" };

/**
 * The runtime's files in output order: the public API, then the call layers from top to bottom, then the value codecs.
 */
const FILES = [
  ...[cellError, cellOptions, cellStream, maybe],
  ...[cellChannel, cellSignature, cellMethod, cellCall, cellRetries, cellUpload],
  ...[cellLocator, cellRunDirectory, cellHandshake, cellConnection],
  ...[cellSocket, cellFrame, cellThreads],
  ...[wireCodec, wireCodecs, wireLiterals, wireField, wireStruct, wireCarried, wireUnion, wirePartFinder],
  ...[wireUnknown, wireTrail, wireWriter, wireReader, wireToken, wireRow],
];

const IMPORT = /^import .*;\n+/gm;

/** The runtime's imports, sorted. Generated code needs no others. */
export const RUNTIME_IMPORTS: readonly string[] = [
  ...new Set(FILES.flatMap((file) => file.match(IMPORT) ?? []).map((line) => line.trim())),
].sort();

/** The runtime's types as members of the client's class, not yet indented. Those that were not public are private. */
export const RUNTIME_TYPES: readonly string[] = FILES.map((file) =>
  file.replace(IMPORT, "").trimEnd()
    .replace(/^(?=(?:final |abstract )?(?:class|record|enum) )/m, "private ")
    .replace(/^(public|private) (?=(?:final|abstract) class )/m, "$1 static ")
);

const COMMENTS_AND_LITERALS = /'(?:\\.|[^'\\])'|"(?:\\.|[^"\\])*"|\/\*[^]*?\*\/|\/\/.*/g;

/** The type names that the runtime uses, which generated types must not shadow. */
export const RUNTIME_NAMES: readonly string[] = [
  ...new Set(RUNTIME_TYPES.join("\n").replace(COMMENTS_AND_LITERALS, "").match(/(?<![\w.])[A-Z]\w*[a-z]\w*/g)),
];
