/** Blanks of all widths that word processors and web pages put between words. */
const WIDE_BLANKS = /[\u00a0\u2000-\u200b\u202f\u3000]/g;
const CURLY_QUOTES = /[\u201c-\u201f]/g;
/** What stands around a block in a chat. */
const FENCE = /^[ \t]*```.*$/gm;

/**
 * Parses TOML as people have it: a text that is none is tried again without what chats, word processors and old Macs put
 * into it. Throws what is wrong with the text as it is. Lines keep their numbers.
 */
export function parseToml(text: string): object {
  try {
    return Bun.TOML.parse(text);
  } catch (error) {
    const copied = text.replace(/\r\n?/g, "\n").replace(FENCE, "").replace(WIDE_BLANKS, " ").replace(CURLY_QUOTES, '"');
    try {
      return Bun.TOML.parse(copied);
    } catch {
      throw error;
    }
  }
}
