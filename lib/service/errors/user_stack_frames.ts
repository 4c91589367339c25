/** The maximum number of stack frames shown. */
const FRAMES_MAX = 20;
/** Where the bundler puts what it compiled into the binary. */
const COMPILED_ROOT = "/$bunfs/";
const IS_FRAME_OF_FILE = /^\s+at (?:.*\()?(?:async )?(?:file:\/\/)?\//;

/** Matches the folder of a package in a path. It is named after a hash, and means nothing to the user. */
const PACKAGE_PATH = /(?:file:\/\/)?\/[^\s():"']*\/packages\/[0-9a-f]{64}\/(?:app\/)?/g;

/** Strips package folders from the paths in a text, leaving the file names as they were packed. */
export function withoutPackagePath(text: string): string {
  return text.replace(PACKAGE_PATH, "");
}

/**
 * The lines of an error's stack that lie in the user's files, innermost first, as "    at name (file:line:column)". In the
 * compiled binary our own frames have relative paths and the runtime's have none.
 */
export function userFrames({ stack }: { stack?: string }): string[] {
  // User code may have put anything there, with Error.prepareStackTrace for instance.
  const lines = typeof stack === "string" ? stack.split("\n") : [];
  return lines.filter((line) => IS_FRAME_OF_FILE.test(line) && !line.includes(COMPILED_ROOT))
    .slice(0, FRAMES_MAX).map(withoutPackagePath);
}
