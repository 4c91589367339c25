import { KIB } from "../../base/mod.ts";
import { hasNativeMagic, NATIVE_MARKS } from "../format/mod.ts";
import { chunksOf, type FileContent, headOf } from "./file_content.ts";

const HEAD_BYTES = 4 * KIB;
/** The maximum length of the number after a mark. */
const NUMBER_BYTES = 3;
const MARKS = Object.values(NATIVE_MARKS).flat();
const OVERLAP_BYTES = Math.max(...MARKS.map(({ length }) => length)) + NUMBER_BYTES;

/**
 * Returns the header of a native file, followed by the `NATIVE_MARKS` in it with their numbers. The result stands for
 * the file, which may have a gigabyte. Any other file has only its first bytes returned.
 */
export function nativeExcerpt(content: FileContent): Buffer {
  const head = headOf(content, HEAD_BYTES);
  const found = new Set<string>();
  let seam = Buffer.alloc(0);
  const search = (bytes: Buffer): void => {
    for (const mark of MARKS) {
      for (let at = bytes.indexOf(mark); at !== -1; at = bytes.indexOf(mark, at + 1)) {
        const end = at + mark.length;
        found.add(mark + /^\d*/.exec(bytes.toString("latin1", end, end + NUMBER_BYTES))![0]);
      }
    }
  };
  for (const { buffer, byteOffset, length } of hasNativeMagic(head) ? chunksOf(content) : []) {
    const chunk = Buffer.from(buffer, byteOffset, length);
    search(Buffer.concat([seam, chunk.subarray(0, OVERLAP_BYTES)]));
    search(chunk);
    seam = Buffer.from(chunk.subarray(-OVERLAP_BYTES));
  }
  return Buffer.from([head, ...found].join("\n"), "latin1");
}
