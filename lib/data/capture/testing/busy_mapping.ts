import { spyOn } from "bun:test";
import { randomFillSync } from "node:crypto";
import { PLAIN_BLOCK_BYTES as BLOCK } from "../../changes/mod.ts";
import { FileImage } from "../file_image.ts";

/** Changes each block of a mapping, apart from its first byte, whenever it has been hashed. */
export function changeAfterEachRead(bytes: Uint8Array): Disposable {
  const { setHash } = FileImage.prototype;
  const spy = spyOn(FileImage.prototype, "setHash");
  spy.mockImplementation(function (this: FileImage, index, hash) {
    randomFillSync(bytes.subarray(index * BLOCK + 1, (index + 1) * BLOCK));
    setHash.call(this, index, hash);
  });
  return spy;
}
