/** Runs the example as a process, which ends with the test. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { onTestFinished } from "vitest";

export interface Running {
  readonly webPort: string;
  readonly nodePort: string;
  /** Sends the signal, and returns the exit status. */
  end(signal: NodeJS.Signals): Promise<number | null>;
}

/** @param folder holds the example's `src` */
export async function runMain(folder: string, env: Record<string, string>): Promise<Running> {
  const child = spawn(process.execPath, [join(folder, "src/main.ts")], {
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const exited = once(child, "exit");
  let output = "";
  for await (const text of child.stdout.iterator({ destroyOnReturn: false })) {
    output += text;
    if (/status: .*\n/.test(output)) break;
  }
  const [, webPort, nodePort] = /page: .*?:(\d+) .*status: .*:(\d+)\n/s.exec(output)!;
  return {
    webPort: webPort!,
    nodePort: nodePort!,
    async end(signal) {
      child.kill(signal);
      return (await exited)[0];
    },
  };
}
