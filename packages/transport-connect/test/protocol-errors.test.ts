/**
 * Tests that errors have the form that gRPC and HTTP prescribe. The test reads the raw responses, because a
 * client library might accept wrong ones.
 */
import { connect, constants, type IncomingHttpHeaders } from "node:http2";
import { Code, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { afterEach, beforeEach, expect, test } from "vitest";
import { KhonsuService } from "../src/gen/khonsu/client/v1/khonsu_pb.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

const EMPTY_MESSAGE = Buffer.alloc(5);
let cluster: MemoryCluster;

beforeEach(async () => {
  const authenticate = {
    authenticate: (token: string | undefined) => (token ? { name: "a", expiresAt: undefined } : undefined),
  };
  cluster = await MemoryCluster.open({ routes: { authenticate } });
});
afterEach(() => cluster.close());

/** The first headers of the response to a call, and whether they end the stream. */
async function call(method: string, contentType: string) {
  const session = connect(cluster.url);
  const path = `/khonsu.client.v1.KhonsuService/${method}`;
  const stream = session.request({ ":method": "POST", ":path": path, "content-type": contentType });
  stream.end(EMPTY_MESSAGE);
  const response = await new Promise<{ headers: IncomingHttpHeaders; isEnd: boolean }>((resolve, reject) => {
    stream.on("error", reject);
    stream.on("response", (headers, flags) => {
      resolve({ headers, isEnd: (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0 });
    });
  });
  stream.resume();
  session.close();
  return response;
}

test.each(["Get", "Scan"])(
  "an error before the first message of %s is one block of headers",
  async (method) => {
    const { headers, isEnd } = await call(method, "application/grpc");
    expect(headers["grpc-status"]).toBe(String(Code.Unauthenticated));
    expect(isEnd).toBe(true);
  },
);

test("an HTTP authentication failure names the scheme to use", async () => {
  const { headers } = await call("Get", "application/json");
  expect([headers[":status"], headers["www-authenticate"]]).toEqual([401, "Bearer"]);
});

test("a watch is told that its node is stopping", async () => {
  const transport = createGrpcTransport({
    baseUrl: cluster.url,
    interceptors: [
      (next) => (request) => {
        request.header.set("authorization", "bEARER any");
        return next(request);
      },
    ],
  });
  const watch = createClient(KhonsuService, transport).watch({})[Symbol.asyncIterator]();
  await watch.next();
  const ended = expect(watch.next()).rejects.toMatchObject({ code: Code.Unavailable });
  await Promise.all([ended, cluster.members[0]!.server.stop(1000)]);
});
