/** Tests which idle connections are closed, and that none stays in memory after it ends. */
import { once } from "node:events";
import { connect, createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { expect, test } from "vitest";
import { Http2Sessions, keepOpenWhile } from "./http2-sessions.ts";
import { DEFAULT_SERVER_LIMITS } from "./limits.ts";

test("a session that has ended is not kept in memory", async () => {
  const sessions = new Http2Sessions(DEFAULT_SERVER_LIMITS);
  const seen: WeakRef<ServerHttp2Session>[] = [];
  const server = createServer();
  server.on("session", (session) => {
    sessions.add(session);
    seen.push(new WeakRef(session));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  for (let i = 0; i < 20; i++) {
    const client = connect(`http://127.0.0.1:${port}`);
    await once(client, "remoteSettings");
    client.destroy();
    await once(client, "close");
  }
  while (sessions.size > 0) await new Promise((resolve) => setImmediate(resolve));
  sessions.close();
  server.close();
  await once(server, "close");
  let kept = seen;
  for (let i = 0; i < 5 && kept.length > 1; i++) {
    // `deref` keeps its target until the end of the turn.
    await new Promise((resolve) => setImmediate(resolve));
    collectGarbage();
    kept = seen.filter((session) => session.deref() !== undefined);
  }
  // Node itself may hold the last one for a while.
  expect(kept.length).toBeLessThanOrEqual(1);
  expect(seen).toHaveLength(20);
});

test("an idle connection is closed unless its client holds a resource", async () => {
  const sessions = new Http2Sessions({ ...DEFAULT_SERVER_LIMITS, idleTimeoutMs: 5 });
  const server = createServer();
  const accepted: ServerHttp2Session[] = [];
  server.on("session", (session) => {
    sessions.add(session);
    accepted.push(session);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const open = async () => {
    const client = connect(`http://127.0.0.1:${port}`);
    await once(client, "remoteSettings");
    return client;
  };
  const used = await open();
  let isInUse = true;
  keepOpenWhile(accepted[0]!, () => isInUse);
  for (let i = 0; i < 3; i++) await once(await open(), "close");
  expect(used.closed).toBe(false);
  isInUse = false;
  await once(used, "close");
  sessions.close();
  server.close();
});
