/**
 * The entry point of the command line, which `bin/khonsu.mjs` starts. It prints the version without loading
 * the commands.
 */
const [first, ...rest] = process.argv.slice(2);

if ((first === "--version" || first === "-V") && rest.length === 0) {
  const { VERSION } = await import("./node/version.ts");
  process.stdout.write(`${VERSION}\n`);
} else {
  (await import("./base64.ts")).provideBase64();
  const { runProgram } = await import("./program.ts");
  await runProgram();
}
