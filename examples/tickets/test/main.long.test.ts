/** The command that starts the example, as a process. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectApp } from "@khonsu/app/client";
import { expect, onTestFinished, test } from "vitest";
import type app from "../src/app.ts";
import { runMain } from "./run-main.ts";

const run = (env: Record<string, string>) => runMain(join(import.meta.dirname, ".."), env);

test("it starts on free ports, ends on Ctrl-C, and keeps the tickets and tokens of its users", async () => {
  const DATA = await mkdtemp(join(tmpdir(), "khonsu-tickets-"));
  onTestFinished(() => rm(DATA, { recursive: true }));
  await using taken = createServer().listen(0, "127.0.0.1");
  await once(taken, "listening");
  const first = await run({ DATA, PORT: `${(taken.address() as AddressInfo).port}`, NODE_PORT: "0" });
  const signIn = await fetch(`http://127.0.0.1:${first.webPort}/sign-in?name=ann`, { method: "POST" });
  const token = await signIn.text();
  const book = (port: string) => {
    const api = connectApp<typeof app>({ addresses: [`127.0.0.1:${port}`], token });
    return api.book({ show: "Recital" }).finally(api.close);
  };
  await book(first.nodePort);
  expect(await first.end("SIGINT")).toBe(0);

  const second = await run({ DATA, PORT: first.webPort, NODE_PORT: "0" });
  await expect(book(second.nodePort)).rejects.toMatchObject({ code: "SOLD_OUT" });
  expect(await second.end("SIGINT")).toBe(0);
});
