import asynchronous from "./runtime/asynchronous.py" with { type: "text" };
import blocking from "./runtime/blocking.py" with { type: "text" };
import carried from "./runtime/carried.py" with { type: "text" };
import channel from "./runtime/channel.py" with { type: "text" };
import client from "./runtime/client.py" with { type: "text" };
import connection from "./runtime/connection.py" with { type: "text" };
import containers from "./runtime/containers.py" with { type: "text" };
import errors from "./runtime/errors.py" with { type: "text" };
import frames from "./runtime/frames.py" with { type: "text" };
import methods from "./runtime/methods.py" with { type: "text" };
import packing from "./runtime/packing.py" with { type: "text" };
import scalars from "./runtime/scalars.py" with { type: "text" };
import sockets from "./runtime/sockets.py" with { type: "text" };
import unions from "./runtime/unions.py" with { type: "text" };
import unpacking from "./runtime/unpacking.py" with { type: "text" };

/** The runtime's files, each after the files that it imports. */
const FILES = [
  ...[errors, packing, unpacking, carried, scalars, containers, unions, methods],
  ...[frames, connection, sockets, channel, client, blocking, asynchronous],
];

const IMPORT = /^(?:import (\S+)|from (\S+) import (\([^)]*\)|.*))\n/gm;
const FILE_DOC = /^"""([\s\S]*?)"""\n/;
const TEXT_OR_COMMENT = /"""[\s\S]*?"""|"(?:[^"\\\n]|\\.)*"|#.*/g;

/** The runtime's files as one, without their imports. */
export const RUNTIME: string = FILES.map((file) => {
  const about = FILE_DOC.exec(file)![1]!.trim().replace(/^(?=.)/gm, " ").replace(/^/gm, "#");
  return `${about}\n\n${file.replace(FILE_DOC, "").replace(IMPORT, "").trim()}`;
}).join("\n\n\n");

/** The imports of the runtime from the standard library. */
export function runtimeImports(): string[] {
  const modules = new Set<string>();
  const names = new Map<string, Set<string>>();
  for (const [, module, source, imported] of FILES.join("").matchAll(IMPORT)) {
    if (module !== undefined) modules.add(module);
    else if (!source!.startsWith(".")) {
      names.set(source!, new Set([...names.get(source!) ?? [], ...imported!.match(/\w+/g)!]));
    }
  }
  return [
    ...[...modules].sort().map((module) => `import ${module}`),
    ...[...names.keys()].sort().map((source) => `from ${source} import ${[...names.get(source)!].sort().join(", ")}`),
  ];
}

/** The capitalized names that the runtime defines or uses. A type of the schema must not hide one. */
export const RUNTIME_NAMES: readonly string[] = RUNTIME.replace(TEXT_OR_COMMENT, "").match(/(?<![\w.])[A-Z]\w*/g)!;
