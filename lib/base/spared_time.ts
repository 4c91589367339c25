import { HOUR } from "./unit_constants.ts";

/**
 * For how long `cell exec` keeps failed checks from restarting an instance. It counts from the first failure, so a
 * shell that has been open for days protects the upgrade that is typed into it, but not a hung instance for ever.
 */
export const SPARED_MS_MAX: number = 1 * HOUR;
