/**
 * The maximum number of heap values in the arrays, maps and sets of one message. An element takes one byte on the wire
 * and up to a hundred in memory, so 16 MiB of empty objects would otherwise become a gigabyte.
 */
export const ELEMENTS_MAX = 2 ** 21;

/** The maximum number of values to skip while searching for discriminating properties that do not come first. */
export const SCANNED_MAX = 2 ** 23;

/** The maximum nesting depth of arrays, maps and objects, in a value or a message. */
export const NESTING_MAX = 128;

/** A decoder's position in a message, and its remaining budgets. */
export class Cursor {
  bytes: Uint8Array = EMPTY;
  private view: DataView | undefined;
  position = 0;
  end = 0;
  elementsLeft = 0;
  scansLeft = 0;
  /** Why a value without a schema was refused. */
  problem = "";

  start(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.position = start;
    this.end = end;
    this.elementsLeft = ELEMENTS_MAX;
    this.scansLeft = SCANNED_MAX;
  }

  /**
   * Drops the references to the message's bytes. They may be in mapped memory, which is freed only when nothing refers
   * to it.
   */
  stop(): void {
    this.bytes = EMPTY;
    if (this.view !== undefined) this.view = undefined;
  }

  /** Returns a DataView of `bytes`, for reading many floats. Creating it costs as much as reading about twenty. */
  makeView(): DataView {
    const { bytes } = this;
    return this.view ??= new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }
}

const EMPTY = new Uint8Array(0);
