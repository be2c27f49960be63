/** A node with a small heap rejects data before it aborts, and still serves reads and deletions. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { isLong } from "@khonsu/properties/how-many";
import { connectCluster } from "@khonsu/transport-connect";
import { tableFromArrays, tableFromIPC } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { toBase64 } from "../src/base64.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { khonsuEnvironment, testPath } from "./run-khonsu.ts";

async function serveWithHeap(mebibytes: number) {
  const directory = new TemporaryDirectory("khonsu-memory-");
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const file = join(directory.path, "node.json");
  const bootstrap = [{ node: 1, address }];
  writeFileSync(file, JSON.stringify({ node: 1, cluster: "small", data: "data", bootstrap }));
  const child = spawn(process.execPath, [testPath("../bin/khonsu.mjs"), "serve", "--config", file], {
    env: { ...khonsuEnvironment(), NODE_OPTIONS: `--max-old-space-size=${mebibytes}` },
    stdio: ["ignore", "pipe", "ignore"],
  });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await ended;
    directory[Symbol.dispose]();
  });
  await once(child.stdout, "data");
  return { address, client: await connectCluster({ addresses: [address], timeouts: { isFinal: true } }) };
}

test("a node with a heap of 96 MiB returns a value of 4 MiB as JSON", async () => {
  const { address, client } = await serveWithHeap(96);
  await using _ = client;
  await client.transact((tx) => tx.write("v", tableFromArrays({ n: new Float64Array(2 ** 19) })));
  const response = await fetch(`http://${address}/khonsu.client.v1.KhonsuService/Get`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{"key":"v"}',
  });
  const { rows } = (await response.json()) as { rows: string };
  expect(tableFromIPC(Buffer.from(rows, "base64")).numRows).toBe(2 ** 19);
});

test.runIf(isLong).each([96, 128])(
  "a full heap of %i MiB rejects data and accepts deletions",
  async (heap) => {
    await using client = (await serveWithHeap(heap)).client;
    const rows = tableFromArrays({ n: [1] });
    const keysOf = (round: number) =>
      Array.from({ length: 200 }, (_, i) => `${round}/${i}`.padEnd(4000, "x"));
    let rounds = 0;
    const fill = async () => {
      for (; ; rounds++)
        await client.transact((tx) => {
          for (const key of keysOf(rounds)) tx.write(key, rows);
        });
    };
    await expect(fill()).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
    expect(rounds).toBeGreaterThan(10);
    for (let round = 0; round < rounds / 2; round++)
      await client.transact((tx) => {
        for (const key of keysOf(round)) tx.delete(key);
      });
    expect(await client.transact((tx) => tx.has(keysOf(rounds - 1)[0]!))).toBe(true);
  },
);

test.each([0, 1, 2, 3, 4])(
  "toBase64 encodes %i bytes in both alphabets, with and without padding",
  (length) => {
    const bytes = new Uint8Array(8).fill(0xfb).subarray(1, 1 + length);
    const padded = btoa(String.fromCharCode(...bytes));
    expect(toBase64.call(bytes)).toBe(padded);
    expect(toBase64.call(bytes, { omitPadding: true })).toBe(padded.replaceAll("=", ""));
    const forUrls = padded.replaceAll("+", "-").replaceAll("/", "_");
    expect(toBase64.call(bytes, { alphabet: "base64url" })).toBe(forUrls);
  },
);
