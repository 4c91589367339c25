/** The platforms on which Cell runs images, as images name them. */
export const PLATFORMS = ["linux/amd64", "linux/arm64"] as const;

/** One of `PLATFORMS`. */
export type Platform = (typeof PLATFORMS)[number];

/** The platform for a processor as the runtime names it, "x64" or "arm64". The default is this machine's. */
export function platformOf(arch: string = process.arch): Platform {
  return arch === "arm64" ? "linux/arm64" : "linux/amd64";
}
