/** A source in an image's `mounts` may name a folder of the machine: `{host:/mnt/photos}` or `{host:/mnt/photos:ro}`. */

const PLACEHOLDER = /^\{host:(.*?)(?::(ro|rw))?\}$/is;

/** A folder or file of the machine that an image sees. */
export interface HostMount {
  readonly path: string;
  readonly isReadOnly: boolean;
}

/** Parses a source of `mounts`; undefined for a packed file and for a secret. */
export function hostMountOf(source: string): HostMount | undefined {
  const [, path, mode] = PLACEHOLDER.exec(source) ?? [];
  return path === undefined ? undefined : { path, isReadOnly: mode?.toLowerCase() === "ro" };
}

/** Returns the sources of `mounts` that lie on the machine. */
export function hostMountsIn(mounts: { readonly [target: string]: string }): HostMount[] {
  return Object.values(mounts).flatMap((source) => hostMountOf(source) ?? []);
}

/** The settings of an image that name paths of the machine. */
export interface HostSettings {
  readonly mounts: { readonly [target: string]: string };
  readonly devices?: readonly string[];
}

/** Lists the folders and devices that an image's machine has to have. */
export function hostPathsOf({ mounts, devices = [] }: HostSettings): string[] {
  return [...new Set([...hostMountsIn(mounts).map(({ path }) => path), ...devices])];
}
