import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, MINUTE, Notifier, shellText, toCellError } from "../../base/mod.ts";
import type { GitAddress } from "./git_address.ts";
import type { GitFiles, GitJob, JobHost, JobResults, Selection } from "./thread_job_types.ts";
import { ANONYMOUS_JOBS_MAX, JOB_MS_MAX } from "./git_limits.ts";
import type { GitTransport } from "./git_transport.ts";
import { withoutSecrets } from "./host_message.ts";
import { HttpTransport } from "./http_transport.ts";
import { PipeTransport, sshCommand } from "./pipe_transport.ts";

/** The options of `RemoteGitRepository`. */
export interface RepositoryOptions {
  /**
   * Whether an untrusted author has named the address. No token or ssh key is then used, and few such jobs run at once.
   * @default false
   */
  readonly isAnonymous?: boolean;
}

/** Decides on the next content of a file, given the present one. Undefined leaves the file as it is. */
export type Change = JobHost["change"];

/**
 * Counts the running git operations on addresses named by untrusted authors, to limit them. Operations on other
 * addresses never wait for these.
 */
const anonymousJobs = { running: 0, ends: new Notifier() };

/**
 * A remote git repository. Its methods throw CellError with a message that is phrased to follow the repository's name:
 * NOT_FOUND, UNAVAILABLE, UNAUTHENTICATED, PERMISSION_DENIED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED or DATA_LOSS.
 */
export class RemoteGitRepository {
  readonly #isAnonymous: boolean;

  constructor(readonly address: GitAddress, { isAnonymous = false }: RepositoryOptions = {}) {
    this.#isAnonymous = isAnonymous;
  }

  /** The selected files of the commit of a ref; undefined when there is no such ref. */
  async read(ref: string, selection: Selection): Promise<GitFiles | undefined> {
    return await this.readFirst([ref], selection);
  }

  /** `read` of the first of the refs that exists, in one fetch. */
  async readFirst(refs: readonly string[], selection: Selection, signal?: AbortSignal): Promise<GitFiles | undefined> {
    return await this.#run({ kind: "read", refs, selection }, signal);
  }

  /** Returns the names of all refs. For a local path, this needs the `git` program. */
  async refs(): Promise<ReadonlySet<string>> {
    return await this.#run({ kind: "list" });
  }

  /** Fetches a branch and pushes a commit on top that changes one file. Throws the errors of `change` as they are. */
  async change(ref: string, path: string, change: Change): Promise<JobResults["change"]> {
    return await this.#run({ kind: "change", ref, path }, undefined, change);
  }

  /** Sets a ref to a commit of these files, without a parent. The same files and message make the same commit. */
  async snapshot(ref: string, files: GitFiles, message: string): Promise<JobResults["snapshot"]> {
    return await this.#run({ kind: "snapshot", ref, files, message });
  }

  async #run<Job extends GitJob>(job: Job, signal?: AbortSignal, change: Change = async () => undefined) {
    if (!this.#isAnonymous) return await this.#runNow(job, signal, change);
    if (this.address.kind === "ssh") {
      throw new CellError("PERMISSION_DENIED", "ssh is used only for an address that you named");
    }
    while (anonymousJobs.running === ANONYMOUS_JOBS_MAX) {
      await anonymousJobs.ends.after(anonymousJobs.ends.count, signal);
      signal?.throwIfAborted();
    }
    anonymousJobs.running++;
    try {
      return await this.#runNow(job, signal, change);
    } finally {
      anonymousJobs.running--;
      anonymousJobs.ends.notify();
    }
  }

  async #runNow<Job extends GitJob>(job: Job, signal: AbortSignal | undefined, change: Change) {
    const { address } = this;
    const gitdir = address.kind === "path" ? gitFolder(address.path) : undefined;
    const end = new AbortController();
    const late = new CellError("DEADLINE_EXCEEDED", `it took longer than ${JOB_MS_MAX / MINUTE} minutes`);
    const timer = setTimeout(() => end.abort(late), JOB_MS_MAX);
    const ended = signal === undefined ? end.signal : AbortSignal.any([signal, end.signal]);
    const transport = this.#transport(ended);
    const host: JobHost = {
      advertise: (service) => transport.advertise(service).catch(unavailable),
      exchange: (service, request) => transport.exchange(service, request).catch(unavailable),
      change,
    };
    try {
      const { runInThread } = await import("./git_thread.ts");
      return await runInThread<Job>({ ...job, gitdir }, host, ended);
    } catch (error) {
      // Redact the password here: the job's thread quotes the output of the server's hooks, and does not know the
      // password.
      if (!(error instanceof CellError && transport instanceof HttpTransport)) throw error;
      const message = withoutSecrets(error.message, transport.secrets);
      throw message === error.message ? error : new CellError(error.code, message);
    } finally {
      clearTimeout(timer);
      end.abort();
    }
  }

  #transport(signal: AbortSignal): GitTransport {
    const { address } = this;
    if (address.kind === "http") return new HttpTransport(address, this.#isAnonymous, signal);
    if (address.kind === "ssh") return new PipeTransport((service) => sshCommand(address, service), signal);
    return new PipeTransport((service) => ["git", service.slice("git-".length), address.path], signal);
  }
}

function unavailable(error: unknown): never {
  throw toCellError(error, "UNAVAILABLE");
}

/** The folder with the objects of a repository. */
function gitFolder(path: string): string {
  const folder = [path, join(path, ".git")].find((folder) =>
    ["HEAD", "objects", "config"].every((name) => existsSync(join(folder, name)))
  );
  if (folder === undefined) {
    throw new CellError(
      "NOT_FOUND",
      `there is no git repository. To make one: git init --bare -b main ${shellText(path)}`,
    );
  }
  if (
    /^\s*(?:objectformat\s*=\s*sha256|refstorage\s*=\s*reftable)/im.test(readFileSync(join(folder, "config"), "utf8"))
  ) {
    throw new CellError(
      "FAILED_PRECONDITION",
      "it uses SHA-256 or reftable. Use a repository with SHA-1 and plain refs",
    );
  }
  return folder;
}
