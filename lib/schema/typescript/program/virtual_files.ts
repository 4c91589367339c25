/** The virtual folder of the declaration files that exist only for the compiler. */
const FOLDER = "/$cell";
const REMOTE = `${FOLDER}/remote/`;

/** The globals of TypeScript, the web platform and the runtime, as far as they are needed. */
export const LIBRARY_FILE = `${FOLDER}/library.d.ts`;
/** The declarations of the "cell" module. */
export const SDK_FILE = `${FOLDER}/cell.d.ts`;
/** The folder with the types of Bun and Node. */
export const RUNTIME_TYPES_FOLDER = `${FOLDER}/types`;

/** Whether a path is in the virtual folder. */
export function isVirtual(path: string): boolean {
  return path.startsWith(`${FOLDER}/`);
}

/** The file with the declarations of another service. */
export function remoteFile(service: string): string {
  return `${REMOTE}${encodeURIComponent(service)}.d.ts`;
}

/** The service whose declarations a file has. */
export function serviceOfRemoteFile(path: string): string | undefined {
  return path.startsWith(REMOTE) ? decodeURIComponent(path.slice(REMOTE.length, -".d.ts".length)) : undefined;
}

/** Returns the path of a virtual file that declares a module without types. */
export function untypedModuleFile(specifier: string): string {
  return `${FOLDER}/untyped/${encodeURIComponent(specifier)}.d.ts`;
}

/** Returns the path of the virtual declaration for an imported asset, such as a text, an image or a table. */
export function assetFile(specifier: string): string {
  return specifier.endsWith(".txt") ? `${FOLDER}/text.d.ts` : `${FOLDER}/asset.d.ts`;
}

/** The text of an `untypedModuleFile` or `assetFile`; undefined for other paths. */
export function placeholderText(path: string): string | undefined {
  if (path === `${FOLDER}/text.d.ts`) return "declare const text: string; export default text;";
  if (path === `${FOLDER}/asset.d.ts`) return "declare const content: any; export = content;";
  const prefix = `${FOLDER}/untyped/`;
  if (!path.startsWith(prefix)) return undefined;
  return `declare module ${JSON.stringify(decodeURIComponent(path.slice(prefix.length, -".d.ts".length)))};`;
}
