/**
 * The entry point of the command line, which `bin/khonsu.mjs` starts. It prints the version without loading
 * the commands.
 */
const [first, ...rest] = process.argv.slice(2);

// A reader such as `head` may end before the output does. The command then finishes its work without it.
for (const output of [process.stdout, process.stderr]) {
  output.on("error", (error: NodeJS.ErrnoException) => {
    const isAwaited = output.listenerCount("error") > 1;
    if (error.code !== "EPIPE" && !isAwaited) throw error;
  });
}

if ((first === "--version" || first === "-V") && rest.length === 0) {
  const { VERSION } = await import("./node/version.ts");
  process.stdout.write(`${VERSION}\n`);
} else {
  const { runProgram } = await import("./program.ts");
  await runProgram();
}
