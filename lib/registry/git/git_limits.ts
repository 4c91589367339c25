import { MIB, MINUTE, SECOND } from "../../base/mod.ts";

/** The maximum total size of the files of one pushed commit. Unpacking takes ten times their size in memory. */
export const GIT_FILES_BYTES_MAX = 32 * MIB;
/**
 * The maximum size of one server response. This also limits the list of refs, which takes 250 bytes for each release.
 */
export const ANSWER_BYTES_MAX = 64 * MIB;
/** The maximum unpacked size of all objects of one fetch, and of all files of one read. */
export const UNPACKED_BYTES_MAX = 128 * MIB;
/** The maximum number of objects in one fetch, and of files and folders in one read. */
export const OBJECTS_MAX = 100_000;
/** The idle timeout for a server. A server needs many seconds to pack a large repository. */
export const SILENCE_MS_MAX = 30 * SECOND;
/** The timeout of one git fetch or push. It allows for the largest push at 60 KB/s. */
export const JOB_MS_MAX = 10 * MINUTE;
/**
 * The maximum number of concurrent git fetches from addresses named by untrusted authors. Each has a thread, and may
 * use the full limits above.
 */
export const ANONYMOUS_JOBS_MAX = 8;
/** The maximum number of HTTP requests that one git fetch or push retries after `Retry-After`. */
export const RETRIES_MAX = 5;
/** The maximum total time that one git fetch or push waits for `Retry-After`. Rate limits often count by the minute. */
export const RETRY_WAIT_MS_MAX = 1 * MINUTE;
/** The maximum length of a server's message that an error quotes. */
export const COMPLAINT_LENGTH_MAX = 500;
