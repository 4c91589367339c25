/** Next puts only files with a hash or the build's id in their path below this folder. */
const NEXT_STATIC = /\/_next\/static\/(?!development\/)/;
const CODE = /\.(?:m?js|css|woff2?|wasm)$/;
const MEDIA = /\.(?:[ot]tf|png|jpe?g|gif|svg|webp|avif|ico|mp[34]|webm)$/;
/** Pages and source maps. A deploy that deletes one must withdraw it, and no open tab needs it. */
const NEVER_HASHED = /\.(?:html?|map)$/i;
/** Matches a hexadecimal hash before the extension, as in main.3f2a9c1b.js. */
const HEX_HASH = /[.-](?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,}(?:\.chunk)?\.\w+$/;
/** Captures the eight characters that Vite puts before the extension. */
const VITE_SUFFIX = /[.-]([\w-]{8})\.\w+$/;
/** The suffixes that people write: SemiBold, myWidget, 1024x768; en-us-v2; i18nData; IMG_1234. Few hashes match. */
const WORDS = [
  /^(?:[a-z]{2})?(?:[A-Z]?[a-z]{3,}|[vVx]?\d+x?|[-_])+$/,
  /^[a-z\d]*[-_][a-z\d_-]*$/,
  /^[a-z]{4,}\d+[a-z]+$|^[a-z]\d+[a-z]?[A-Z]?[a-z]{3,}$/,
  /^[A-Z]+[-_]?\d*$/,
];
/** No file system has longer names. The limit bounds the time that a client can spend in these patterns. */
const NAME_LENGTH_MAX = 255;

/** Whether a path has room for a hash, and is no page or source map. This holds for every hashed asset. */
export function mayBeHashed(path: string): boolean {
  const name = fileNameOf(path);
  if (name.length > NAME_LENGTH_MAX || NEVER_HASHED.test(name)) return false;
  return isNextStatic(path) || /[\w-]{8}(?:\.chunk)?\.\w+$/.test(name);
}

/** Whether a path names a script, style, font or image that is most likely hashed. */
export function looksHashed(path: string): boolean {
  return mayBeHashed(path) && (isCode(path) || isMedia(path)) &&
    (isNextStatic(path) || hasHexHash(path) || viteSuffixOf(path) === "random");
}

/** Whether a URL's path lies in the folder of Next's hashed files. */
export function isNextStatic(path: string): boolean {
  return NEXT_STATIC.test(path);
}

/** Whether a path names a script, a style or a web font. */
export function isCode(path: string): boolean {
  return CODE.test(path);
}

/** Whether a path names an image, a video, a sound or a desktop font. */
export function isMedia(path: string): boolean {
  return MEDIA.test(path);
}

/** Whether a file's name ends in a hexadecimal hash. */
export function hasHexHash(path: string): boolean {
  return HEX_HASH.test(fileNameOf(path));
}

/** Classifies the part of a name in which Vite has the hash; undefined for a name of another shape. */
export function viteSuffixOf(path: string): "random" | "words" | undefined {
  const suffix = VITE_SUFFIX.exec(path)?.[1];
  if (suffix === undefined) return undefined;
  return !hasHexHash(path) && WORDS.some((pattern) => pattern.test(suffix)) ? "words" : "random";
}

function fileNameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
