/** The meaning of a setting's word such as "yes", "0" or "OFF"; undefined for any other. */
export function parseBoolean(word: string): boolean | undefined {
  return /^(?:true|1|yes|on)$/i.test(word) ? true : /^(?:false|0|no|off)$/i.test(word) ? false : undefined;
}
