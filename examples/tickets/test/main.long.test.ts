/** The command that starts the example, as a process. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectApp } from "@khonsu/app/client";
import { expect, onTestFinished, test } from "vitest";
import type app from "../src/app.ts";

async function run(env: Record<string, string>) {
  const child = spawn(process.execPath, [join(import.meta.dirname, "../src/main.ts")], {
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
  const interrupt = async () => child.kill("SIGINT") && (await exited)[0];
  return { webPort: webPort!, address: `127.0.0.1:${nodePort}`, interrupt };
}

test("it starts on free ports, ends on Ctrl-C, and keeps the tickets and tokens of its users", async () => {
  const DATA = await mkdtemp(join(tmpdir(), "khonsu-tickets-"));
  onTestFinished(() => rm(DATA, { recursive: true }));
  await using taken = createServer().listen(0, "127.0.0.1");
  await once(taken, "listening");
  const first = await run({ DATA, PORT: `${(taken.address() as AddressInfo).port}`, NODE_PORT: "0" });
  const signIn = await fetch(`http://127.0.0.1:${first.webPort}/sign-in?name=ann`, { method: "POST" });
  const token = await signIn.text();
  const book = (address: string) => {
    const api = connectApp<typeof app>({ addresses: [address], token });
    return api.book({ show: "Recital" }).finally(api.close);
  };
  await book(first.address);
  expect(await first.interrupt()).toBe(0);

  const second = await run({ DATA, PORT: first.webPort, NODE_PORT: "0" });
  await expect(book(second.address)).rejects.toMatchObject({ code: "SOLD_OUT" });
  expect(await second.interrupt()).toBe(0);
});
