/** A response's status and headers, and the byte range of a file that is its body. `end` is exclusive. */
export interface FilePart {
  readonly status: 200 | 206 | 416;
  readonly headers: readonly string[];
  readonly start: number;
  readonly end: number;
}

/** Evaluates a Range header (RFC 9110, 14.2). Multiple or malformed ranges select the whole file. */
export function filePart(range: string | undefined, sizeBytes: number): FilePart {
  const [, first = "", last = ""] = /^bytes=(\d*)-(\d*)$/i.exec(range ?? "") ?? [];
  if ((first === "" && last === "") || (first !== "" && last !== "" && Number(last) < Number(first))) {
    return { status: 200, headers: ["content-length", `${sizeBytes}`], start: 0, end: sizeBytes };
  }
  const start = first === "" ? Math.max(0, sizeBytes - Number(last)) : Number(first);
  const end = first === "" || last === "" ? sizeBytes : Math.min(sizeBytes, Number(last) + 1);
  if (start >= end) {
    return { status: 416, headers: ["content-range", `bytes */${sizeBytes}`, "content-length", "0"], start: 0, end: 0 };
  }
  const headers = ["content-range", `bytes ${start}-${end - 1}/${sizeBytes}`, "content-length", `${end - start}`];
  return { status: 206, headers, start, end };
}
