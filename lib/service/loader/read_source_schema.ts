import { runChild } from "../../host/sys/mod.ts";
import { CellError, type Code, MINUTE, toCellError } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { declareModule } from "../../schema/mod.ts";
import {
  loadCachedService,
  loadService,
  type Problem,
  type ReadResult,
  SchemaErrors,
} from "../../schema/typescript/mod.ts";
import { scanImports, type ScannedImports } from "./scan_imports.ts";
import { findPinnedSchema, liveSchema } from "../client/mod.ts";
import { assertTextsReadable } from "./text_import_encoding.ts";
import { remoteNode } from "../discovery/mod.ts";
import { explainUnknownServices } from "./explain_unknown_service.ts";

/** The exit code with which shells and posix_spawn report that a program could not be executed. */
const NOT_EXECUTABLE_EXIT = 127;
/**
 * The timeout for reading types, since some keep the compiler busy forever. A small board needs far less for the
 * largest packages.
 */
const READ_MS_MAX = 15 * MINUTE;

/**
 * Settings of the JavaScript engine for a child that reads types. It collects garbage as on a small machine, and leaves
 * out the last stage of compiling, which such a short run does not repay. Stripe's types then take 270 MB, not 440.
 */
const LOW_MEMORY_SETTINGS = { BUN_JSC_forceRAMSize: String(64 * 1024 * 1024), BUN_JSC_useFTLJIT: "0" };

/** The line of JSON that the schema-reading child prints. */
type ChildAnswer =
  | { result: ReadResult }
  | { problems: readonly Problem[] }
  | { error: { code: Code; message: string; data?: unknown } };

/**
 * Returns the service schema of a source file. It comes from the cache if none of the files involved has changed.
 * Otherwise the compiler reads it, in a child process if `schemaCommand` is given (see `RunOptions.schemaCommand`).
 */
export async function readSourceSchema(
  file: string,
  name: string,
  schemaCommand?: readonly string[],
): Promise<ReadResult> {
  try {
    return await readSchema(file, name, schemaCommand);
  } catch (error) {
    throw error instanceof SchemaErrors ? explainUnknownServices(error) : error;
  }
}

async function readSchema(file: string, name: string, schemaCommand?: readonly string[]): Promise<ReadResult> {
  const imports = scanImports(file);
  assertTextsReadable(imports);
  const options = await readOptions(file, name, imports);
  // A child cannot ask a remote node for the types of imported services.
  const needsRemote = remoteNode() !== undefined &&
    [...imports.services].some((service) => findPinnedSchema(file, service) === undefined);
  if (schemaCommand === undefined || needsRemote) return loadService(file, options);
  const cached = loadCachedService(file, options);
  return cached ?? await readInChild([...schemaCommand, file, name]) ?? await loadService(file, options);
}

/** The child's part of `readSourceSchema`: reads the file into the cache and prints what it found. */
export async function cacheSchema(file: string, name: string): Promise<void> {
  let answer: ChildAnswer;
  try {
    answer = { result: await loadService(file, await readOptions(file, name, scanImports(file))) };
  } catch (error) {
    const { code, message, data } = toCellError(error, "INTERNAL");
    answer = error instanceof SchemaErrors ? { problems: error.problems } : { error: { code, message, data } };
  }
  await Bun.write(Bun.stdout, `${JSON.stringify(answer)}\n`);
}

async function readOptions(file: string, name: string, imports: ScannedImports) {
  const declarations = await remoteDeclarations(file, name, imports);
  return { name, cacheDirectory: cacheDirectory(), remoteDeclarations: (service: string) => declarations.get(service) };
}

/**
 * Returns the type declarations of the services that a file imports, from the schemas saved in `.cell/types`, or else
 * from the running services.
 */
async function remoteDeclarations(
  file: string,
  ownName: string,
  imports: ScannedImports,
): Promise<Map<string, string>> {
  const declarations = new Map<string, string>();
  const add = async (service: string) => {
    const schema = findPinnedSchema(file, service) ?? await liveSchema(service, "start");
    if (schema !== undefined) declarations.set(service, declareModule({ ...schema, name: service }));
  };
  const services = [...imports.services].filter((service) => service !== ownName);
  await Promise.all(services.map(add));
  return declarations;
}

/** Reads a schema in a child process. Returns undefined if this program cannot execute itself, as under an emulator. */
async function readInChild(command: string[]): Promise<ReadResult | undefined> {
  const env = { ...process.env, ...LOW_MEMORY_SETTINGS };
  const endMs = performance.now() + READ_MS_MAX;
  const { stdout, stderr, exitCode, signalCode } = await runChild(command, {
    env,
    timeout: READ_MS_MAX,
    killSignal: "SIGKILL",
  });
  if (exitCode === NOT_EXECUTABLE_EXIT && stdout === "") return undefined;
  if (signalCode === "SIGKILL" && performance.now() >= endMs) {
    throw new CellError("DEADLINE_EXCEEDED", `reading types: it did not end within ${READ_MS_MAX / MINUTE} minutes`);
  }
  if (signalCode === "SIGKILL") {
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      "reading types: the kernel ended it, since memory was short. Stop something, or deploy the file from a machine with " +
        "more memory: cell deploy FILE --on NODE",
    );
  }
  let answer: ChildAnswer;
  try {
    answer = JSON.parse(stdout);
  } catch (error) {
    const how = `exit code ${exitCode} and without an answer. ${stderr.trim()}`;
    throw new CellError("INTERNAL", `reading types: ${command.join(" ")} ended with ${how}`, { cause: error });
  }
  if ("result" in answer) return answer.result;
  if ("problems" in answer) throw new SchemaErrors(answer.problems);
  throw new CellError(answer.error.code, answer.error.message, { data: answer.error.data });
}
