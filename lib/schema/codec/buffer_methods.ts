/** Buffer methods that work on any Uint8Array, so that no Buffer view has to be created for each use. */
interface NativeBytes {
  /** Writes as much of the text as fits, and returns the number of bytes written. */
  utf8Write(this: Uint8Array, text: string, offset: number): number;
  /**
   * Decodes UTF-8. Use it only on memory that no other process writes, because it measures first and converts
   * afterwards.
   */
  utf8Slice(this: Uint8Array, start: number, end: number): string;
  /** Decodes one character per byte. It is safe even if the bytes change meanwhile. */
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  copy(this: Uint8Array, target: Uint8Array, targetStart: number, start: number, end: number): number;
}

interface BufferGlobal {
  Buffer: { prototype: NativeBytes; byteLength(text: string): number };
}

const { Buffer } = globalThis as unknown as BufferGlobal;

/** How many bytes a string has in UTF-8. */
export const { byteLength } = Buffer;
export const { utf8Write, utf8Slice, latin1Slice, copy } = Buffer.prototype;
