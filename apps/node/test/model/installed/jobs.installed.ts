/** Jobs in the installed command, whose app has other copies of packages, through a reload and a kill. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp } from "./jobs-app.ts";

const PATIENTLY = { timeout: 60_000 };

test("each job has its effect once, and an interrupted action is repeated with its key", async () => {
  const keys: unknown[] = [];
  // The first request gets no response, and the second an error.
  const server = createServer((request, response) => {
    const count = keys.push(request.headers["idempotency-key"]);
    if (count > 1) response.writeHead(count === 2 ? 503 : 200).end("paid");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const service = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const node = await InstalledNode.start<ReturnType<typeof makeApp>>("jobs-app.ts");
  const { api } = node;

  await node.reload();
  await api.later({ name: "reloaded", afterMs: 0 });
  await expect.poll(() => api.counts(), PATIENTLY).toMatchObject({ "reloaded by 2": 1 });

  const names = Array.from({ length: 200 }, (_, i) => `job${i}`);
  await Promise.all(names.map((name, i) => api.later({ name, afterMs: 10 * i, route: `shop${i % 8}` })));
  const id = await api.pay({ name: "order", service });
  await expect.poll(() => keys.length, PATIENTLY).toBe(1);
  await node.restart();
  const effects = async () =>
    Object.entries(await api.counts()).flatMap(([name, count]) =>
      name.startsWith("job") ? Array(count).fill(name.split(" ")[0]) : [],
    );
  await expect.poll(() => api.counts(), PATIENTLY).toMatchObject({ "order paid": 1 });
  await expect.poll(async () => (await effects()).sort(), PATIENTLY).toEqual(names.sort());
  expect(keys).toEqual([id, id, id]);
  const { tick = 0 } = await api.counts();
  await expect.poll(async () => (await api.counts()).tick, PATIENTLY).toBeGreaterThan(tick);
});
