/** One millisecond, the unit of all durations in interfaces. */
export const MS = 1;
/** One second, in milliseconds. */
export const SECOND = 1000 * MS;
/** One minute, in milliseconds. */
export const MINUTE = 60 * SECOND;
/** One hour, in milliseconds. */
export const HOUR = 60 * MINUTE;
/** 24 hours, in milliseconds. */
export const DAY = 24 * HOUR;

/** 1024 bytes; every size at an interface is a number of bytes. */
export const KIB = 1024;
/** 1024 KIB, in bytes. */
export const MIB = 1024 * KIB;
/** 1024 MIB, in bytes. */
export const GIB = 1024 * MIB;
