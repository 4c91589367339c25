import type { GitTransport } from "./git_transport.ts";

/** Files by their path in a commit. */
export type GitFiles = ReadonlyMap<string, Uint8Array>;

/** The paths of the files and folders to read from a commit. The empty path selects everything. */
export type Selection = readonly string[];

/**
 * A git operation for a worker thread. `gitdir` names a local repository, which is read in place instead of fetched.
 */
export type GitJob =
  & { readonly gitdir?: string | undefined }
  & (
    | { readonly kind: "list" }
    | { readonly kind: "read"; readonly refs: readonly string[]; readonly selection: Selection }
    | { readonly kind: "change"; readonly ref: string; readonly path: string }
    | { readonly kind: "snapshot"; readonly ref: string; readonly files: GitFiles; readonly message: string }
  );

/** The operations that a job's thread can request from the thread that started it. */
export interface JobHost extends GitTransport {
  /** The next content of a file; undefined to leave it. */
  change(found: Uint8Array | undefined): Promise<{ content: Uint8Array; message: string } | undefined>;
}

/** The result of each kind of job. */
export interface JobResults {
  list: ReadonlySet<string>;
  /** The files of the first ref that exists, or undefined if none does. */
  read: GitFiles | undefined;
  /** The outcome of a push. "lost" means that another push came between the fetch and the push. */
  change: "pushed" | "unchanged" | "lost";
  snapshot: "pushed" | "unchanged" | "lost";
}
