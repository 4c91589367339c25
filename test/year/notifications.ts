/** Reads the messages that the operator's webhook has received. */

/** The titles of the problems and warnings that these messages have reported and not resolved. */
export function unresolved(messages: readonly string[]): string[] {
  const open = new Set<string>();
  for (const [, level, title = ""] of messages.join("\n").matchAll(/^(Problem|Warning|Resolved): (.*)/gm)) {
    if (level === "Resolved") open.delete(title);
    else open.add(title);
  }
  return [...open];
}

/** Whether these are no messages, or one message and its all-clear. */
export function isOneAlarmAtMost(messages: readonly string[]): boolean {
  return messages.length === 0 || (messages.length === 2 && unresolved(messages).length === 0 &&
    !/^(Problem|Warning): /m.test(messages[1]!));
}

/** Whether these messages have resolved one problem twice. If it soon occurs a third time, Cell treats it as flapping. */
export function hasRepeatedProblem(messages: readonly string[]): boolean {
  const resolved = messages.join("\n").match(/^Resolved: .*/gm) ?? [];
  return new Set(resolved).size < resolved.length;
}
