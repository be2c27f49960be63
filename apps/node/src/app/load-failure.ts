/** Says where and why a module of an app has failed, in a few lines for the person who has written it. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { isError, messageOf } from "@khonsu/core/errors";

/** How Node begins the stack of a syntax error: the position, and some source lines with a marker. */
const EXCERPT = /^((?:file:|\/|[A-Z]:\\).*):(\d+)\n((?:.*\n){1,5}?[ \t]*\^+)\n/;
const OWN_FRAME = /(file:\S+?)\?load=\d+:(\d+)/;
const EXCERPT_LENGTH_MAX = 400;
const CHECK_MS = 10_000;

/**
 * Node reveals the position of a syntax error in an ES module only if the error ends the process. So another
 * process compiles the files, without running them, and ends with the error that has the same message.
 */
const CHECK = `
  const { files, message } = JSON.parse(fs.readFileSync(0, "utf8"));
  for (const identifier of files) {
    try {
      let source = fs.readFileSync(identifier, "utf8");
      if (/ts$/.test(identifier)) source = require("node:module").stripTypeScriptTypes(source);
      new vm.SourceTextModule(source, { identifier });
    } catch (error) {
      if (error.message === message) throw error;
    }
  }`;

/**
 * The first line has the file, the line and the message. An excerpt of the source may follow.
 * @param files the paths of the modules that may have a syntax error
 */
export async function describeLoadFailure(error: unknown, files: readonly string[]): Promise<string> {
  if (!isError(error) || error.name !== "SyntaxError") return describeThrown(error);
  const { message, stack = "" } = error;
  const hasPosition = EXCERPT.test(stack) || OWN_FRAME.test(stack);
  const [, file, line, excerpt] = EXCERPT.exec(hasPosition ? stack : await check(files, message)) ?? [];
  if (file === undefined) return describeThrown(error);
  const position = `${file.startsWith("file:") ? fileURLToPath(file) : file}:${line}: ${message}`;
  return excerpt!.length > EXCERPT_LENGTH_MAX ? position : `${position}\n${excerpt}`;
}

/** The message, after the position in the app's own files at which the error was made. */
export function describeThrown(error: unknown): string {
  const [, url, line] = OWN_FRAME.exec((isError(error) && error.stack) || "") ?? [];
  return `${url === undefined ? "" : `${fileURLToPath(url)}:${line}: `}${messageOf(error)}`;
}

function check(files: readonly string[], message: string): Promise<string> {
  const flags = ["--no-warnings", "--experimental-vm-modules", "--eval", CHECK];
  // The options of this process could load the user's code, or open a debugger's port again.
  const options = { timeout: CHECK_MS, env: { ...process.env, NODE_OPTIONS: "" } };
  return new Promise((resolve) => {
    const { stdin } = execFile(process.execPath, flags, options, (_error, _stdout, stderr) =>
      resolve(stderr),
    );
    stdin?.on("error", () => {}).end(JSON.stringify({ files, message }));
  });
}
