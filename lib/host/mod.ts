/** This machine: system calls, the home folder, logs and the sandbox. Each has a door of its own. */
export {};
