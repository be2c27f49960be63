#!/usr/bin/env node
// The entry point of the command. It connects the process as the terminal.
import { run } from "./program.ts";

process.stdin.setEncoding("utf8");
// A reader such as `head` closes the pipe when it has read enough. That is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
  process.exit();
});
process.exitCode = await run(process.argv.slice(2), {
  input: process.stdin as AsyncIterable<string>,
  output: (text) => process.stdout.write(text),
  errors: (text) => process.stderr.write(text),
});
