import { Header, type HeaderData, Pax } from "tar/core/raw";

const BLOCK_BYTES = 512;

/** An entry of an archive: by default a file, or a folder if its path ends with a slash. */
export interface TarEntry extends HeaderData {
  readonly path: string;
  readonly content?: string | Uint8Array;
}

/** A tar archive with exactly these entries, however odd. */
export function tarOf(entries: readonly TarEntry[]): Buffer<ArrayBuffer> {
  const blocks = entries.flatMap(({ content = "", ...given }) => {
    const body = Buffer.from(content);
    const type = given.path.endsWith("/") ? "Directory" : "File";
    const fields: HeaderData = {
      type,
      mode: 0o755,
      uid: 0,
      gid: 0,
      mtime: new Date(1e12),
      size: body.length,
      ...given,
    };
    const block = new Uint8Array(BLOCK_BYTES);
    const needsPax = new Header(fields).encode(block) || given.path.length >= 100;
    return [...needsPax ? [new Pax(fields).encode()] : [], block, body, Buffer.alloc(-body.length & BLOCK_BYTES - 1)];
  });
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)]);
}
