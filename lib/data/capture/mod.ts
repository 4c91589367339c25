/** Finds the changes that a running program makes to its databases and files. */
export type { Capture, CaptureOptions, ChangeReader, UnprotectedFile } from "./capture_interface.ts";
