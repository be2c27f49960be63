/** Tests that a client that disconnects during a response is not reported as a failure of the server. */
import { setImmediate } from "node:timers/promises";
import { createClient } from "@connectrpc/connect";
import { compressionGzip, createConnectTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { expect, test } from "vitest";
import { Health, HealthCheckResponse_ServingStatus } from "../gen/grpc/health/v1/health_pb.ts";
import { KhonsuService } from "../gen/khonsu/client/v1/khonsu_pb.ts";
import { startServer } from "./start-server.ts";

test("a client disconnect in the middle of a response is not a server failure", async () => {
  const failures: string[] = [];
  const gone = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const server = await startServer({
    onFailure: (what, error) => failures.push(`${what}: ${String(error)}`),
    routes: (router) => {
      router.service(Health, {
        async *watch() {
          try {
            yield { status: HealthCheckResponse_ServingStatus.SERVING };
            await gone.promise;
            yield { status: HealthCheckResponse_ServingStatus.SERVING };
          } finally {
            ended.resolve();
          }
        },
      });
    },
  });
  const baseUrl = `http://127.0.0.1:${server.port}`;
  const sessionManager = new Http2SessionManager(baseUrl);
  const client = createClient(Health, createConnectTransport({ httpVersion: "2", baseUrl, sessionManager }));
  const responses = client.watch({})[Symbol.asyncIterator]();
  await responses.next();
  sessionManager.abort();
  await expect(responses.next()).rejects.toThrow();
  // The server sees the end of the connection in one of the next turns.
  for (let turn = 0; turn < 20; turn++) await setImmediate();
  gone.resolve();
  await ended.promise;
  for (let turn = 0; turn < 20; turn++) await setImmediate();
  expect(failures).toEqual([]);
  await server.stop(0);
});

test.each(["1.1", "2"] as const)("a client reaches an IPv6 address with HTTP/%s", async (httpVersion) => {
  const server = await startServer({
    host: "::1",
    routes: (router) => {
      router.service(Health, { check: () => ({ status: HealthCheckResponse_ServingStatus.SERVING }) });
    },
  });
  const baseUrl = `http://[::1]:${server.port}`;
  const client = createClient(Health, createConnectTransport({ httpVersion, baseUrl }));
  try {
    expect((await client.check({})).status).toBe(HealthCheckResponse_ServingStatus.SERVING);
  } finally {
    await server.stop(0);
  }
});

test("a large response is not compressed even for clients that accept it, but their requests may be", async () => {
  const server = await startServer({
    routes: (router) => {
      router.service(KhonsuService, { get: ({ key }) => ({ rows: new Uint8Array(key.length) }) });
    },
  });
  const baseUrl = `http://127.0.0.1:${server.port}`;
  const transport = createConnectTransport({ httpVersion: "2", baseUrl, sendCompression: compressionGzip });
  let headers = new Headers();
  const onHeader = (result: Headers) => {
    headers = result;
  };
  try {
    const { rows } = await createClient(KhonsuService, transport).get(
      { key: "k".repeat(100_000) },
      { onHeader },
    );
    expect(rows).toHaveLength(100_000);
    expect(headers.get("content-type")).toBe("application/proto");
    expect(headers.get("content-encoding")).toBeNull();
  } finally {
    await server.stop(0);
  }
});
