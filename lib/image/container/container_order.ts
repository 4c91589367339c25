import { closeSync, readFileSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { FIRST_FILE, type HostPaths, type Launch } from "../../host/sandbox/mod.ts";
import { anonymousFile } from "../../host/sys/mod.ts";
import type { UnpackedImage } from "../store/mod.ts";
import type { RunningContainer } from "./running_container.ts";

/** An agent may start workers of a newer binary, so the order names its format. */
const VERSION = 1;

/** The agent's instructions for the worker of an image. */
export interface ContainerOrder extends UnpackedImage {
  /** The images of `sidecars`, by the name of the sidecar. */
  readonly sidecars?: { readonly [name: string]: UnpackedImage };
  /** The service's variables and secrets. In the worker's own environment, `LD_PRELOAD` could run code. */
  readonly env: Readonly<Record<string, string>>;
  /** An empty folder for mount points, and for the changes that a task makes. The agent removes it. */
  readonly scratchFolder: string;
  /** See `kept_files.ts`. Without it, all changes go into the scratch folder. */
  readonly keptFolder?: string;
  /** The path of bubblewrap. */
  readonly bubblewrap: string;
  readonly hasOutbound: boolean;
  /** For confined code: the networks that it does not reach. It then has no IPv6 either. */
  readonly closed?: readonly string[] | undefined;
  /** See `freeSubnet`. @default USUAL_SUBNET */
  readonly subnet?: string | undefined;
  readonly hostPaths?: HostPaths;
  /** For `cell exec`: the instance whose sandbox this process has entered. */
  readonly running?: RunningContainer;
}

/** Passes an order to a worker, as its only file. */
export function withContainerOrder(worker: Omit<Launch, "files">, order: ContainerOrder): Launch {
  return { ...worker, files: [anonymousFile(JSON.stringify({ version: VERSION, ...order }))] };
}

let taken: ContainerOrder | undefined;

/** Returns the order of `withContainerOrder`. The first call reads and closes its file. */
export function takeContainerOrder(): ContainerOrder {
  if (taken !== undefined) return taken;
  const { version, ...order } = JSON.parse(readFileSync(FIRST_FILE, "utf8")) as ContainerOrder & { version: number };
  closeSync(FIRST_FILE);
  if (version === VERSION) return taken = order;
  throw new CellError("FAILED_PRECONDITION", "starting an image: the agent runs another version of cell. Restart it");
}
