import { MIB, MINUTE, SECOND } from "../../base/mod.ts";

/** The files of one pushed commit together. Unpacking takes ten times their size in memory. */
export const GIT_FILES_BYTES_MAX = 32 * MIB;
/** One answer of a server. The list of refs counts too: it takes 250 bytes for each release. */
export const ANSWER_BYTES_MAX = 64 * MIB;
/** All objects of one fetch, unpacked, and all files of one read. */
export const UNPACKED_BYTES_MAX = 128 * MIB;
/** The objects of one fetch, and the files and folders of one read. */
export const OBJECTS_MAX = 100_000;
/** A server that says nothing for so long is given up. A large repository takes its server many seconds to pack. */
export const SILENCE_MS_MAX = 30 * SECOND;
/** One job. It is enough for the largest push at 60 KB/s. */
export const JOB_MS_MAX = 10 * MINUTE;
/** The jobs at once for addresses that untrusted authors have named. Each has a thread, and may fill the limits above. */
export const ANONYMOUS_JOBS_MAX = 8;
/** The requests that one job repeats because the server has sent `Retry-After`. */
export const RETRIES_MAX = 5;
/** The waits of one job for `Retry-After`, together. Rate limits often count by the minute. */
export const RETRY_WAIT_MS_MAX = 1 * MINUTE;
/** An error repeats so much of a server's own words. */
export const COMPLAINT_LENGTH_MAX = 500;
