/**
 * `bun peak_memory.ts COMMAND...` runs a command, says what it says, and prints on the last line of stdout how many bytes of
 * memory it had at most, or a process that it waited for.
 *
 * This is a program of its own because Linux counts the memory of whoever starts a process as that process's: a runner of
 * tests has much.
 */
const child = Bun.spawn(process.argv.slice(2), { stdin: "ignore", stdout: "ignore", stderr: "inherit" });
const exit = await child.exited;
console.log(child.resourceUsage()?.maxRSS);
process.exit(exit);

export {};
