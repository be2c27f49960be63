/** The README's example runs, and a client reads what it serves. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Http2Server } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { all, toTable } from "./flight-data.ts";
import { connectFlight } from "./serve-flight.ts";

test("the example of the README serves its rows", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const example = /```ts\n(.*?)```/s.exec(readme)![1]!;
  const directory = mkdtempSync(join(import.meta.dirname, ".readme-"));
  const file = join(directory, "example.ts");
  const source = example
    .replace("@khonsu/flight", "../../src/index.ts")
    .replace("createServer((request", "export const server = createServer((request")
    .replace("listen(8815)", 'listen(0, "127.0.0.1")');
  writeFileSync(file, source);
  try {
    const { server }: { server: Http2Server } = await import(file);
    if (!server.listening) await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const { client, disconnect } = connectFlight(`http://127.0.0.1:${port}`);
    const rows = toTable(await all(client.doGet({ ticket: Buffer.from("prices") })));
    expect(rows.toArray().map(String)).toEqual(['{"id": 1, "price": 9.5}', '{"id": 2, "price": 12}']);
    disconnect();
    server.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});
