import { SQLiteError } from "bun:sqlite";
import { basename } from "node:path";
import { CellError, errorCode } from "../base/mod.ts";
import { DamagedRow } from "./checksum.ts";

/** The error codes other than SQLITE_FULL that mean a full disk. */
const FULL_DISK: readonly string[] = ["SQLITE_IOERR_SHMSIZE", "ENOSPC", "EDQUOT"];

/** Converts any failure of the store at `path` into an error that names the file and gives advice. */
export function stateError(path: string, attempt: string, error: unknown): CellError {
  if (error instanceof CellError) return error;
  if (error instanceof DamagedRow) return damaged(path, error.message, error);
  if (FULL_DISK.includes(errorCode(error) ?? "")) return full(path, attempt, error);
  if (!(error instanceof SQLiteError)) {
    return new CellError("INTERNAL", `${attempt}: using ${path}: ${String(error)}`, { cause: error });
  }
  // The database file is shorter than its header states.
  if (error.code === "SQLITE_IOERR_SHORT_READ") return damaged(path, "it was cut off", error);
  const kind = (error.code ?? "").split("_")[1] ?? "";
  const because = { cause: error };
  switch (kind) {
    case "NOTADB":
      return notAState(path, "it is not a SQLite database", error);
    case "CORRUPT":
    case "ERROR":
    case "SCHEMA":
    case "MISMATCH":
    case "TOOBIG":
    case "CONSTRAINT":
      return damaged(path, error.message, error);
    case "FULL":
      return full(path, attempt, error);
    case "BUSY":
    case "LOCKED":
      return new CellError(
        "UNAVAILABLE",
        `${attempt}: using ${path}: another process has locked it. A second agent, or a program that reads it? Nothing was ` +
          "changed; try again when it is done.",
        because,
      );
    case "READONLY":
    case "PERM":
    case "AUTH":
      return new CellError(
        "FAILED_PRECONDITION",
        `${attempt}: writing ${path}: ${error.message}. Nothing was changed.`,
        because,
      );
    default:
      return new CellError(
        "UNAVAILABLE",
        `${attempt}: using ${path}: ${error.message} (${error.code}). Is the disk in order? Nothing was changed.`,
        because,
      );
  }
}

function full(path: string, attempt: string, cause: unknown): CellError {
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `${attempt}: writing ${path}: the disk, or the space that the state may take, is full. Nothing was changed; make ` +
      "room and try again.",
    { cause },
  );
}

/** The error for a damaged state file. */
export function damaged(path: string, why: string, cause?: unknown): CellError {
  return unusable(path, `it is damaged: ${why}`, cause);
}

/** The error for a file that is not a state of Cell. */
export function notAState(path: string, why: string, cause?: unknown): CellError {
  return unusable(path, `it is not a state database of Cell: ${why}`, cause);
}

function unusable(path: string, why: string, cause: unknown): CellError {
  const name = basename(path);
  const advice =
    `Bring a backup back with cell restore FILE, or move ${name}, ${name}-wal and ${name}-shm away and deploy anew.`;
  return new CellError("DATA_LOSS", `reading ${path}: ${why}. Nothing was changed. ${advice}`, { cause });
}

/** The error for a database whose write-ahead log belongs to another state. */
export function strayLog(path: string): CellError {
  const name = basename(path);
  return new CellError(
    "DATA_LOSS",
    `reading ${path}: the log beside it, ${name}-wal, does not match it: one of the two files was replaced without the other. Nothing was ` +
      `changed. To go on with ${name} as it is, move ${name}-wal and ${name}-shm away. cell restore FILE brings back all ` +
      "that belongs together.",
  );
}
