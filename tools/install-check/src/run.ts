/** Runs a command in a folder, with a chosen version of Node. Its output is shown only if it fails. */
import { execFile } from "node:child_process";
import { delimiter } from "node:path";
import { promisify } from "node:util";

export interface Workspace {
  readonly folder: string;
  /** The directory that comes first on the PATH and holds `node`. */
  readonly node: string;
}

/**
 * @returns the command's standard output
 * @throws Error with all its output if its status is not 0
 */
export async function run({ folder, node }: Workspace, command: string, ...args: string[]): Promise<string> {
  const env = { ...withoutCaller(), PATH: `${node}${delimiter}${process.env.PATH}`, NO_COLOR: "1" };
  const options = { cwd: folder, env, maxBuffer: 2 ** 26 };
  try {
    return (await promisify(execFile)(command, args, options)).stdout;
  } catch (error) {
    const { stdout = "", stderr = "", message } = error as Error & { stdout?: string; stderr?: string };
    const line = [command, ...args].join(" ");
    throw new Error(`${line} failed in ${folder}: ${stderr || message}\n${stdout}`, { cause: error });
  }
}

/**
 * The environment without the settings of the package manager that runs this check. A package manager passes
 * them on to the programs that it starts, and a user's shell does not have them.
 */
function withoutCaller(): NodeJS.ProcessEnv {
  const entries = Object.entries(process.env).filter(
    ([name]) => !/^(npm|pnpm)_|^(FORCE_COLOR|INIT_CWD)$/i.test(name),
  );
  return Object.fromEntries(entries);
}
