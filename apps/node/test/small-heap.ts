/** Runs a node in a process with a small heap, until the test ends. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectCluster } from "@khonsu/transport-connect";
import { onTestFinished } from "vitest";
import { freePorts } from "../src/launcher/free-ports.ts";
import type { NodeConfigInput } from "../src/node/config/schema.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { khonsuEnvironment, testPath } from "./run-khonsu.ts";

/** @param totalMebibytes the memory limit that the node sees, as in a container. Default: none. */
export async function serveWithHeap(
  mebibytes: number,
  settings: Partial<NodeConfigInput> = {},
  totalMebibytes = 0,
) {
  const limit = `--import=data:text/javascript,process.constrainedMemory=()=>${totalMebibytes * 2 ** 20}`;
  const nodeOptions = `--max-old-space-size=${mebibytes} ${totalMebibytes > 0 ? limit : ""}`;
  const directory = new TemporaryDirectory("khonsu-memory-");
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const file = join(directory.path, "node.json");
  const bootstrap = [{ node: 1, address }];
  writeFileSync(file, JSON.stringify({ node: 1, cluster: "small", data: "data", bootstrap, ...settings }));
  let kill: (() => Promise<unknown>) | undefined;
  const restart = async (): Promise<void> => {
    await kill?.();
    const child = spawn(process.execPath, [testPath("../bin/khonsu.mjs"), "serve", "--config", file], {
      env: { ...khonsuEnvironment(), NODE_OPTIONS: nodeOptions },
      stdio: ["ignore", "pipe", "ignore"],
    });
    const ended = once(child, "exit");
    kill = () => {
      child.kill("SIGKILL");
      return ended;
    };
    await once(child.stdout, "data");
  };
  onTestFinished(async () => {
    await kill?.();
    directory[Symbol.dispose]();
  });
  await restart();
  const client = await connectCluster({ addresses: [address], timeouts: { isFinal: true } });
  return { address, client, restart };
}
