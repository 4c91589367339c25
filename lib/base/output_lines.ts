/** A longer line comes in parts, so that a program without line ends cannot fill the memory. */
const LINE_LENGTH_MAX = 16_384;

/** The lines of a program's output, without the empty ones. A carriage return ends a line too, as in a progress bar. */
export async function* outputLines(output: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const bytes of output) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split(/[\r\n]+/);
    rest = lines.at(-1)!.length < LINE_LENGTH_MAX ? lines.pop()! : "";
    yield* lines.filter((line) => line !== "");
  }
  if (rest !== "") yield rest;
}
