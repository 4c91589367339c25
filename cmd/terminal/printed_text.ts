/** Lets one listener read the text that this process prints for a person. */

let listener: ((text: string) => void) | undefined;

/** Sets the listener. */
export function onPrinted(next: (text: string) => void): void {
  listener = next;
}

/** Gives printed text to the listener. */
export function notePrinted(text: string): void {
  listener?.(text);
}
